// Package privatefile writes files that only their owner can read, such as tokens and keys.
// On Unix they have mode 0600, and on Windows an access control list that names only the owner.
// Both apply from the moment that a file is created.
package privatefile

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// Write atomically replaces the file at path. It creates missing directories.
func Write(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return Replace(path, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// Replace atomically replaces the file at path with what write writes. After an error the file is
// unchanged.
func Replace(path string, write func(io.Writer) error) error {
	temporary := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+"-"+rand.Text()[:10])
	f, err := create(temporary)
	if err != nil {
		return err
	}
	if err = write(f); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = whileBusy(func() error { return os.Rename(temporary, path) })
	}
	if err != nil {
		_ = os.Remove(temporary) // the first error is the one to report
	}
	return err
}

// Read reads a file that another process may be replacing.
func Read(path string) (content []byte, err error) {
	err = whileBusy(func() (err error) {
		content, err = os.ReadFile(path)
		return err
	})
	return content, err
}
