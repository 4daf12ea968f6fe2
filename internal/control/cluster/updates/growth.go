package updates

import (
	"context"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// lookEvery is how often the disks of a cluster below its limit are checked.
	lookEvery = 5 * time.Second
	// pauseAfterGrowth lets the nodes measure their larger disks before these can grow again.
	pauseAfterGrowth  = time.Minute
	pauseAfterFailure = 10 * time.Minute
)

// GrowthFollower returns the reconciler that follows the growth of disks, first on the hosts and then in the nodes.
func (u Updater) GrowthFollower() sidetask.Follower {
	return sidetask.Follower{
		Base: u.Base, Clusters: u.Clusters, Step: stepGrow, Limit: 10 * time.Minute, End: datadisks.SettleSize,
		Check: sidetask.AskOperator(func(operator kind.Operator, v kind.View) (kind.Progress, error) {
			p, err := datadisks.Growth(u.Store, v.Cluster)
			if err != nil || p.State != model.TaskCompleted {
				return p, err
			}
			if v, err = u.Clusters.View(v.Cluster); err != nil { // the first view may be older than the growth
				return p, err
			}
			return operator.GrowthProgress(v), nil
		}),
	}
}

// Grower enlarges data disks that are nearly full, up to their cluster's limit. It implements
// reconcile.Noun for the ids of clusters.
type Grower struct{ Updater }

// Name implements reconcile.Noun.
func (Grower) Name() string { return "data-disk-limit" }

// Place implements reconcile.Noun.
func (Grower) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (g Grower) IDs() (ids []string, err error) {
	all, _, err := store.Clusters.List(g.Store, store.Query{})
	for _, cl := range all {
		if mayGrow(cl) {
			ids = append(ids, cl.ID)
		}
	}
	return ids, err
}

// Watch implements reconcile.Noun.
func (Grower) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if e.New != nil && mayGrow(e.New) {
			w.Wake(e.ID)
		}
	})
}

func mayGrow(cl *model.Cluster) bool {
	return cl.DataDiskLimitGB > cl.DataDiskGB && cl.State != model.ClusterPendingDelete
}

// Reconcile implements reconcile.Noun. A refusal, such as for the quota, becomes a failed task in the cluster's history.
func (g Grower) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	cl, err := store.Clusters.Get(g.Store, id)
	if err != nil || !mayGrow(cl) {
		return 0, store.IgnoreNotFound(err)
	}
	size, err := g.nextSize(cl)
	if err != nil || size == 0 {
		return lookEvery, err
	}
	_, err = g.Start(ctx, w, id, model.ClusterUpdateSpec{DataDiskGB: size})
	if err == nil || !slices.Contains([]model.Code{model.CodeQuotaError, model.CodeNotEnoughDatastore}, model.AsError(err).Code) {
		return lookEvery, err
	}
	refused := g.NewTask(model.OpGrowDataDisks, model.Entity{ID: id, Kind: "cluster"}, stepGrow)
	tasks.End(refused, model.AsError(err), g.Now())
	return lookEvery, w.Update(ctx, func(tx *store.Tx) error {
		if err := tasks.SetProject(tx, refused, cl.ProjectID); err != nil {
			return err
		}
		return store.Tasks.Put(tx, refused)
	})
}

// nextSize returns the size to which a cluster's disks should grow now, or 0. They grow by a quarter.
func (g Grower) nextSize(cl *model.Cluster) (int, error) {
	if model.ConditionOf(cl.Conditions, diskspace.ConditionType).Status != "False" {
		return 0, nil
	}
	operator, v, err := sidetask.OperatorOf(g.Clusters, cl)
	if err != nil || !operator.ShortOfSpace(v) {
		return 0, err
	}
	earlier, _, err := store.Tasks.List(g.Store, store.Query{Index: "entityId", Value: cl.ID})
	if err != nil || slices.ContainsFunc(earlier, g.isRecentGrowth) {
		return 0, err
	}
	k, err := g.Clusters.KindOf(cl)
	if err != nil {
		return 0, err
	}
	size := admission.DiskSize(kind.Describe(k), cl)
	if size >= cl.DataDiskLimitGB {
		return 0, nil
	}
	return min(size+(size+3)/4, cl.DataDiskLimitGB), nil
}

func (g Grower) isRecentGrowth(t *model.Task) bool {
	if len(t.Steps) == 0 || t.Steps[0].Operation != stepGrow {
		return false
	}
	switch step := t.Steps[0]; step.State {
	case model.TaskCompleted:
		return g.Now()-step.EndTime < pauseAfterGrowth.Milliseconds()
	case model.TaskError:
		return g.Now()-step.EndTime < pauseAfterFailure.Milliseconds()
	default:
		return !t.State.Finished()
	}
}
