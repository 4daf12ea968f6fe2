package cli

import (
	"fmt"
	"os"
	"strings"
)

// parentProgram returns the name of the program that started this one, or "".
func parentProgram() string {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", os.Getppid()))
	return strings.TrimSpace(string(name))
}

// enableEscapes reports whether a terminal understands escape sequences.
func enableEscapes(*os.File) bool { return true }
