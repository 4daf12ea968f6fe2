package store

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/pleiad/pleiad/internal/model"
)

// Fork returns a copy of the store that exists only in memory, for trying changes out. It has no audit
// log and no finished tasks, which can be most of a store and on which no operation depends.
//
// A fork supports only reads, watches and updates. It needs no Close.
func (s *Store) Fork() *Store {
	objects, rev := s.cache.export(func(object any) bool {
		switch o := object.(type) {
		case *model.AuditEntry:
			return false
		case *model.Task:
			return !o.State.Finished()
		}
		return true
	})
	copied := newCache()
	copied.tables = newTables()
	copied.advance(objects, inUse{}, rev)
	return &Store{log: s.log, life: newLifecycle(s.log), cache: copied, fork: &fork{cache: copied, original: s}}
}

// export returns the selected objects at one revision. It shares their values, which nobody modifies.
func (c *cache) export(selected func(object any) bool) (objects []change, rev int64) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for sch, t := range c.tables {
		for _, e := range t.all {
			if selected(e.val) {
				objects = append(objects, change{sch: sch, id: e.id, val: e.val, mod: e.mod})
			}
		}
	}
	return objects, c.rev
}

// fork commits updates to a cache, one at a time.
type fork struct {
	mu    sync.Mutex
	cache *cache

	original   *Store
	isUpgraded atomic.Bool
}

// upgraded asks the original until that says yes.
func (f *fork) upgraded(ctx context.Context) (bool, error) {
	if f.isUpgraded.Load() {
		return true, nil
	}

	upgraded, err := f.original.Upgraded(ctx)
	f.isUpgraded.Store(upgraded && err == nil)

	return upgraded, err
}

func (f *fork) update(ctx context.Context, fn func(*Tx) error) (Revision, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	tx := &Tx{cache: f.cache, batch: newLayer(), own: newLayer()}
	if err := fn(tx); err != nil {
		return 0, err
	}
	if ops, size := tx.own.size(); ops >= embeddedTxnOps || size > embeddedTxnBytes {
		return 0, fmt.Errorf("%w: %d operations, about %d bytes", ErrTooLarge, ops, size)
	}
	if len(tx.own.writes) == 0 {
		return f.cache.revision(), nil
	}
	rev := f.cache.revision() + 1
	var changes []change
	for key, st := range tx.own.writes {
		val, err := copyOf(key.sch, st)
		if err != nil {
			return 0, err
		}
		changes = append(changes, change{sch: key.sch, id: key.id, val: val, mod: int64(rev)})
	}
	f.cache.advance(changes, inUse{}, int64(rev))
	return rev, nil
}
