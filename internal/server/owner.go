package server

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"syscall"
)

// serviceUser is the user that the packages run the server as.
const serviceUser = "pleiad"

// refuseRoot fails if root is about to write to the service's data directory, because the service
// could not read the new files.
func refuseRoot(dataDir string) error {
	info, err := os.Stat(dataDir)
	if err != nil || os.Geteuid() != 0 {
		return nil
	}
	owner, err := user.LookupId(strconv.Itoa(int(info.Sys().(*syscall.Stat_t).Uid)))
	if err != nil || owner.Username != serviceUser {
		return nil
	}
	return fmt.Errorf(`%s belongs to the user %[2]s, which could not read files of root; run the command with "sudo -u %[2]s"`, dataDir, serviceUser)
}
