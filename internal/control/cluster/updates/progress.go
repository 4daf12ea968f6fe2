package updates

import (
	"context"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Follows reports whether a task of a cluster is an update, or undoes one.
func Follows(t *model.Task) bool {
	return t.Operation == model.OpUpdateCluster || tasks.HasOpenStep(t, stepRollBack)
}

// Status is the state of a cluster's nodes at one decision.
type Status struct {
	kind.Decision
	// Activity says what the replacement of a node waits for.
	Activity string
}

// Advance records the progress of a task that Follows accepts. It starts the rollback of an update that
// has failed, and ends the task once the nodes are ready. It returns a failure that no rollback mends.
// The caller stores the cluster and the task.
func (u Updater) Advance(tx *store.Tx, cl *model.Cluster, t *model.Task, s Status) (*model.Error, error) {
	k, err := u.Clusters.KindOf(cl)
	if err != nil {
		return nil, err
	}
	now, step := u.Now(), t.Steps[len(t.Steps)-1].Operation
	// A rollback would need the same drains.
	drainFailed := slices.ContainsFunc(k.Removal(cl), func(op string) bool { return s.Progress[op].Error != nil })
	growing := t.Steps[0].Operation == stepGrow && !t.Steps[0].State.Finished()
	switch {
	case s.Failed != nil && (step == stepRollBack || drainFailed):
		if step == stepRollBack {
			advise(t, "the rollback has failed too: "+s.Failed.Error())
		}
		tasks.Fail(t, step, s.Failed, now)
		return s.Failed, nil
	case s.Failed != nil:
		tasks.SetStep(t, step, model.TaskError, "", s.Failed, now)
		advise(t, "wait while Pleiad returns the cluster to its previous settings and flavors")
		t.Steps = append(t.Steps, model.Step{Sequence: len(t.Steps), Operation: stepRollBack, State: model.TaskQueued, QueuedTime: now})
		return nil, u.rollBack(tx, cl)
	case s.Ready && !growing:
		advise(t, "the cluster has its previous settings and flavors again; choose other values, or remove the cause and repeat the update")
		tasks.SetStep(t, step, model.TaskCompleted, "", nil, now)
		tasks.Finish(t, now)
		return nil, nil
	}
	message, err := u.describe(cl, k, s)
	tasks.SetStep(t, step, model.TaskStarted, message, nil, now)
	return nil, err
}

// advise sets the next action in the error that has started a rollback, if there is one.
func advise(t *model.Task, action string) {
	for _, s := range t.Steps {
		if s.Operation == kind.StepUpdateNodes && len(s.Errors) > 0 {
			s.Errors[0].Action = action
		}
	}
}

func (u Updater) describe(cl *model.Cluster, k kind.Kind, s Status) (string, error) {
	if p, ok := s.Progress[kind.StepUpdateNodes]; ok {
		return p.Message + s.Activity, nil
	}
	nodes, err := nodesOf(u.Store, cl)
	wanted := k.Nodes(cl)
	done := 0
	for _, v := range nodes {
		if group := cl.Group(v.Pool); group != nil && group.Has(v.Number) && group.Flavor == v.Flavor && !slices.Contains(s.Untried, v.ID) {
			done++
		}
	}
	return fmt.Sprintf("%d of %d nodes are up to date%s", done, len(wanted), s.Activity), err
}

// rollBack gives a cluster its previous values again. A group whose previous flavor has been deleted
// keeps the new one.
func (u Updater) rollBack(tx *store.Tx, cl *model.Cluster) error {
	cl.Settings, cl.Update.RollingBack = cl.Update.Settings, true
	restorePools(cl)
	for name, flavor := range cl.Update.Flavors {
		_, err := tenancy.FlavorNamed(tx, model.FlavorVM, flavor, "flavor")
		switch {
		case err == nil:
			cl.Group(name).Flavor = flavor
		case model.AsError(err).Code != model.CodeFlavorNotFound:
			return err
		}
	}
	return u.reprice(tx, cl)
}

// Undo starts the task that rolls back a running update. The writer must come from Canceling.
func (u Updater) Undo(ctx context.Context, w tasks.Writer, canceled *model.Task) (*model.Task, error) {
	task := u.NewTask(model.OpCancel, canceled.Entity, stepRollBack)
	return task, w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, canceled.Entity.ID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := u.rollBack(tx, cl); err != nil {
			return err
		}
		cl.TaskID = task.ID
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// IsAbandoned reports whether a restore or a recovery has ended the task of an update that is not rolled back yet.
func (u Updater) IsAbandoned(cl *model.Cluster) bool { return isAbandoned(u.Store, cl) }

func isAbandoned(r store.Reader, cl *model.Cluster) bool {
	if cl.Update == nil || cl.Update.RollingBack {
		return false
	}

	t, err := store.Tasks.Get(r, cl.TaskID)
	return err == nil && (t.Operation == model.OpRestore || t.Operation == model.OpRecover)
}

// Abandon starts the rollback of such an update. The cluster's new task waits for it.
func (u Updater) Abandon(ctx context.Context, w tasks.Writer, id string) error {
	return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, id)
		if err != nil || !isAbandoned(tx, cl) {
			return store.IgnoreNotFound(err)
		}

		if err := u.rollBack(tx, cl); err != nil {
			return err
		}
		return store.Clusters.Put(tx, cl)
	})
}
