package cli

import (
	"os"
	"runtime"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/cli/workstation"
)

// thisMachine describes the machine that the program runs on.
func thisMachine(getenv func(string) string) workstation.System {
	return workstation.System{OS: runtime.GOOS, Getenv: getenv, Exists: func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	}}
}

// readText reads a text file. It removes a byte order mark and decodes UTF-16, which is what
// Notepad and the redirection of Windows PowerShell write.
func readText(path string) ([]byte, error) {
	content, err := privatefile.Read(path)
	if err != nil {
		return nil, err
	}
	content, _, err = transform.Bytes(unicode.BOMOverride(encoding.Nop.NewDecoder()), content)
	return content, err
}
