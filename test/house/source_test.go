package house

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// source is a parsed Go file.
type source struct {
	name string // from the repository's root
	text []byte
	*ast.File
	positions *token.FileSet
}

func parse(t *testing.T, name string, text []byte) source {
	t.Helper()
	s := source{name: name, text: text, positions: token.NewFileSet()}

	var err error
	if s.File, err = parser.ParseFile(s.positions, name, text, parser.SkipObjectResolution|parser.ParseComments); err != nil {
		t.Fatal(err)
	}

	return s
}

func (s source) isTest() bool { return strings.HasSuffix(s.name, "_test.go") }

// sources returns the Go files that people have written, in all modules.
func sources(t *testing.T) []source {
	t.Helper()
	var all []source
	for name := range strings.Lines(output(t, root(t), "git", "ls-files", "--cached", "--others", "--exclude-standard", "*.go")) {
		name = strings.TrimSpace(name)
		text, err := os.ReadFile(filepath.Join(root(t), name))
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted, not committed yet
		} else if err != nil {
			t.Fatal(err)
		}

		if s := parse(t, name, text); !ast.IsGenerated(s.File) {
			all = append(all, s)
		}
	}

	return all
}
