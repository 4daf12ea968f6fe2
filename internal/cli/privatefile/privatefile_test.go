package privatefile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

func TestAFailedReplacementChangesNothing(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "token")
	if err := Write(path, []byte("old")); err != nil {
		t.Fatal(err)
	}
	failure := errors.New("interrupted")
	err := Replace(path, func(w io.Writer) error {
		_, err := io.WriteString(w, "half")
		return errors.Join(err, failure)
	})
	if !errors.Is(err, failure) {
		t.Errorf("got %v, want %v", err, failure)
	}
	if got, err := Read(path); string(got) != "old" || err != nil {
		t.Errorf("got %q, %v; want the old content", got, err)
	}
	if entries, err := os.ReadDir(filepath.Dir(path)); len(entries) != 1 || err != nil {
		t.Errorf("got files %v, %v; want only the token", entries, err)
	}
}

func TestReadersAndWritersShareAFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for range 5 {
				if err := Write(path, []byte("whole")); err != nil {
					t.Error(err)
				}
				if got, err := Read(path); string(got) != "whole" || err != nil {
					t.Errorf("got %q, %v; want the whole content", got, err)
				}
			}
		})
	}
	all.Wait()
}
