// Package audit keeps the audit log in the store, and exports it as lines of JSON.
package audit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// DefaultRetention is how long the store keeps an entry.
	DefaultRetention = 90 * 24 * time.Hour
	// DefaultMaxEntries limits the entries in the store, all of which every replica holds in memory.
	DefaultMaxEntries = 100_000
	// entrySize is the length of detail that counts as one more entry.
	entrySize = 512

	noun         = "audit-entry"
	storeTimeout = 10 * time.Second
	// lostGrace is the time for an entry once the replica has lost contact with the store.
	lostGrace = time.Second
)

// Recorder records audit entries.
type Recorder struct {
	tasks.Base
	Into    *store.Store
	Replica string
	// Replicas is optional. It keeps a user from waiting for a store that this replica has lost.
	Replicas *reconcile.Runner
	// Export gets each entry in one call of Write, and must be safe for concurrent use. It is optional.
	Export io.Writer
}

// Begin returns a context whose changes commit together with the entry, so that neither a crash
// nor a failing store can leave a change without one. Record adds the result later.
func (r *Recorder) Begin(ctx context.Context, e *model.AuditEntry) context.Context {
	r.identify(e)
	return tasks.Audited(ctx, e)
}

func (r *Recorder) identify(e *model.AuditEntry) {
	if e.ID == "" {
		e.Meta, e.Replica = r.NewMeta(noun, ""), r.Replica
	}
}

// Record stores and exports an entry, even if ctx has ended. If either fails, the entry goes to
// the server's log. Record returns an error only if the store has no version of the entry.
func (r *Recorder) Record(ctx context.Context, e model.AuditEntry) error {
	r.identify(&e)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout)
	defer cancel()
	err := r.put(ctx, &e)
	failures := err
	if r.Export != nil {
		failures = errors.Join(err, r.export(e))
	}
	if failures != nil {
		r.Log.Error("cannot record an audit entry", "entry", e, "error", failures)
	}
	if _, missing := store.AuditEntries.Get(r.Store, e.ID); missing != nil {
		return err
	}
	return nil
}

func (r *Recorder) put(ctx context.Context, e *model.AuditEntry) error {
	write := func(ctx context.Context) error {
		_, err := r.Into.Update(ctx, "audit", func(tx *store.Tx) error {
			if e.Status < http.StatusBadRequest {
				tx.Frees() // backups and credentials must stay available when the disk is nearly full
			}
			return store.AuditEntries.Put(tx, e)
		})
		return err
	}

	if r.Replicas == nil {
		return write(ctx)
	}
	return r.Replicas.Promptly(ctx, lostGrace, write)
}

func (r *Recorder) export(e model.AuditEntry) error {
	line, err := json.Marshal(e)
	if err != nil {
		return err
	}
	_, err = r.Export.Write(append(model.PrintableDocument(line), '\n'))
	return err
}

// Limits say how long the store keeps entries, and how many.
type Limits struct {
	Retention  time.Duration
	MaxEntries int
}

// Exceeding returns the ids of the entries to delete, and warns if some have not expired yet.
func (l Limits) Exceeding(b tasks.Base, all []*model.AuditEntry) []string {
	before := b.Now() - l.Retention.Milliseconds()
	ids := Obsolete(all, before, l.MaxEntries)
	early := len(ids)
	for _, e := range all {
		if e.CreatedTime < before {
			early--
		}
	}
	if early > 0 {
		b.Log.Warn("dropping audit entries before the end of their retention; raise --audit-max-entries", "dropped", early, "limit", l.MaxEntries)
	}
	return ids
}

// Obsolete returns the ids of the entries to delete: those created before a time, and any
// beyond limit. The excess comes from the users with the most entries, and there from the most
// frequent operation and result, so that a flood pushes out only entries like its own. all must be
// in order of time.
func Obsolete(all []*model.AuditEntry, before int64, limit int) (ids []string) {
	recent := slices.DeleteFunc(slices.Clone(all), func(e *model.AuditEntry) bool { return e.CreatedTime < before })
	kept := map[string]bool{}
	keep(kept, recent, limit,
		func(e *model.AuditEntry) string { return policy.Party(e.User) },
		func(e *model.AuditEntry) string {
			return e.Operation + strconv.FormatBool(e.Status < http.StatusBadRequest)
		})
	for _, e := range all {
		if !kept[e.ID] {
			ids = append(ids, e.ID)
		}
	}
	return ids
}

// keep marks the newest entries that fit into room, and returns how much they use. It divides
// the room fairly among the values of each key in turn.
func keep(kept map[string]bool, entries []*model.AuditEntry, room int, keys ...func(*model.AuditEntry) string) (used int) {
	if len(keys) == 0 {
		for _, e := range slices.Backward(entries) {
			if used+weight(e) > room {
				break
			}
			kept[e.ID], used = true, used+weight(e)
		}
		return used
	}
	groups, weights := map[string][]*model.AuditEntry{}, map[string]int{}
	for _, e := range entries {
		key := keys[0](e)
		groups[key], weights[key] = append(groups[key], e), weights[key]+weight(e)
	}
	lightestFirst := func(a, b string) int { return cmp.Or(weights[a]-weights[b], cmp.Compare(a, b)) }
	for i, key := range slices.SortedFunc(maps.Keys(groups), lightestFirst) {
		used += keep(kept, groups[key], (room-used)/(len(groups)-i), keys[1:]...)
	}
	return used
}

func weight(e *model.AuditEntry) int { return 1 + len(e.Detail)/entrySize }
