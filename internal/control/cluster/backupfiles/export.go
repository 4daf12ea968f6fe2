package backupfiles

import (
	"context"
	"io"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

// Export writes the file of a complete backup.
func (f *Files) Export(ctx context.Context, id string, w io.Writer) error {
	b, err := store.Lookup(f.Store, store.ClusterBackups, id, model.CodeBackupNotFound)
	if err != nil {
		return err
	}
	if b.State != model.StateReady {
		return StillRunning(b)
	}
	if seen, ok := f.damaged.Load(id); ok && f.Clock().Sub(seen.(time.Time)) < damageRemembered {
		return damage(b)
	}

	err = f.read(ctx, b, w)
	if blob.IsDamage(err) {
		f.damaged.Store(id, f.Clock())
		return damage(b)
	}
	return f.buckets.Conceal(err)
}

// damageRemembered is how long Export refuses a damaged file at once. An answer that has begun cannot say why it ends, nor can a
// node then try another server. Both work at its next attempt.
const damageRemembered = time.Minute

func damage(b *model.ClusterBackup) error {
	return model.Errorf(model.CodeBackupNotFound, "the file of backup %s is damaged", b.Name).WithAction("choose another backup")
}

// StillRunning is the error for a backup that cannot be read yet.
func StillRunning(b *model.ClusterBackup) error {
	return model.Errorf(model.CodeStateError, "backup %s is still running", b.Name).WithAction("wait until it is READY")
}
