// Package audit keeps the audit log in the store, and exports it as lines of JSON.
package audit

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/policy"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// DefaultRetention is how long the store keeps an entry.
	DefaultRetention = 90 * 24 * time.Hour
	// MaxEntries limits the entries in the store, all of which every replica holds in memory.
	MaxEntries = 100_000

	storeTimeout = 10 * time.Second
)

// Recorder records audit entries.
type Recorder struct {
	tasks.Base
	Into    *store.Store
	Replica string
	// Export gets each entry in one call of Write, and must be safe for concurrent use. It is optional.
	Export io.Writer
}

// Record completes and records an entry, even if ctx has ended. An entry that cannot be stored
// or exported goes to the server's log.
func (r *Recorder) Record(ctx context.Context, e model.AuditEntry) {
	e.Meta, e.Replica = r.NewMeta("audit-entry", ""), r.Replica
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout)
	defer cancel()
	_, err := r.Into.Update(ctx, "audit", func(tx *store.Tx) error { return store.AuditEntries.Put(tx, &e) })
	if r.Export != nil {
		err = errors.Join(err, json.NewEncoder(r.Export).Encode(e))
	}
	if err != nil {
		r.Log.Error("cannot record an audit entry", "entry", e, "error", err)
	}
}

// Obsolete returns the ids of the entries to delete: those created before a time, and any
// beyond limit. The excess comes from the users with the most entries, so that nobody can
// push out the entries of others. all must be in order of time.
func Obsolete(all []*model.AuditEntry, before int64, limit int) (ids []string) {
	byUser := map[string][]string{}
	for _, e := range all {
		if e.CreatedTime < before {
			ids = append(ids, e.ID)
		} else {
			user := policy.Party(e.User)
			byUser[user] = append(byUser[user], e.ID)
		}
	}
	users := slices.SortedFunc(maps.Values(byUser), func(a, b []string) int { return len(a) - len(b) })
	for i, entries := range users {
		keep := min(len(entries), limit/(len(users)-i))
		ids = append(ids, entries[:len(entries)-keep]...)
		limit -= keep
	}
	return ids
}
