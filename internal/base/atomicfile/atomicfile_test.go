package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestWrite(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	write := func(content string, mode os.FileMode) {
		t.Helper()
		if err := Write(path, []byte(content), mode); err != nil {
			t.Fatal(err)
		}
		info, err := os.Lstat(path)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != content || info.Mode() != mode {
			t.Fatalf("got content %q, mode %s, error %v; want %q, %s", got, info.Mode(), err, content, mode)
		}
	}
	// The first write must clean up after a writer that crashed.
	crashed, err := Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer crashed.Close()
	write("one", 0o600)
	write("two", 0o666)
	write("", 0o755|os.ModeSetuid)
	write("three", 0o600)

	// A reader that has the file open keeps reading the old content.
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	write("something else", 0o600)
	buf := make([]byte, 20)
	if n, err := f.Read(buf); err != nil || string(buf[:n]) != "three" {
		t.Errorf("the open file reads %q, error %v; want the old content %q", buf[:n], err, "three")
	}

	// A symbolic link is replaced, its target stays.
	target := filepath.Join(dir, "target")
	if err := errors.Join(os.WriteFile(target, []byte("x"), 0o600), os.Remove(path), os.Symlink(target, path)); err != nil {
		t.Fatal(err)
	}
	write("new", 0o600)
	if got, err := os.ReadFile(target); err != nil || string(got) != "x" {
		t.Errorf("got target %q, error %v; want it unchanged", got, err)
	}

	if err := Write(dir, nil, 0o600); err == nil {
		t.Error("Write replaced a directory, want an error")
	}
	for _, where := range []string{dir, filepath.Dir(dir)} {
		left, err := filepath.Glob(filepath.Join(where, ".*"))
		if err != nil || len(left) != 0 {
			t.Errorf("got temporary files %v left, error %v; want none", left, err)
		}
	}
}
