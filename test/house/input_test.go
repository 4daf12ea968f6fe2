package house

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	// readsUsersFiles matches the source files that open what users name.
	readsUsersFiles = regexp.MustCompile(`^(cmd/pleiad|kinds|internal/(cli|idp|input|kubeconfig|server/settings)|nodeimage/internal/kindrecipe)/`)
	readsWholeFile  = regexp.MustCompile(`\b(os|fs)\.ReadFile\(`)
	decodesYAML     = regexp.MustCompile(`yamlfile\.(Decode|DecodeAll|Read)\b`)
)

// TestInputUsesTheSharedReaders keeps a new file or format from bypassing the limits, and TestEveryValue.
func TestInputUsesTheSharedReaders(t *testing.T) {
	repository := os.DirFS(root(t))
	decodes, registers := map[string]bool{}, map[string]bool{}
	for _, top := range []string{"cmd", "internal", "kinds", "nodeimage"} {
		err := fs.WalkDir(repository, top, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") || strings.HasSuffix(path.Dir(name), "test") {
				return err
			}
			source, err := fs.ReadFile(repository, name)
			if readsUsersFiles.MatchString(name) && readsWholeFile.Match(source) {
				t.Errorf("%s reads a file without a limit; use package userfile", name)
			}
			dir := path.Dir(name)
			decodes[dir] = decodes[dir] || decodesYAML.Match(source)
			registers[dir] = registers[dir] || bytes.Contains(source, []byte("yamlfile.Register["))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for dir := range decodes {
		if decodes[dir] && !registers[dir] {
			t.Errorf("%s decodes a format that it does not register; call yamlfile.Register", dir)
		}
	}
}
