package kit

import (
	"os"

	"golang.org/x/sys/unix"
)

// ParentProgram returns the name of the program that started this one, or "".
func ParentProgram() string {
	parent, err := unix.SysctlKinfoProc("kern.proc.pid", os.Getppid())
	if err != nil {
		return ""
	}
	return unix.ByteSliceToString(parent.Proc.P_comm[:])
}

// enableEscapes reports whether a terminal understands escape sequences.
func enableEscapes(*os.File) bool { return true }
