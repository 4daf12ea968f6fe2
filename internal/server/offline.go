package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
)

// OfflineStore is a server's store, opened without the server and without a login.
type OfflineStore struct {
	*store.Offline
	keys    store.Sealer
	version string
}

// OpenOffline opens the store that the options describe. The caller must close it.
func OpenOffline(ctx context.Context, o Options) (*OfflineStore, error) {
	if len(o.EtcdEndpoints) == 0 {
		if err := refuseRoot(o.DataDir); err != nil {
			return nil, err
		}
	}
	at, err := o.storeOptions()
	if err != nil {
		return nil, err
	}
	st, err := store.OpenOffline(ctx, at)
	switch {
	case errors.Is(err, store.ErrInUse):
		return nil, fmt.Errorf("a server is using the store in %s, and frees space there by itself; stop it first, or use 'pleiad system status' and 'pleiad backup FILE'", o.DataDir)
	case errors.Is(err, store.ErrNotFound):
		return nil, fmt.Errorf("there is no store in %s; pass the server's --data-dir or --etcd-endpoints", o.DataDir)
	case err != nil:
		return nil, err
	}
	return &OfflineStore{st, at.Sealer, o.Version}, nil
}

// Backup writes a backup, and returns what it contains. It needs the sealing key.
func (s *OfflineStore) Backup(ctx context.Context, w io.Writer) (store.Contents, error) {
	snapshot, err := s.Snapshot(ctx)
	if err != nil {
		return store.Contents{}, err
	}
	secret, err := store.Secrets.In(snapshot, s.keys, identityID)
	if errors.Is(err, store.ErrNotFound) {
		return store.Contents{}, errors.New("this etcd holds no installation; pass the server's --data-dir or --etcd-endpoints")
	} else if err != nil {
		return store.Contents{}, err
	}
	head := backup.Header{Installation: string(secret.Values["id"]), Version: s.version, Time: time.Now().UTC().Truncate(time.Second)}
	return snapshot.Contents, backup.WriteSnapshot(w, snapshot, head)
}
