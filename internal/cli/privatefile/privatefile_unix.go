//go:build unix

package privatefile

import (
	"errors"
	"os"
)

func create(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
}

// whileBusy calls f once: readers do not block a rename here.
func whileBusy(f func() error) error { return f() }

// SyncDir makes the replacement of a file in dir durable.
func SyncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
