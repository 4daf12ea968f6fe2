package upgrades

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/operation"
	"github.com/pleiad/pleiad/internal/store"
)

// Roller carries out rollouts. It implements reconcile.Noun for their ids.
type Roller struct{ *clusters.Core }

// Name implements reconcile.Noun.
func (Roller) Name() string { return "rollout" }

// Place implements reconcile.Noun.
func (Roller) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r Roller) IDs() ([]string, error) { return reconcile.IDs(r.Store, Rollouts, rolloutID) }

func rolloutID(r *Rollout) string { return r.ID }

// Watch implements reconcile.Noun.
func (Roller) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, Rollouts, func(e store.Event[Rollout]) { w.Wake(e.ID) })
	reconcile.Follow(w, store.Tasks, func(e store.Event[model.Task]) {
		if e.New != nil && e.New.State.Finished() {
			reconcile.WakeAll(w, Rollouts, rolloutID)
		}
	})
}

// Reconcile implements reconcile.Noun. It starts at most one cluster, which wakes it again.
func (r Roller) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	var next *model.Cluster
	var imageID string
	err := w.Update(ctx, func(tx *store.Tx) error {
		next = nil
		return r.change(tx, id, func(p *pass) (err error) {
			imageID = p.ImageID
			next, err = p.advance()
			return err
		})
	})
	switch {
	case errors.Is(err, errStopped):
		return 0, nil
	case err != nil || next == nil:
		return windowInterval, err
	}
	check := model.RunningUpgradeCheck{Spec: checkedUpgrade(imageID), RolloutID: id}
	_, err = (&Service{r.Core, onBehalfOfRollout(w, id)}).startCheck(ctx, next.ID, check, func(tx *store.Tx, t *model.Task) error {
		return r.change(tx, id, func(p *pass) error { return p.start(next.ID, t.ID) })
	})
	if refusal := refusalOf(err); refusal != nil {
		err = w.Update(ctx, func(tx *store.Tx) error {
			return r.change(tx, id, func(p *pass) error { return p.refused(next, refusal) })
		})
	}
	if errors.Is(err, errStopped) {
		return 0, nil
	}
	return windowInterval, err
}

// onBehalfOfRollout makes the tasks of the clusters name the operator who has asked for the rollout.
func onBehalfOfRollout(w tasks.Writer, id string) tasks.Writer {
	return within{w, func(tx *store.Tx, change func(*store.Tx) error) error {
		t, err := store.Tasks.Get(tx, id)
		if err != nil {
			return err
		}
		tx.OnBehalfOf(t.RequestedBy)
		return change(tx)
	}}
}

var errStopped = errors.New("the rollout has stopped")

// pass is a change of a rollout in one transaction.
type pass struct {
	*Rollout
	tasks.Base
	task    *model.Task
	failure *model.Error
	changed bool
}

// change applies a function to a rollout, and stores the result with the progress of its task.
func (r Roller) change(tx *store.Tx, id string, apply func(*pass) error) (err error) {
	p := &pass{Base: r.Base}
	if p.Rollout, err = Rollouts.Get(tx, id); errors.Is(err, store.ErrNotFound) {
		return errStopped
	} else if err != nil {
		return err
	}
	if p.task, err = store.Tasks.Get(tx, id); err != nil {
		return err
	}
	if err := apply(p); err != nil {
		return err
	}
	p.changed = tasks.SetStep(p.task, stepRollOut, model.TaskStarted, p.describe(), nil, r.Now()) || p.changed
	if p.failure == nil && len(p.Waiting)+len(p.Running) > 0 {
		if !p.changed {
			return nil
		}
		return put(tx, p.Rollout, p.task)
	}
	if p.failure != nil {
		p.failure.Message = fmt.Sprintf("the rollout has stopped after %s: %s", model.Count(p.Upgraded, "cluster"), p.failure.Message)
	}
	tasks.End(p.task, p.failure, r.Now())
	if err := Rollouts.Delete(tx, id); err != nil {
		return err
	}
	return store.Tasks.Put(tx, p.task)
}

// advance takes note of what has happened, and returns the cluster to start next, or nil. It reads
// clusters outside the transaction, because any of thousands may change at any time.
func (p *pass) advance() (*model.Cluster, error) {
	for _, clusterID := range slices.Sorted(maps.Keys(p.Running)) {
		if err := p.collect(clusterID); err != nil {
			return nil, err
		}
	}
	paused, err := deployment.BackgroundPaused(p.Store)
	if err != nil || paused || p.failure != nil || len(p.Running) >= p.Parallel {
		return nil, err
	}
	for _, id := range slices.Clone(p.Waiting) {
		cl, err := store.Clusters.Get(p.Store, id)
		switch {
		case store.IgnoreNotFound(err) != nil:
			return nil, err
		case cl == nil || cl.State == model.ClusterPendingDelete:
			p.stopWaiting(id)
		case cl.State == model.ClusterRecoverableError || cl.State == model.ClusterFatalError:
			p.stopWaiting(id)
			p.leaveOut(p.task, cl, model.Errorf(model.CodeStateError, "it is %s", cl.State).WithAction("%s", tasks.UntilReady(cl)))
		case !operation.IsIdle(cl):
		case p.needsNoUpgrade(cl):
			p.stopWaiting(id)
			p.Upgraded++
		case p.mayStartNow(cl):
			return cl, nil
		}
	}
	return nil, nil
}

// needsNoUpgrade is true if a cluster has got the image, or a newer one, in another way since the rollout began.
func (p *pass) needsNoUpgrade(cl *model.Cluster) bool {
	if cl.ImageID == p.ImageID {
		return !cl.UpgradeCanceled
	}
	own, err1 := store.Images.Get(p.Store, cl.ImageID)
	wanted, err2 := store.Images.Get(p.Store, p.ImageID)
	return err1 == nil && err2 == nil && own.Supersedes(wanted)
}

func (p *pass) mayStartNow(cl *model.Cluster) bool {
	if p.IgnoreWindows || cl.UpgradeWindow == "" {
		return true
	}
	_, open := openSince(cl, p.Clock())
	return open
}

// collect takes note of a running cluster's result, if it has one.
func (p *pass) collect(clusterID string) error {
	t, err := store.Tasks.Get(p.Store, p.Running[clusterID])
	if err == nil && t.State == model.TaskCompleted {
		t, err = store.Tasks.Get(p.Store, t.Steps[0].Options[model.OptionUpgradeTask])
	}
	if store.IgnoreNotFound(err) != nil || t != nil && !t.State.Finished() {
		return err
	}
	cl, err := store.Clusters.Get(p.Store, clusterID)
	if store.IgnoreNotFound(err) != nil {
		return err
	}
	delete(p.Running, clusterID)
	switch p.changed = true; {
	case cl == nil || cl.State == model.ClusterPendingDelete: // its owners' decision is no failure of the image
	case t != nil && t.State == model.TaskCompleted:
		p.Upgraded++
	case p.failure == nil:
		p.failure = about(cl, "has failed", causeOf(t))
	}
	return nil
}

// causeOf returns the error of a failed task. The task is nil if it has been pruned.
func causeOf(t *model.Task) *model.Error {
	if t != nil {
		for _, s := range t.Steps {
			if len(s.Errors) > 0 {
				return &s.Errors[0]
			}
		}
	}
	return model.Errorf(model.CodeStateError, "the result of its task is unknown")
}

func (p *pass) stopWaiting(clusterID string) {
	p.Waiting, p.changed = slices.DeleteFunc(p.Waiting, func(id string) bool { return id == clusterID }), true
}

func (p *pass) start(clusterID, checkID string) error {
	if p.Running == nil {
		p.Running = map[string]string{}
	}
	p.stopWaiting(clusterID)
	p.Running[clusterID] = checkID
	return nil
}

// refused stops the rollout, unless the cluster has changed since it was chosen.
func (p *pass) refused(chosen *model.Cluster, refusal *model.Error) error {
	cl, err := store.Clusters.Get(p.Store, chosen.ID)
	if err == nil && operation.IsIdle(cl) && cl.ImageID == chosen.ImageID {
		p.failure = about(cl, "has failed", refusal)
	}
	return store.IgnoreNotFound(err)
}

func (p *pass) describe() string {
	text := fmt.Sprintf("%d of %s upgraded", p.Upgraded, model.Count(p.Upgraded+len(p.Running)+len(p.Waiting), "cluster"))
	var names []string
	for _, id := range slices.Sorted(maps.Keys(p.Running)) {
		if cl, err := store.Clusters.Get(p.Store, id); err == nil {
			names = append(names, cl.Name)
		}
	}
	switch {
	case len(names) > 0:
		text += "; upgrading " + model.Clip(strings.Join(names, ", "))
	case len(p.Waiting) > 0:
		text += "; the others start when they have no task, and their upgrade window is open"
	}
	if p.LeftOut > 0 {
		text += fmt.Sprintf("; %d left out", p.LeftOut)
	}
	return text
}
