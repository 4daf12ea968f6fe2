package folderfile

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func folderOf(names string) fstest.MapFS {
	folder := fstest.MapFS{}
	for name := range strings.FieldsSeq(names) {
		folder[name] = &fstest.MapFile{}
	}
	return folder
}

func TestFind(t *testing.T) {
	for _, want := range []string{"kind.yaml", "kind.yml", "Kind.YAML", "kind.json"} {
		if got, err := Find(folderOf(want+" ._kind.yaml kind.yaml~ kind.md"), "kind.yaml"); got != want {
			t.Errorf("got %q, %v, want %s", got, err, want)
		}
	}
	if _, err := Find(folderOf("kinds.yaml"), "kind.yaml"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want fs.ErrNotExist", err)
	}
	if _, err := Find(folderOf("kind.yaml kind.yml"), "kind.yaml"); err == nil || !strings.Contains(err.Error(), "also has kind.yml") {
		t.Errorf("got %v, want a refusal that names both files", err)
	}
}

func TestWalk(t *testing.T) {
	folder := folderOf("a .bashrc a.bak ._a .DS_Store Thumbs.db __MACOSX/b a~ .#a #a# .a.swp a:Zone.Identifier")
	var got []string
	err := Walk(folder, ".", IsLitter, func(name string, _ fs.DirEntry, err error) error {
		got = append(got, name)
		return err
	})
	if want := []string{".", ".bashrc", "a", "a.bak"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
