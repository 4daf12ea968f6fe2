package nodeimage

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
)

// serverPostinst enables a service, generates a secret, and records whether it may start the service.
const serverPostinst = "#!/bin/sh\nsystemctl enable db\ndate >/var/lib/db-secret\npolicy-rc.d db start\necho $? >/var/lib/db-may-start\n"

// buildDeb writes a package into dir, and returns its entry for a repository's list.
func buildDeb(t *testing.T, dir, name, version, depends string) string {
	t.Helper()
	control := fmt.Sprintf("Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: test\nDepends: %s\nDescription: test\n", name, version, depends)
	root, file := t.TempDir(), name+"_"+version+".deb"
	files := map[string]string{"DEBIAN/control": control}
	if name == "db" {
		files["DEBIAN/postinst"], files["lib/systemd/system/db.service"], files["etc/db"] = serverPostinst, "[Install]\nWantedBy=multi-user.target\n", "default"
	}
	check(t, writeFiles(root, files))
	check(t, command{name: "dpkg-deb", args: []string{"-Znone", "--build", root, filepath.Join(dir, file)}}.run(t.Context()))
	data, err := os.ReadFile(filepath.Join(dir, file))
	check(t, err)
	return fmt.Sprintf("%sFilename: %s\nSize: %d\nSHA256: %x\n\n", control, file, len(data), sha256.Sum256(data))
}

// serveRepository serves the suites "signed" and "unsigned". It returns their address, and a folder
// with the signer's key as acme.asc and acme.gpg, and another as other.asc.
func serveRepository(t *testing.T) (string, fstest.MapFS) {
	t.Helper()
	dir, home := t.TempDir(), t.TempDir()
	gpg := func(input string, args ...string) []byte {
		var out strings.Builder
		args = append([]string{"--homedir", home, "--batch", "--passphrase", ""}, args...)
		check(t, command{name: "gpg", args: args, stdin: strings.NewReader(input), stdout: &out}.run(t.Context()))
		return []byte(out.String())
	}
	defer func() {
		check(t, command{name: "gpgconf", args: []string{"--homedir", home, "--kill", "gpg-agent"}}.run(t.Context()))
	}()
	keys := fstest.MapFS{}
	for _, name := range []string{"acme", "other"} {
		gpg("", "--quick-generate-key", name, "ed25519")
		keys[name+".asc"] = &fstest.MapFile{Data: gpg("", "--armor", "--export", name)}
	}
	keys["acme.gpg"] = &fstest.MapFile{Data: gpg("", "--export", "acme")}

	list := buildDeb(t, dir, "db", "1.0-1", "libdb") + buildDeb(t, dir, "db", "2.0-1", "libdb") + buildDeb(t, dir, "libdb", "1.0", "")
	listPath := "main/binary-" + runtime.GOARCH + "/Packages"
	release := fmt.Sprintf("Date: Thu, 01 Jan 2015 00:00:00 UTC\nComponents: main\nSHA256:\n %x %d %s\n", sha256.Sum256([]byte(list)), len(list), listPath)
	check(t, writeFiles(filepath.Join(dir, "dists"), map[string]string{
		"signed/" + listPath: list, "signed/InRelease": string(gpg(release, "--local-user", "acme", "--clearsign")),
		"unsigned/" + listPath: list, "unsigned/Release": release,
	}))
	server := httptest.NewServer(http.FileServer(http.Dir(dir)))
	t.Cleanup(server.Close)
	return server.URL, keys
}

func TestRepository(t *testing.T) {
	url, folder := serveRepository(t)
	// The machine's own apt accepts unsigned repositories, and has a hook that must not run.
	config := filepath.Join(t.TempDir(), "apt.conf")
	check(t, os.WriteFile(config, []byte(`Acquire::AllowInsecureRepositories "true"; APT::Update::Pre-Invoke {"false";};`), 0o644))
	t.Setenv("APT_CONFIG", config)
	load := func(suite, key, packages string) *kindrecipe.Recipe {
		text := fmt.Sprintf("version: v1.0.0\nrepositories:\n- url: %s\n  suite: %s\n  key: %s\npackages: [%s]\n", url, suite, key, packages)
		folder[kindrecipe.FileName] = &fstest.MapFile{Data: []byte(text)}
		r, err := kindrecipe.Load(folder)
		check(t, err)
		return r
	}
	verify := func(suite, key string) error {
		return checkRepository(t.Context(), runtime.GOARCH, load(suite, key, "").Repositories[0])
	}
	check(t, verify("signed", "acme.gpg"))
	wantError(t, verify("signed", "other.asc"), "recipe.yaml:5: repositories.0.key: other.asc has not signed")
	wantError(t, verify("unsigned", "acme.asc"), "recipe.yaml:3: repositories.0.url: "+url+" has no valid signature")
	wantError(t, verify("absent", "acme.asc"), "recipe.yaml:3: repositories.0.url: cannot read the suite absent")

	r := load("signed", "acme.asc", "db=1.0")
	a, err := newApt(runtime.GOARCH, nil, r.Repositories)
	check(t, err)
	defer func() { check(t, a.close()) }()
	check(t, a.update(t.Context()))
	_, err = a.choose(t.Context(), load("signed", "acme.asc", "db=3.0, lib").Packages)
	wantError(t, err, "recipe.yaml:6: packages.0: db has no version 3.0, available: 2.0-1, 1.0-1")
	wantError(t, err, "recipe.yaml:6: packages.1: neither Debian nor a repository has the package lib")
	wanted, err := a.choose(t.Context(), r.Packages)
	check(t, err)
	root, archives := t.TempDir(), t.TempDir()
	check(t, writeAt(root, "var/lib/dpkg/status", nil, 0o644))
	check(t, a.download(t.Context(), root, archives, wanted))
	got, err := filepath.Glob(filepath.Join(archives, "*.deb"))
	if want := []string{archives + "/db_1.0-1_all.deb", archives + "/libdb_1.0_all.deb"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
