package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// presence marks a replica as alive, and expires with the replica's session. model.Replica
// holds all other information about the replica.
type presence struct {
	ID string `json:"id"`
	// Isolated is set while the replica cannot reach any host, so that others take over its
	// shards. The JSON name stays for compatibility with older replicas.
	Isolated bool `json:"blind,omitempty"`
}

// presences are the replicas that are alive, by id.
var presences = store.NewCollection("presences", store.Schema[presence]{
	ID: func(p *presence) string { return p.ID }, Leased: true,
})

// goneRetention is how long the record of a lost replica is kept.
const goneRetention = 7 * 24 * time.Hour

// Alive returns the ids of the replicas that are alive, sorted.
func (r *Runner) Alive() ([]string, error) {
	return r.present(func(*presence) bool { return true })
}

// eligible returns the replicas that should own shards: those that reach hosts, or all
// that are alive if none does.
func (r *Runner) eligible() ([]string, error) {
	ids, err := r.present(func(p *presence) bool { return !p.Isolated })
	if err == nil && len(ids) == 0 {
		return r.Alive()
	}
	return ids, err
}

func (r *Runner) present(is func(*presence) bool) ([]string, error) {
	all, _, err := presences.List(r.Store, store.Query{})
	if err != nil {
		return nil, err
	}
	ids := make([]string, 0, len(all))
	for _, p := range all {
		if is(p) {
			ids = append(ids, p.ID)
		}
	}
	return ids, nil
}

// FollowReplicas starts watching for replicas that join or leave. The returned function calls
// changed for each of them until ctx ends.
func (r *Runner) FollowReplicas(ctx context.Context) (run func(changed func(id string, alive bool))) {
	events := presences.Watch(ctx, r.Store, store.WatchOptions{})
	return func(changed func(string, bool)) {
		for e := range events {
			changed(e.ID, e.New != nil)
		}
	}
}

// SetIsolated tells the other replicas whether this one is cut off from all hosts.
func (s *Session) SetIsolated(ctx context.Context, isolated bool) error {
	return s.Update(ctx, func(tx *store.Tx) error {
		return presences.Put(tx, &presence{ID: s.cfg.Replica, Isolated: isolated})
	})
}

// announce records that this replica is alive.
func (s *Session) announce(ctx context.Context) error {
	err := s.Update(ctx, func(tx *store.Tx) error {
		r, err := store.Replicas.Get(tx, s.cfg.Replica)
		if errors.Is(err, store.ErrNotFound) {
			r = &model.Replica{Meta: model.Meta{ID: s.cfg.Replica, Kind: "replica", CreatedTime: s.Now()}}
		} else if err != nil {
			return err
		}
		r.Name, r.Version, r.Endpoints, r.MachineIDs = s.cfg.ReplicaName, s.cfg.Version, s.cfg.Endpoints, s.cfg.MachineIDs
		r.State, r.StartedTime, r.LastSeenTime, r.Shards = model.ReplicaReady, s.started, 0, nil
		return errors.Join(store.Replicas.Put(tx, r), presences.Put(tx, &presence{ID: s.cfg.Replica}))
	})
	if err != nil {
		return fmt.Errorf("announce this replica: %w", err)
	}
	return nil
}

// recordShards keeps the shards in this replica's record up to date until ctx ends.
func (s *Session) recordShards(ctx context.Context) {
	for tries := 0; ; {
		select {
		case <-s.changed:
		case <-ctx.Done():
			return
		}
		owned := s.owned()
		err := s.users.Update(ctx, func(tx *store.Tx) error {
			r, err := store.Replicas.Get(tx, s.cfg.Replica)
			if err != nil {
				return err
			}
			r.Shards = owned
			return store.Replicas.Put(tx, r)
		})
		s.Log.Info("owned shards changed", "shards", owned)
		if err == nil {
			tries = 0
			continue
		}
		tries++
		retry.Pause(ctx, retry.Delay(tries-1, minBackoff, maxBackoff))
		select {
		case s.changed <- struct{}{}:
		default:
		}
	}
}

// replicas reconciles the records of replicas that are gone.
type replicas struct{ tasks.Base }

func (replicas) Name() string                   { return "replica" }
func (replicas) Place(id string) (string, bool) { return id, true }

func (r replicas) IDs() ([]string, error) {
	return IDs(r.Store, store.Replicas, func(r *model.Replica) string { return r.ID })
}

func (replicas) Watch(w *Waker) {
	Follow(w, store.Replicas, func(e store.Event[model.Replica]) {
		if e.New == nil || e.Old == nil || e.Old.State != e.New.State {
			w.Wake(e.ID)
		}
	})
	Follow(w, presences, func(e store.Event[presence]) { w.Wake(e.ID) })
}

// Reconcile marks a replica without a session as gone, and forgets it after a week.
func (r replicas) Reconcile(ctx context.Context, w *Writer, id string) (again time.Duration, err error) {
	forgotten := false
	err = w.Update(ctx, func(tx *store.Tx) error {
		again, forgotten = 0, false
		rec, err := store.Replicas.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		if _, err := presences.Get(tx, id); !errors.Is(err, store.ErrNotFound) {
			return err // it is alive and keeps its own record
		}
		if rec.State != model.ReplicaGone {
			r.Log.Warn("a replica is gone", "replica", rec.Name, "id", id)
			rec.State, rec.LastSeenTime, rec.Shards = model.ReplicaGone, r.Now(), nil
			again = goneRetention
			return store.Replicas.Put(tx, rec)
		}
		if left := goneRetention - time.Duration(r.Now()-rec.LastSeenTime)*time.Millisecond; left > 0 {
			again = left
			return nil
		}
		forgotten = true
		return store.Replicas.Delete(tx, id)
	})
	if err == nil && forgotten {
		r.Log.Info("forgot a replica that has been gone for a week", "id", id)
	}
	return again, err
}

// IDs returns the ids of all objects of a collection.
func IDs[T any](r store.Reader, of *store.Collection[T], id func(*T) string) ([]string, error) {
	all, _, err := of.List(r, store.Query{})
	ids := make([]string, len(all))
	for i, v := range all {
		ids[i] = id(v)
	}
	return ids, err
}

// URLs returns the URLs of all live replicas in the order in which a node should try them. The
// order depends on the node's id, which spreads nodes across replicas.
func (r *Runner) URLs(nodeID string) []string {
	alive, err := r.Alive()
	if err != nil || len(alive) < 2 {
		return r.cfg.Endpoints
	}
	var urls []string
	first := ShardOf(nodeID) % len(alive)
	for _, id := range slices.Concat(alive[first:], alive[:first]) {
		if rec, err := store.Replicas.Get(r.Store, id); err == nil {
			urls = append(urls, rec.Endpoints...)
		}
	}
	if len(urls) == 0 {
		return r.cfg.Endpoints
	}
	return urls
}
