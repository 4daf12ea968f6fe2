package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/pleiad/pleiad/internal/cli/privatefile"
)

// lockTimeout is how long another program may hold the lock of a kubeconfig.
const lockTimeout = 5 * time.Second

// mergeIntoFile adds a kubeconfig to the one in a file, which need not exist.
func mergeIntoFile(ctx context.Context, file string, added []byte) error {
	unlock, err := lockKubeconfig(ctx, file)
	if err != nil {
		return err
	}
	defer unlock()
	old, err := privatefile.Read(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	merged, err := mergeKubeconfig(old, added)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return privatefile.Write(file, merged)
}

// lockKubeconfig takes the lock that kubectl takes on all systems: a file next to the kubeconfig.
func lockKubeconfig(ctx context.Context, file string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for lock := file + ".lock"; ; {
		f, err := os.OpenFile(lock, os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			_ = f.Close() // it is empty
			return func() { _ = os.Remove(lock) }, nil
		}
		if !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return nil, fmt.Errorf("another program is changing %s; if none is running, delete %s", file, lock)
		}
	}
}
