package kit

import (
	"fmt"
	"os"
	"runtime"

	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/cli/workstation"
	"github.com/pleiad/pleiad/internal/input"
)

// ThisMachine describes the machine that the program runs on.
func ThisMachine(getenv func(string) string) workstation.System {
	return workstation.System{OS: runtime.GOOS, Getenv: getenv, Exists: func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	}}
}

// ReadText reads a text file, however it was saved.
func ReadText(path string) ([]byte, error) {
	content, err := privatefile.Read(path)
	if err != nil {
		return nil, err
	}
	text, err := input.Text(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return []byte(text), nil
}
