package server

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// backupDespiteFullStore is an audit log that does not stop the download of a backup when the store
// has no room for its entry. The entry is still in the server's log and in the export.
type backupDespiteFullStore struct{ api.AuditLog }

func (l backupDespiteFullStore) Record(ctx context.Context, e model.AuditEntry) error {
	err := l.AuditLog.Record(ctx, e)
	if e.Operation == "getBackup" && isFull(err) {
		return nil
	}
	return err
}

// onceWritable calls do whenever the store accepts changes, until it succeeds or ctx ends.
func onceWritable(ctx context.Context, st *store.Store, do func(context.Context) error) {
	for ; ctx.Err() == nil; retry.Pause(ctx, healthCached) {
		probe, cancel := context.WithTimeout(ctx, healthTimeout)
		err := st.Writable(probe)
		cancel()
		if err == nil && do(ctx) == nil {
			return
		}
	}
}

func isFull(err error) bool { return errors.Is(err, model.ErrorOf(model.CodeStorageFull)) }
