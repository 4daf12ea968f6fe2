package node

import (
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestFileHasItsOwner(t *testing.T) {
	nobody, err := user.Lookup("nobody")
	if err != nil || os.Geteuid() != 0 {
		t.Skip("needs root, and the user nobody")
	}
	x, file := &executor{root: t.TempDir()}, plan.File{Path: "/key.pem", Mode: "0600", Owner: nobody.Username}
	if err := x.file(t.Context(), file); err != nil {
		t.Fatal(err)
	}
	var stat syscall.Stat_t
	if err := syscall.Stat(filepath.Join(x.root, file.Path), &stat); err != nil || strconv.Itoa(int(stat.Uid)) != nobody.Uid {
		t.Errorf("got the owner %d and the error %v, want %s", stat.Uid, err, nobody.Uid)
	}
	file.Owner = "no-such-user"
	if err := x.file(t.Context(), file); err == nil || !strings.Contains(err.Error(), "unknown user no-such-user") {
		t.Errorf("got %v, want the unknown user named", err)
	}
}
