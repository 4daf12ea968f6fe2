package upgrades

import (
	"context"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/input/window"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/operation"
	"github.com/pleiad/pleiad/internal/store"
)

// windowInterval is how often a cluster that waits for its window looks at the clock.
const windowInterval = time.Minute

// Follower upgrades each cluster that has an upgrade window to the image of its type. It implements
// reconcile.Noun for the ids of those clusters.
type Follower struct{ *clusters.Core }

// Name implements reconcile.Noun.
func (Follower) Name() string { return "upgrade-window" }

// Place implements reconcile.Noun.
func (Follower) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (f Follower) IDs() (ids []string, err error) {
	all, _, err := store.Clusters.List(f.Store, store.Query{})
	for _, cl := range all {
		if cl.UpgradeWindow != "" {
			ids = append(ids, cl.ID)
		}
	}
	return ids, err
}

// Watch implements reconcile.Noun.
func (f Follower) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if e.New != nil && e.New.UpgradeWindow != "" {
			w.Wake(e.ID)
		}
	})
	reconcile.Follow(w, store.Deployments, func(store.Event[model.Deployment]) {
		ids, err := f.IDs()
		if err != nil {
			f.Log.Error("cannot list the clusters that have an upgrade window", "error", err)
		}
		for _, id := range ids {
			w.Wake(id)
		}
	})
}

// Reconcile implements reconcile.Noun.
func (f Follower) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	cl, err := store.Clusters.Get(f.Store, id)
	if err != nil || cl.UpgradeWindow == "" {
		return 0, store.IgnoreNotFound(err)
	}
	img, err := f.newerImage(cl)
	if err != nil || img == nil {
		return 0, err
	}
	if due, err := f.isDue(cl, img); err != nil || !due {
		return windowInterval, err
	}

	s := &Service{f.Core, w}
	if err = refuseConversion(f.Core, cl, img); err == nil {
		_, err = s.CheckUpgrade(ctx, id, checkedUpgrade(img.ID))
	}
	refusal := refusalOf(err)
	if refusal == nil {
		return windowInterval, err
	}
	// The failed task tells the cluster's users, and counts as this window's attempt.
	return windowInterval, w.Update(ctx, func(tx *store.Tx) error {
		now, err := store.Clusters.Get(tx, id)
		if err != nil || !operation.IsIdle(now) || now.ImageID != cl.ImageID {
			return store.IgnoreNotFound(err)
		}
		task := s.newCheckTask(id, img)
		tasks.End(task, refusal, f.Now())
		return tasks.PutWithCluster(tx, task, now)
	})
}

func checkedUpgrade(imageID string) model.ClusterUpgradeCheckSpec {
	return model.ClusterUpgradeCheckSpec{ClusterChangeVersionOperation: model.ClusterChangeVersionOperation{NewImageID: imageID}, Start: true}
}

// newerImage returns the image of a cluster's type if it supersedes the cluster's, and otherwise nil.
func (f Follower) newerImage(cl *model.Cluster) (*model.Image, error) {
	d, err := store.Deployments.Get(f.Store, deployment.ID)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(d.ClusterConfigurations, func(c model.ClusterConfiguration) bool { return c.Type == cl.Type })
	if i < 0 {
		return nil, nil
	}
	img, err := store.Images.Get(f.Store, d.ClusterConfigurations[i].ImageID)
	if err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	own, err := store.Images.Get(f.Store, cl.ImageID)
	if err != nil || !img.Supersedes(own) {
		return nil, store.IgnoreNotFound(err)
	}
	return img, nil
}

// isDue reports whether a cluster should try to upgrade now. It tries once in each window, and
// leaves alone an upgrade that someone has canceled halfway.
func (f Follower) isDue(cl *model.Cluster, img *model.Image) (bool, error) {
	since, open := openSince(cl, f.Clock())
	if !open || !operation.IsIdle(cl) || cl.UpgradeCanceled || img.State != model.StateReady {
		return false, nil
	}
	if paused, err := deployment.BackgroundPaused(f.Store); err != nil || paused {
		return false, err
	}
	past, _, err := store.Tasks.List(f.Store, store.Query{Index: "entityId", Value: cl.ID})
	isAttempt := func(t *model.Task) bool {
		automatic := t.Operation == model.OpCheckUpgrade && t.RequestedBy == ""
		return (automatic || t.Operation == model.OpChangeClusterVersion) && t.QueuedTime >= since.UnixMilli()
	}
	return !slices.ContainsFunc(past, isAttempt), err
}

// openSince is like Window.OpenSince for a cluster's window. One that this server cannot read stays closed.
func openSince(cl *model.Cluster, now time.Time) (time.Time, bool) {
	w, err := window.Parse(cl.UpgradeWindow)
	if err != nil {
		return time.Time{}, false
	}
	return w.OpenSince(now)
}
