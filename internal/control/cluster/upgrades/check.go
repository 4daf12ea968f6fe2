package upgrades

import (
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	stepCheck = "CHECK_UPGRADE"
	// checkInterval is the time between two looks at a running check, and checkLimit how long it may take.
	checkInterval, checkLimit = 200 * time.Millisecond, 3 * time.Minute
)

// CheckUpgrade starts a check of a cluster. It refuses at once what a change of version would refuse.
func (s *Service) CheckUpgrade(ctx context.Context, clusterID string, spec model.ClusterUpgradeCheckSpec) (*model.Task, error) {
	return s.startCheck(ctx, clusterID, model.RunningUpgradeCheck{Spec: spec}, nil)
}

// startCheck also calls started, unless it is nil, in the transaction that stores the check.
func (s *Service) startCheck(ctx context.Context, clusterID string, check model.RunningUpgradeCheck, started func(*store.Tx, *model.Task) error) (*model.Task, error) {
	if err := s.rehearse(ctx, clusterID, check.Spec.ClusterChangeVersionOperation); err != nil {
		return nil, err
	}
	img, err := store.Lookup(s.Store, store.Images, check.Spec.NewImageID, model.CodeImageNotFound)
	if err != nil {
		return nil, err
	}
	task := s.newCheckTask(clusterID, img)
	check.TaskID, check.Version = task.ID, img.Node.Version
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := tasks.AdmitChange(tx, cl, model.OpCheckUpgrade); err != nil {
			return err
		}
		cl.UpgradeCheck = &check
		if err := tasks.PutWithCluster(tx, task, cl); err != nil || started == nil {
			return err
		}
		return started(tx, task)
	})
}

func (s *Service) newCheckTask(clusterID string, img *model.Image) *model.Task {
	task := s.NewTask(model.OpCheckUpgrade, model.Entity{ID: clusterID, Kind: "cluster"}, stepCheck)
	task.Steps[0].Options = map[string]string{model.OptionChange: "to image " + img.Name}
	return task
}

// Checker ends checks, and starts their upgrades. It implements reconcile.Noun for the ids of clusters.
type Checker struct{ *clusters.Core }

// Name implements reconcile.Noun.
func (Checker) Name() string { return "upgrade-check" }

// Place implements reconcile.Noun.
func (Checker) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun. It looks at tasks, because the cluster of one may be gone.
func (c Checker) IDs() (ids []string, err error) {
	for _, state := range []model.TaskState{model.TaskQueued, model.TaskStarted} {
		open, _, err := store.Tasks.List(c.Store, store.Query{Index: "state", Value: string(state)})
		if err != nil {
			return nil, err
		}
		for _, t := range open {
			if t.Operation == model.OpCheckUpgrade {
				ids = append(ids, t.Entity.ID)
			}
		}
	}
	return ids, nil
}

// Watch implements reconcile.Noun.
func (Checker) Watch(w *reconcile.Waker) {
	isChecked := func(cl *model.Cluster) bool { return cl != nil && cl.UpgradeCheck != nil }
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if isChecked(e.New) || isChecked(e.Old) {
			w.Wake(e.ID)
		}
	})
}

// Reconcile implements reconcile.Noun.
func (c Checker) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	cl, err := store.Clusters.Get(c.Store, id)
	if errors.Is(err, store.ErrNotFound) {
		return 0, w.Update(ctx, func(tx *store.Tx) error {
			return c.EndOpen(tx, id, model.OpCheckUpgrade, model.Errorf(model.CodeConcurrentTask, "the cluster was deleted"))
		})
	}
	if err != nil || cl.UpgradeCheck == nil {
		return 0, err
	}
	p, err := c.progress(cl)
	if err != nil {
		return 0, err
	}
	if p.State == model.TaskCompleted && cl.UpgradeCheck.Spec.Start {
		err := c.upgrade(ctx, w, cl, p)
		if p = sidetask.Failed(refusalOf(err)); p.Error == nil {
			return 0, err
		}
	}
	return checkInterval, w.Update(ctx, func(tx *store.Tx) error { return c.record(tx, cl, p, "") })
}

func (c Checker) progress(cl *model.Cluster) (p kind.Progress, err error) {
	if cl.TaskID != "" {
		return sidetask.Failed(interrupted(cl)), nil
	}
	k, err := c.KindOf(cl)
	checker, looks := k.(kind.UpgradeChecker)
	if err != nil || !looks { // an upgrade is the way out of a kind that does not load
		return kind.Progress{State: model.TaskCompleted, Message: "the cluster's type accepts the image"}, nil
	}
	v, err := c.View(cl)
	if err != nil {
		return p, err
	}
	t, err := store.Tasks.Get(c.Store, cl.UpgradeCheck.TaskID)
	if err != nil {
		return p, err
	}
	if p = checker.UpgradeCheckProgress(v); !p.State.Finished() && c.Now()-t.QueuedTime > checkLimit.Milliseconds() {
		p = sidetask.Failed(model.Errorf(model.CodeNodeNotReporting, "no node of cluster %s has answered the check in %.0f minutes", cl.Name, checkLimit.Minutes()).
			WithAction("see what is wrong with 'pleiad cluster check %s', or upgrade it with --skip-checks", cl.Name))
	}
	return p, nil
}

func interrupted(cl *model.Cluster) *model.Error {
	return model.Errorf(model.CodeConcurrentTask, "another task of cluster %s has interrupted the check", cl.Name).
		WithAction("try again when that task has ended")
}

// upgrade starts the upgrade of a check that has passed, and ends the check.
func (c Checker) upgrade(ctx context.Context, w tasks.Writer, cl *model.Cluster, passed kind.Progress) error {
	check := cl.UpgradeCheck
	together := within{w, func(tx *store.Tx, change func(*store.Tx) error) error {
		if err := mayStart(tx, cl); err != nil {
			return err
		}
		t, err := store.Tasks.Get(tx, check.TaskID)
		if err != nil {
			return err
		}
		tx.OnBehalfOf(t.RequestedBy)
		if err := change(tx); err != nil {
			return err
		}
		upgrading, err := store.Clusters.Get(tx, cl.ID)
		if err != nil {
			return err
		}
		return c.record(tx, cl, passed, upgrading.TaskID)
	}}
	_, err := (&clusters.Service{Core: c.Core, Writer: together}).ChangeClusterVersion(ctx, cl.ID, check.Spec.ClusterChangeVersionOperation)
	return err
}

// mayStart refuses the upgrade of a checked cluster if something else has happened meanwhile. A change
// of version would supersede another one.
func mayStart(tx *store.Tx, checked *model.Cluster) error {
	cl, err := store.Lookup(tx, store.Clusters, checked.ID, model.CodeClusterNotFound)
	if err != nil {
		return err
	}
	if !hasSameCheck(cl, checked) || cl.TaskID != "" {
		return interrupted(cl)
	}
	if id := cl.UpgradeCheck.RolloutID; id != "" {
		if _, err = Rollouts.Get(tx, id); errors.Is(err, store.ErrNotFound) {
			return model.Errorf(model.CodeTaskCanceled, "the rollout has stopped").WithAction("see why with 'pleiad task show %s'", id)
		}
	}
	return err
}

func hasSameCheck(cl, checked *model.Cluster) bool {
	return cl.UpgradeCheck != nil && cl.UpgradeCheck.TaskID == checked.UpgradeCheck.TaskID
}

// record stores the progress of a cluster's check. upgradeID is the task that it has started, if any.
func (c Checker) record(tx *store.Tx, checked *model.Cluster, p kind.Progress, upgradeID string) error {
	cl, err := store.Clusters.Get(tx, checked.ID)
	if err != nil || !hasSameCheck(cl, checked) {
		return store.IgnoreNotFound(err)
	}
	t, err := store.Tasks.Get(tx, cl.UpgradeCheck.TaskID)
	if err != nil || !tasks.SetStep(t, stepCheck, p.State, p.Message, p.Error, c.Now()) {
		return err
	}
	if !p.State.Finished() {
		return store.Tasks.Put(tx, t)
	}
	if upgradeID != "" {
		t.Steps[0].Options[model.OptionUpgradeTask] = upgradeID
	}
	tasks.Finish(t, c.Now())
	cl.UpgradeCheck = nil
	return tasks.PutWithCluster(tx, t, cl)
}
