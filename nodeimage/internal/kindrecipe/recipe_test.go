package kindrecipe

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const armoredKey = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n"

var dbSum = fmt.Sprintf("%x", sha256.Sum256([]byte("db")))

// makeFolder returns a folder whose recipe has these lines from its second on.
func makeFolder(lines ...string) fstest.MapFS {
	return fstest.MapFS{
		FileName:  {Data: []byte("version: v1.0.0\n" + strings.Join(lines, "\n"))},
		"db":      {Data: []byte("db")},
		"key.asc": {Data: []byte(armoredKey)},
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
		t.Errorf("got error %v, want one with %q and no secret", err, want)
	}
}

func TestLoadNamesTheLine(t *testing.T) {
	const repository = "repositories:\n- suite: stable\n  url: https://apt.example\n"
	zeros := strings.Repeat("0", 64)
	for text, want := range map[string]string{
		"pakages: [a]":                  "2: pakages: unknown key",
		"suite: sid":                    `2: suite: must be bookworm or trixie (was "sid")`,
		"packages:\n- curl\n- --purge":  "4: packages.1: got",
		"users: [a b]":                  "2: users.0: got",
		"units: [docker]":               "2: units.0: got",
		"directories:\n  var/db: db":    "3: directories.var/db: got \"var/db\", want an absolute path",
		"directories:\n  /a/../..: db":  "3: directories./a/../..: got",
		"directories:\n  /db:":          "3: directories./db: got \"\", want USER",
		"customize: setup.sh":           "2: customize: the file setup.sh does not exist",
		"customize: ../setup.sh":        "2: customize: ../setup.sh is outside the folder",
		repository:                      "3: repositories.0.key: a repository must be signed",
		repository + "  key: other.asc": "5: repositories.0.key: the file other.asc does not exist",
		repository + "  key: db":        "5: repositories.0.key: db is not a public OpenPGP key",

		"repositories: [{url: 'https://me:secret@apt.example'}]":     "2: repositories.0.url: the address contains credentials",
		"repositories: [{url: '[trusted=yes] https://apt.example'}]": "2: repositories.0.url: want an address",
		"repositories: [{suite: ./, components: [main]}]":            "2: repositories.0.components: a suite that ends in a slash",
		"sources:\n- name: db":                                        "3: sources.0: the source has no file and no url",
		"sources:\n- name: db\n  url: https://db.example":             "3: sources.0.sha256: got \"\"",
		"sources:\n- name: db\n  file: db\n  sha256: '" + zeros + "'": "5: sources.0.sha256: db has the SHA-256 " + dbSum,
		"sources:\n- name: db\n  file: absent\n  sha256: " + dbSum:    "4: sources.0.file: the file absent does not exist",
		"sources:\n- name: db\n  file: db\n  url: https://db.example": "5: sources.0.url: a source has either",
		"sources:\n- {name: db, hint: h}\n- {name: db, hint: h}":      "4: sources.1.name: another source",
		"sources:\n- name: db\n  install:\n    ../db: /db":            "5: sources.0.install.../db: want a relative path",
		"sources:\n- name: db\n  install: db":                         "4: sources.0.install: got \"db\", want an absolute path",
	} {
		_, err := Load(makeFolder(text))
		wantError(t, err, "recipe.yaml:"+want)
	}
	_, err := Load(fstest.MapFS{})
	wantError(t, err, "recipe.yaml:1: the file is missing")
	folder := makeFolder()
	folder["files/etc/link"] = &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte("../../db")}
	_, err = Load(folder)
	wantError(t, err, "files/etc/link:1: only regular files")
}

func TestFilesFromWindows(t *testing.T) {
	folder := makeFolder("customize: ./setup.sh")
	folder["setup.sh"] = &fstest.MapFile{Data: []byte("true\r\n")}
	want := map[string]string{}
	for name, texts := range map[string][2]string{
		"bin/start":                     {"\ufeff#!/bin/sh\r\n", "#!/bin/sh\n"},
		"etc/systemd/system/db.service": {"[Unit]\r\n", "[Unit]\n"},
		"opt/app.jar":                   {"#!/bin/sh\n\x00\r\n", "#!/bin/sh\n\x00\r\n"},
		"opt/data.csv":                  {"a\r\n", "a\r\n"},
	} {
		folder["files/"+name], want[name] = &fstest.MapFile{Data: []byte(texts[0])}, texts[1]
	}
	r, err := Load(folder)
	if err != nil {
		t.Fatal(err)
	}
	if !maps.Equal(r.Files, want) {
		t.Errorf("got files %q, want %q", r.Files, want)
	}
	if want := "#!/bin/sh -e\ntrue\n"; r.Script != want {
		t.Errorf("got the script %q, want %q", r.Script, want)
	}
}

// apply changes a recipe that needs the source db, and can do without the source ui.
func apply(t *testing.T, c Changes) (*Recipe, error) {
	t.Helper()
	r, err := Load(makeFolder("packages: [libc6=2.36]", "sources:",
		"- {name: db, version: '1', hint: ask the vendor, install: /bin/db}", "- {name: ui, optional: true}"))
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS("my files", makeFolder()); err != nil {
		t.Fatal(err)
	}
	return r, r.Apply(c)
}

func TestApply(t *testing.T) {
	for _, value := range []string{"my files/db", "my files/db#sha256=" + strings.ToUpper(dbSum), "https://db.example/?a=b#sha256=" + dbSum} {
		r, err := apply(t, Changes{Version: "v2.0.0", Sources: []string{"db=" + value}})
		if err != nil || r.Version != "v2.0.0" || len(r.Sources) != 1 {
			t.Fatalf("%s: got %+v, %v; want v2.0.0 with one source", value, r, err)
		}
		if s := r.Sources[0]; s.SHA256 != dbSum || s.Install[""] != "/bin/db" || s.Version != "" {
			t.Errorf("%s: got %+v, want the file's checksum, the recipe's target and no version", value, s)
		}
	}
	r, err := apply(t, Changes{
		Sources: []string{"db=apt:acme-db"}, Packages: []string{"libc6"},
		Repositories: []string{"https://apt.example stable key=my files/key.asc"},
	})
	if err != nil {
		t.Fatal(err)
	}
	if p := r.Packages; len(r.Sources) > 0 || len(p) != 2 || p[0].Version != "" || p[1].Name != "acme-db" || p[1].Component != "db" {
		t.Errorf("got sources %v and packages %v, want only any libc6, and acme-db for db", r.Sources, p)
	}
	if repo := r.Repositories[0]; string(repo.Keyring) != armoredKey || !slices.Equal(repo.Components, []string{"main"}) {
		t.Errorf("got %+v, want the key and the component main", repo)
	}
}

func TestApplyRefuses(t *testing.T) {
	for want, c := range map[string]Changes{
		"recipe.yaml:4: sources.0: pass --source db=FILE, URL#sha256=HEX or apt:PACKAGE: ask the vendor": {},

		`--version: unknown version "v2.0.0"`:         {Version: "v2.0.0"},
		`--version: got "../2"`:                       {Version: "../2", Packages: []string{"curl"}},
		"--source: want NAME=FILE":                    {Sources: []string{"https://me:secret@db.example/?a=b"}},
		"--source x: the recipe has no such source":   {Sources: []string{"x=db"}},
		"--source db: an address needs its checksum":  {Sources: []string{"db=https://me:secret@db.example"}},
		"--source db: the file absent does not exist": {Sources: []string{"db=absent"}},
		"--source db: key.asc has the SHA-256":        {Sources: []string{"db=my files/key.asc#sha256=" + dbSum}},
		"--repository: want 'URL SUITE":               {Repositories: []string{"https://apt.example"}},
		"--repository: a repository must be signed":   {Repositories: []string{"https://apt.example stable main"}},
		`--package: got "-y"`:                         {Packages: []string{"-y"}},
	} {
		_, err := apply(t, c)
		wantError(t, err, want)
	}
}
