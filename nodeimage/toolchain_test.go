package nodeimage

import (
	"go/version"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
)

func TestNoModuleNeedsAnotherToolchain(t *testing.T) {
	pinned, err := pinnedGo()
	check(t, err)

	found := 0
	check(t, filepath.WalkDir("..", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if slices.Contains([]string{".git", "bin", "dist", "node_modules", "testdata"}, d.Name()) {
			return fs.SkipDir
		}
		if d.Name() != "go.mod" && d.Name() != "module.mod" {
			return nil
		}

		data, err := os.ReadFile(name)
		check(t, err)
		file, err := modfile.Parse(name, data, nil)
		check(t, err)

		found++
		if version.Compare("go"+file.Go.Version, pinned) > 0 {
			t.Errorf("%s needs Go %s, want at most %s: raise the toolchain in Pleiad's go.mod", name, file.Go.Version, pinned)
		}
		if file.Toolchain != nil && file.Toolchain.Name != pinned {
			t.Errorf("%s names the toolchain %s, want none or %s", name, file.Toolchain.Name, pinned)
		}

		return nil
	}))

	if found < 20 {
		t.Errorf("got %d modules, want those of Pleiad and of the node's programs", found)
	}
}

func TestChoiceOfTheToolchain(t *testing.T) {
	pinned, err := pinnedGo()
	check(t, err)

	const goProgram = `#!/bin/sh
[ "$1" != env ] || { echo go1.27.1; exit; }
[ -z "$OFFLINE" ] || { echo "toolchain not available" >&2; exit 1; }
`
	bin := t.TempDir()
	check(t, writeAt(bin, "go", []byte(goProgram), 0o755))
	t.Setenv("PATH", bin)

	for _, c := range []struct{ variable, offline, version, setting string }{
		{"", "", pinned, pinned + "+auto"},
		{"local", "", pinned, pinned + "+auto"},
		{"go1.28.2+auto", "", "go1.28.2", "go1.28.2+auto"},
		{"auto", "yes", "go1.27.1", "local"},
	} {
		t.Setenv("GOTOOLCHAIN", c.variable)
		t.Setenv("OFFLINE", c.offline)

		got := new(toolchain).choose(t.Context())
		if got.version != c.version || got.setting != c.setting {
			t.Errorf("%+v: got %s with GOTOOLCHAIN=%s", c, got.version, got.setting)
		}

		warned := strings.Contains(strings.Join(got.warnings, ""), "toolchain not available")
		if warned != (c.offline != "") {
			t.Errorf("%+v: got the warnings %q, want one only without the pinned toolchain", c, got.warnings)
		}
	}
}
