package nodeimage

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/pleiad/pleiad/nodeimage/internal/upstream"
)

var mirroredJars = map[string]string{"org/example/db/1.0/db-1.0.jar": "db", "org/other/log/2/log-2-linux.jar": "log"}

// lockedBuilder has the source db with all mirroredJars.
func lockedBuilder(t *testing.T, mirror string) folderBuilder {
	t.Helper()
	lock := ""
	for name, content := range mirroredJars {
		lock += fmt.Sprintf("%x  ./%s\n", sha256.Sum256([]byte(content)), name)
	}
	b := newFolderBuilder(t, writeFolder(t, map[string]string{
		"db.lock": lock, "recipe.yaml": "version: v1.0.0\nsources: [{name: db, version: '1.0', maven: db.lock, install: /opt/db}]",
	}))

	var err error
	b.store.Mirrors, err = upstream.ParseMirrors([]string{"repo.maven.apache.org=" + mirror}, b.release.recipe.hosts(b.release.locked()))
	check(t, err)

	return b
}

func TestLockIsInstalledFromAMirror(t *testing.T) {
	dir := t.TempDir()
	check(t, writeFiles(dir, mirroredJars))
	server := httptest.NewServer(http.StripPrefix("/central", http.FileServer(http.Dir(dir))))
	defer server.Close()

	for _, mirror := range []string{dir, server.URL + "/central"} {
		b := lockedBuilder(t, mirror)
		sw, err := b.software(t.Context(), b.folder.Sources[0])
		check(t, err)

		for name, want := range mirroredJars {
			if got, err := os.ReadFile(filepath.Join(sw.entry.path(sourceTree), "opt/db", filepath.Base(name))); string(got) != want {
				t.Errorf("%s from %s: got %q and %v, want %q", name, mirror, got, err, want)
			}
		}
	}
}

func TestLockRefusesAMirrorThatDiffers(t *testing.T) {
	const jar = "org/example/db/1.0/db-1.0.jar"
	dir := t.TempDir()
	server := httptest.NewServer(http.FileServer(http.Dir(dir)))
	defer server.Close()

	refuses := func(want string) {
		t.Helper()
		for _, mirror := range []string{dir, server.URL} {
			b := lockedBuilder(t, mirror)
			_, err := b.software(t.Context(), b.folder.Sources[0])
			wantError(t, err, want)
		}
	}

	check(t, writeFiles(dir, mirroredJars))
	check(t, writeFiles(dir, map[string]string{jar: "changed"}))
	refuses(jar + " has the SHA-256")

	check(t, os.Remove(filepath.Join(dir, jar)))
	refuses("add https://repo.maven.apache.org/maven2/" + jar + " to the mirror")
}
