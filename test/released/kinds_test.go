package released

import (
	"archive/zip"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/kinds"
	"github.com/pleiad/pleiad/nodeimage"
)

// kindsFile has the folders of a release's kinds. Users' images store their definitions, and users'
// own kinds start as copies of them.
const kindsFile = "kinds.zip"

func recordKinds(t *testing.T, commit, dir string) {
	t.Helper()
	file, err := filepath.Abs(filepath.Join(dir, kindsFile))
	check(t, err)
	args := []string{"archive", "--output", file, commit}
	for name := range strings.Lines(run(t, repository, "git", "ls-tree", "-r", "--name-only", commit)) {
		if folder, ok := strings.CutSuffix(name, "/kind.yaml\n"); ok && !strings.HasSuffix(folder, "/testdata") {
			args = append(args, folder)
		}
	}
	if hasKinds := len(args) > 4; hasKinds {
		run(t, repository, "git", args...)
	}
}

func TestReleasedKindsLoad(t *testing.T) {
	loaded := 0
	for _, file := range glob(t, "testdata", "*", kindsFile) {
		folders, err := zip.OpenReader(file)
		check(t, err)
		t.Cleanup(func() { check(t, folders.Close()) })
		for _, f := range folders.File {
			if path.Base(f.Name) != "kind.yaml" {
				continue
			}
			folder, err := fs.Sub(folders, path.Dir(f.Name))
			check(t, err)
			if _, err := kinds.Load(folder); err != nil {
				t.Errorf("%s: %s no longer loads:\n%v", file, path.Dir(f.Name), err)
			}
			if err := checkRecipe(t, folder); err != nil {
				t.Errorf("%s: the builder refuses %s:\n%v", file, path.Dir(f.Name), err)
			}
			loaded++
		}
	}
	if loaded == 0 {
		t.Error("got no folders of released kinds, want those of v0.5.0 at least")
	}
}

func checkRecipe(t *testing.T, folder fs.FS) error {
	t.Helper()
	dir := t.TempDir()
	check(t, os.CopyFS(dir, folder))
	return nodeimage.CheckFolder(dir)
}
