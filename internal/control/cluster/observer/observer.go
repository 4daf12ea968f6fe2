// Package observer gives the verdict on the health of clusters, and knows how recent their conditions are.
// It keeps that in memory, so that an idle cluster costs no writes.
//
// A replica remembers when it last reconciled each of its own clusters. For the others it trusts
// their shard's owner while that holds its lease. An owner that falls behind publishes which
// clusters are overdue.
package observer

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	reviewInterval = 10 * time.Second
	// maxOverdue bounds the size of a record to about 200 kB.
	maxOverdue = 4096
)

// overdue lists the clusters that a replica owns but has not reconciled recently.
type overdue struct {
	ID       string   `json:"id"`       // of the replica
	Clusters []string `json:"clusters"` // sorted
}

var overdueClusters = store.NewCollection("overdue-clusters", store.Schema[overdue]{
	ID: func(o *overdue) string { return o.ID }, Leased: true,
})

// Observer adds the time of their last confirmation to the conditions of clusters.
type Observer struct {
	tasks.Base
	// BackupLimit returns how many bytes of backups a project can keep, and how to raise that. It may be nil.
	BackupLimit func() (bytes int64, advice string, err error)

	tracker  *nodes.Tracker
	replica  string
	alive    func() ([]string, error)
	describe Describer

	mu      sync.Mutex
	began   int64                   // when this replica's session began
	passes  map[string]int64        // when this replica last reconciled each cluster
	trusted [reconcile.Shards]int64 // when another replica last owned each shard
}

// Describer returns the description of a cluster's kind.
type Describer func(*model.Cluster) (model.ClusterKind, error)

// New returns the Observer of a replica. alive lists the replicas that hold a lease.
func New(base tasks.Base, tracker *nodes.Tracker, replica string, alive func() ([]string, error), describe Describer) *Observer {
	return &Observer{
		Base: base, tracker: tracker, replica: replica, alive: alive, describe: describe, began: base.Now(), passes: map[string]int64{},
	}
}

// Settling reports whether this replica has just started or reconnected, and so may not have
// heard from healthy nodes yet.
func (o *Observer) Settling() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.Now()-o.began <= health.MaxAge.Milliseconds()
}

func (o *Observer) node(id string) (name string, heard int64) {
	v, err := store.VMs.Get(o.Store, id)
	if err != nil {
		return id, o.tracker.LastHeartbeat(id)
	}
	return v.Name, o.tracker.LastHeartbeat(id)
}

// reconciled returns when any replica last worked on a cluster, or 0.
func (o *Observer) reconciled(id string) int64 {
	shard := reconcile.ShardOf(id)
	if owner := o.otherOwner(shard); owner != "" {
		if behind, err := overdueClusters.Get(o.Store, owner); err == nil {
			if _, listed := slices.BinarySearch(behind.Clusters, id); listed {
				return 0
			}
		}
		return o.Now()
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return max(o.passes[id], o.trusted[shard])
}

// otherOwner returns the other live replica that owns a shard, or "". A replica that cannot be
// read counts as gone.
func (o *Observer) otherOwner(shard int) string {
	alive, _ := o.alive()
	for _, id := range alive {
		if r, err := store.Replicas.Get(o.Store, id); err == nil && id != o.replica && slices.Contains(r.Shards, shard) {
			return id
		}
	}
	return ""
}

// Track returns the reconciler of clusters, and notes each of its passes.
func (o *Observer) Track(clusters reconcile.Noun) reconcile.Noun { return tracked{clusters, o} }

type tracked struct {
	reconcile.Noun
	observer *Observer
}

// Reconcile notes the start of the pass, which is when it reads its facts. A pass that fails
// says so in a condition.
func (t tracked) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	o := t.observer
	o.mu.Lock()
	o.passes[id] = o.Now()
	o.mu.Unlock()
	return t.Noun.Reconcile(ctx, w, id)
}

// Share tells the other replicas which clusters are overdue. It is a hook for Runner.OnSession.
func (o *Observer) Share(session *reconcile.Session) func(context.Context) {
	o.mu.Lock()
	o.began = o.Now()
	o.mu.Unlock()
	return func(ctx context.Context) {
		for ctx.Err() == nil {
			if err := o.Review(ctx, session.Owns, session.Update); err != nil && ctx.Err() == nil {
				o.Log.Warn("cannot tell the other replicas which clusters are overdue", "error", err)
			}
			retry.Pause(ctx, reviewInterval)
		}
	}
}

// Review looks at all clusters once. It writes only if the list of overdue ones has changed.
func (o *Observer) Review(ctx context.Context, owns func(id string) bool, update func(context.Context, func(*store.Tx) error) error) error {
	o.refresh()
	if alive, err := o.alive(); err != nil || len(alive) < 2 || o.Settling() {
		return err
	}
	all, _, err := store.Clusters.List(o.Store, store.Query{})
	if err != nil {
		return err
	}
	var late, published []string
	for _, cl := range all {
		if owns(cl.ID) && health.Watched(cl) && o.Now()-max(o.reconciled(cl.ID), cl.CreatedTime) > health.MaxAge.Milliseconds() {
			late = append(late, cl.ID)
		}
	}
	late = late[:min(len(late), maxOverdue)]
	if record, err := overdueClusters.Get(o.Store, o.replica); err == nil {
		published = record.Clusters
	}
	if slices.Equal(late, published) {
		return nil
	}
	return update(ctx, func(tx *store.Tx) error { return overdueClusters.Put(tx, &overdue{o.replica, late}) })
}

// refresh forgets deleted clusters. It also notes which shards have another owner, so that their
// conditions stay valid while the shards move.
func (o *Observer) refresh() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for shard := range o.trusted {
		if o.otherOwner(shard) != "" {
			o.trusted[shard] = o.Now()
		}
	}
	maps.DeleteFunc(o.passes, func(id string, _ int64) bool {
		_, err := store.Clusters.Get(o.Store, id)
		return err != nil
	})
}
