package source

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const condaIndex = `info/index.json={"version": "1.2", "license": "MPL-2.0", "subdir": "linux-64"}`

func installConda(t *testing.T, tree, prefix string, entries ...string) (Info, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "package")
	check(t, os.WriteFile(file, makeTar(t, entries...), 0o600))

	return InstallConda(t.Context(), file, "amd64", prefix, tree)
}

func TestCondaPackagesLearnTheirDirectory(t *testing.T) {
	const paths = `info/paths.json={"paths": [
	  {"_path": "bin/db", "prefix_placeholder": "/placeholder", "file_mode": "binary"},
	  {"_path": "bin/start", "prefix_placeholder": "/placeholder", "file_mode": "text"}]}`
	tree := t.TempDir()
	info, err := installConda(t, tree, "/opt/db/", condaIndex, paths, "lib/libdb.so -> libdb.so.1",
		"bin/db=\x7fELF-L/placeholder/a:/placeholder/b\x00next\x00/placeholder\x00", "bin/start=#!/placeholder/bin/db")
	check(t, err)
	_, err = installConda(t, tree, "/opt/db", condaIndex, "lib/libdb.so.1=library")
	check(t, err)

	for name, want := range map[string]string{
		"bin/db":       "\x7fELF-L/opt/db/a:/opt/db/b" + strings.Repeat("\x00", 11) + "next\x00/opt/db" + strings.Repeat("\x00", 6),
		"bin/start":    "#!/opt/db/bin/db",
		"lib/libdb.so": "library",
	} {
		if got, err := os.ReadFile(filepath.Join(tree, "opt/db", name)); string(got) != want {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, want)
		}
	}

	program, err := os.Stat(filepath.Join(tree, "opt/db/bin/db"))
	check(t, err)
	_, err = os.Stat(filepath.Join(tree, "opt/db/info"))
	if program.Mode() != 0o755 || !errors.Is(err, fs.ErrNotExist) || info != (Info{"1.2", "MPL-2.0"}) {
		t.Errorf("got the mode %v, %v for info/, and %v; want a program, no metadata, and the version", program.Mode(), err, info)
	}
}

func TestCondaPackagesThatCannotWork(t *testing.T) {
	const short = `info/paths.json={"paths": [{"_path": "db", "prefix_placeholder": "/p", "file_mode": "binary"}]}`
	const outside = `info/paths.json={"paths": [{"_path": "../db", "prefix_placeholder": "/p"}]}`
	for want, entries := range map[string][]string{
		"not a conda package":    {"bin/db=a"},
		"library for any Python": {condaIndex, "site-packages/db.py=a"},
		"for linux-aarch64":      {strings.Replace(condaIndex, "linux-64", "linux-aarch64", 1)},
		"a shorter one":          {condaIndex, short, "db=/p"},
		"escapes":                {condaIndex, outside},
	} {
		if _, err := installConda(t, t.TempDir(), "/opt/db", entries...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
