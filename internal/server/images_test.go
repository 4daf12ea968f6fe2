package server

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/storetest"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// openImages deletes image files without a record, unless the store has no images at all:
// then the files may belong to another store.
func TestOpenImages(t *testing.T) {
	dir, st := t.TempDir(), storetest.Open(t)
	open := func() {
		t.Helper()
		if _, err := openImages(dir, st, slog.New(slog.DiscardHandler)); err != nil {
			t.Fatal(err)
		}
	}
	has := func(id string) bool {
		_, err := os.Stat(filepath.Join(dir, id))
		return err == nil
	}
	files, err := openImages(dir, st, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"known", "lost"} {
		if _, err := files.Save(context.Background(), id, bytes.NewReader(archivetest.Kubernetes(t, bytes.Repeat([]byte{'x'}, 100)))); err != nil {
			t.Fatal(err)
		}
	}
	open()
	if !has("known") || !has("lost") {
		t.Error("image files were deleted because the store is empty")
	}
	if _, err := st.Update(context.Background(), "", func(tx *store.Tx) error {
		return store.Images.Create(tx, &model.Image{Meta: model.Meta{ID: "known", Name: "known"}})
	}); err != nil {
		t.Fatal(err)
	}
	open()
	if !has("known") || has("lost") {
		t.Errorf("got known %t and lost %t, want only known", has("known"), has("lost"))
	}

	// A restored store may have forgotten recent uploads, so their files stay.
	if _, err := files.Save(context.Background(), "forgotten", bytes.NewReader(archivetest.Kubernetes(t, bytes.Repeat([]byte{'x'}, 100)))); err != nil {
		t.Fatal(err)
	}
	if _, err := st.Update(context.Background(), "", func(tx *store.Tx) error {
		return store.Restores.Create(tx, &model.Restore{ID: "r", Time: time.Now().UnixMilli()})
	}); err != nil {
		t.Fatal(err)
	}
	open()
	if !has("forgotten") {
		t.Error("a file that the restored store has forgotten was deleted")
	}
}
