package server

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
)

// backups implements api.Backups.
type backups struct {
	store        *store.Store
	installation string
	version      string
	clock        func() time.Time
}

// Backup writes a backup of the current state of the store.
func (s backups) Backup(ctx context.Context, w io.Writer) error {
	return backup.Write(ctx, w, s.store, backup.Header{
		Installation: s.installation, Version: s.version, Time: s.clock().UTC().Truncate(time.Second)})
}

// SealKeys lists the key in use first, then the other keys in the key file, then keys that
// only the store mentions.
func (s backups) SealKeys(ctx context.Context) (model.SealKeys, error) {
	r, err := s.store.Rotation(ctx)
	if err != nil {
		return model.SealKeys{}, err
	}
	ids := append([]store.KeyID{r.InUse}, r.Keys...)
	ids = append(ids, slices.SortedFunc(maps.Keys(r.Sealed), func(a, b store.KeyID) int { return strings.Compare(a.String(), b.String()) })...)
	out := model.SealKeys{InUse: r.InUse.String(), Wanted: r.Wanted.String(), Pending: r.Pending}
	seen := map[store.KeyID]bool{}
	for _, id := range ids {
		if seen[id] {
			continue
		}
		seen[id] = true
		out.Keys = append(out.Keys, model.SealKey{ID: id.String(), Values: r.Sealed[id], InFile: slices.Contains(r.Keys, id)})
	}
	return out, nil
}
