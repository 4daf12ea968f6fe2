package userfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

var (
	// quoted matches a path as terminals paste a dragged file. PowerShell starts it with &.
	quoted  = regexp.MustCompile(`^(?:& )?(?:'(.+)'|"(.+)"|[“„‘](.+)[”“’])$`)
	escaped = regexp.MustCompile(`\\([^\pL\d])`)
	// otherHome matches ~ada/file.
	otherHome = regexp.MustCompile(`^~[\w.-]+/`)
)

// Path returns the file that a user means by a text that no shell has read: without white space, quotes
// and escapes, and with ~ for the home directory. A file whose name is exactly the text wins. A relative
// path starts in dir, which is empty for the working directory.
func Path(dir, text string) (string, error) {
	if text == "" {
		return "", nil
	}
	if literal := in(dir, text); exists(literal) {
		return literal, nil
	}
	text = input.Word(text)
	if quoted.MatchString(text) {
		text = strings.ReplaceAll(quoted.ReplaceAllString(text, "$1$2$3"), `'\''`, "'")
	}
	text, err := expandHome(text)
	if unescaped := in(dir, escaped.ReplaceAllString(text, "$1")); !exists(in(dir, text)) && exists(unescaped) {
		return unescaped, err
	}
	return in(dir, text), err
}

func expandHome(path string) (string, error) {
	if otherHome.MatchString(path) {
		return "", fmt.Errorf("%s starts with another user's home directory; write the whole path", path)
	}
	if path != "~" && !strings.HasPrefix(filepath.ToSlash(path), "~/") {
		return path, nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("%s starts with ~, but %w; write the whole path", path, err)
	}
	return filepath.Join(home, path[1:]), nil
}

func in(dir, path string) string {
	if dir == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// exists is also true for a file that the user may not see, so that its error names the cause.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil || errors.Is(err, fs.ErrPermission)
}
