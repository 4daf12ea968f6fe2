// Package storetest opens stores for the tests of other packages: with a real embedded etcd in
// a temporary directory, but without fsync. Starting one takes 0.1 seconds.
package storetest

import (
	"path/filepath"
	"testing"

	"github.com/pleiad/pleiad/internal/store"
)

// Options returns options for a new store in a temporary directory. To open the same store
// again, reuse them.
func Options(t testing.TB) store.Options {
	t.Helper()
	dir := t.TempDir()
	sealer, err := store.NewFileSealer(filepath.Join(dir, "key"))
	if err != nil {
		t.Fatal(err)
	}
	return store.Options{DataDir: dir, Sealer: sealer, UnsafeNoFsync: true, MinFree: 1}
}

// Open opens an empty store and closes it at the end of the test.
func Open(t testing.TB) *store.Store {
	t.Helper()
	s, err := store.Open(t.Context(), Options(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Errorf("closing the store: %v", err)
		}
	})
	return s
}
