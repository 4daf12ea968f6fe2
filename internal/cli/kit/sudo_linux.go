package kit

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// leaveSudo gives up root for good and becomes the user who ran this program with sudo, so that
// files are written with that user's rights. It returns nil if there is no such user. That
// includes a root shell from sudo, in which kubectl will also run as root.
func leaveSudo(getenv func(string) string) (*sudoCaller, error) {
	uid, noUID := strconv.Atoi(getenv("SUDO_UID"))
	gid, noGID := strconv.Atoi(getenv("SUDO_GID"))
	command, _, _ := strings.Cut(getenv("SUDO_COMMAND"), " setup")
	startedBySudo := strings.Contains(command+" ", "/"+filepath.Base(os.Args[0])+" ")
	if os.Geteuid() != 0 || noUID != nil || noGID != nil || uid == 0 || !startedBySudo {
		return nil, nil
	}
	account, err := findAccount(uid)
	if err != nil {
		return nil, fmt.Errorf("find the user who ran sudo: %w", err)
	}
	groups := []int{gid}
	ids, _ := account.GroupIds() // without them, the user only has fewer rights
	for _, id := range ids {
		if n, err := strconv.Atoi(id); err == nil {
			groups = append(groups, n)
		}
	}
	if err = syscall.Setgroups(groups); err == nil {
		if err = syscall.Setgid(gid); err == nil {
			err = syscall.Setuid(uid)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("become user %s: %w", account.Username, err)
	}
	return &sudoCaller{account.Username, account.HomeDir}, nil
}

// findAccount also finds the users of a directory, which a program without cgo cannot look up itself.
func findAccount(uid int) (*user.User, error) {
	account, err := user.LookupId(strconv.Itoa(uid))
	if err == nil {
		return account, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	entry, _ := exec.CommandContext(ctx, "getent", "passwd", strconv.Itoa(uid)).Output()
	fields := strings.Split(string(entry), ":")
	if len(fields) < 7 {
		return nil, err
	}
	return &user.User{Username: fields[0], Uid: fields[2], Gid: fields[3], HomeDir: fields[5]}, nil
}
