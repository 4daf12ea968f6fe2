package kinds

import (
	"archive/zip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestMendTakesEachPartOfAFolder(t *testing.T) {
	m := mend{digest: "d", run: "tidy", take: []taken{
		{path: "kind.yaml", from: "old/kind.yaml"}, {path: "templates/a"}, {path: "files/usr/bin/a", was: "sum"}, {path: "files/etc/a"},
	}}
	got, err := m.read(fstest.MapFS{
		"kind.yaml": {Data: []byte("new")}, "old/kind.yaml": {Data: []byte("old")}, "templates/a": {Data: []byte("template")},
		"files/usr/bin/a": {Data: []byte("#!/bin/sh")}, "files/etc/a": {Data: []byte("text")},
	})

	want := declared.Mend{Digest: "d", Run: "tidy", Definition: map[string]string{"kind.yaml": "old", "templates/a": "template"},
		Files: []declared.MendedFile{
			{File: plan.File{Path: "/usr/bin/a", Mode: "0755", Content: []byte("#!/bin/sh")}, Was: "sum"},
			{File: plan.File{Path: "/etc/a", Mode: "0644", Content: []byte("text")}},
		}}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("got the error %v, and this mend (-want +got):\n%s", err, diff)
	}
}

// With a wrong sum, nodes would take their image for a changed one, and keep its files.
func TestMendsFitTheReleasedFolders(t *testing.T) {
	for _, m := range mends {
		released, err := zip.OpenReader(path.Join("../test/released/testdata", m.release, "kinds.zip"))
		if err != nil {
			t.Fatal(err)
		}
		defer released.Close()

		for _, f := range m.take {
			content, err := fs.ReadFile(released, path.Join("kinds", m.folder, f.path))
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				t.Fatal(err)
			}

			want := ""
			if err == nil && strings.HasPrefix(f.path, "files/") {
				want = fmt.Sprintf("%x", sha256.Sum256(content))
			}
			if f.was != want {
				t.Errorf("%s of %s, %s: got the sum %q, want %q", m.folder, m.release, f.path, f.was, want)
			}
		}
	}
}
