package kit

import (
	"fmt"
	"os"
	"strings"

	"github.com/pleiad/pleiad/internal/input/userfile"
)

// ParentProgram returns the name of the program that started this one, or "".
func ParentProgram() string {
	name, _ := userfile.Read(fmt.Sprintf("/proc/%d/comm", os.Getppid()), userfile.Small)
	return strings.TrimSpace(string(name))
}

// enableEscapes reports whether a terminal understands escape sequences.
func enableEscapes(*os.File) bool { return true }
