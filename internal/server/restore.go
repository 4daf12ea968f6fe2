package server

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
)

// Restore creates the store from a backup file. The store must not exist yet, and no
// server may be running. o.SealKey must contain the key that encrypts the backup.
func Restore(ctx context.Context, o Options, file io.ReadSeeker) (backup.Summary, error) {
	at, err := o.storeOptions()
	if err != nil {
		return backup.Summary{}, err
	}
	if len(o.EtcdEndpoints) == 0 {
		if err := refuseRoot(o.DataDir); err != nil {
			return backup.Summary{}, err
		}
		if err := os.MkdirAll(o.DataDir, 0o700); err != nil {
			return backup.Summary{}, err
		}
	}
	s, err := backup.Restore(ctx, at, file, time.Now())
	switch {
	case errors.Is(err, store.ErrKeyMissing):
		err = errors.Join(err, errors.New("nothing was written; pass the key file with --seal-key"))
	case errors.Is(err, store.ErrNotEmpty):
		err = errors.Join(err, errors.New("nothing was written; restore to an empty data directory or etcd"))
	}
	return s, err
}

// CheckBackup validates a backup like Restore, but writes nothing.
func CheckBackup(o Options, file io.Reader) (backup.Summary, error) {
	at, err := o.storeOptions()
	if err != nil {
		return backup.Summary{}, err
	}
	return backup.Check(file, at.Sealer)
}
