package restic

import (
	"syscall"
)

// dieWithServer makes the kernel kill a program when the thread that has started it ends.
func dieWithServer() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
