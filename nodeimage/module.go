package nodeimage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// patchedSum lists, in the format of go.sum, the modules that a component's patches change.
const patchedSum = "patched.sum"

// pinnedModule is a Go module that no go.sum covers.
type pinnedModule struct {
	Module  string `json:"module"`
	Version string `json:"version"`
	Sum     string `json:"sum"` // as in go.sum
}

// download returns the module's files after it has verified their checksum.
func (m pinnedModule) download(ctx context.Context) (fs.FS, error) {
	id := m.Module + "@" + m.Version
	out, err := command{name: "go", args: []string{"mod", "download", "-json", "--", id}, dir: "/", env: []string{"GOFLAGS=", "GOWORK=off"}}.output(ctx)
	var got struct{ Dir, Sum, Error string }
	switch err := errors.Join(err, json.Unmarshal([]byte(out), &got)); {
	case got.Error != "":
		return nil, errors.New(got.Error)
	case err != nil:
		return nil, fmt.Errorf("download %s: %w", id, err)
	case got.Sum != m.Sum:
		return nil, fmt.Errorf("%s has the checksum %s, but the recipe wants %q", id, got.Sum, m.Sum)
	}
	return os.DirFS(got.Dir), nil
}

// writeModule writes a component's files to dir, and the patched modules to patched/MODULE
// below it, where the replacements in its go.mod expect them.
func writeModule(ctx context.Context, dir string, files map[string]string) error {
	patched := filepath.Join(dir, "patched")
	for line := range strings.Lines(files[patchedSum]) {
		var m pinnedModule
		if _, err := fmt.Sscan(line, &m.Module, &m.Version, &m.Sum); err != nil {
			return fmt.Errorf("%s: got %q, want a module, its version and its checksum", patchedSum, line)
		}
		if !requiresExactly(files["go.mod"], m.Module, m.Version) {
			return fmt.Errorf("%s: module.mod does not require %s %s", patchedSum, m.Module, m.Version)
		}
		source, err := m.download(ctx)
		if err != nil {
			return err
		}
		if err := os.CopyFS(filepath.Join(patched, m.Module), source); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !strings.HasSuffix(name, ".patch") {
			continue
		}
		patch := command{name: "patch", args: []string{"--strip=1", "--fuzz=0", "--force"}, dir: patched, stdin: strings.NewReader(files[name])}
		if err := patch.run(ctx); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return writeFiles(dir, files)
}
