package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// A deletion or a restore is recorded at once, so the kind can no longer plan for the cluster as it was. The same transaction
// therefore adds the last backup's steps to the plan that its node has. No plan changes again until the backup has ended.

const (
	// lastLimit is how long a deletion or a restore waits for its last backup.
	lastLimit = 15 * time.Minute
	// lastSilence is how long it waits for a node that does not report.
	lastSilence = time.Minute
)

// last is a last backup that has not begun.
type last struct {
	*Core
	draft draft
	kind  kind.Restorer
	view  kind.View
}

// PlanLast implements clusters.Backups.
func (c *Core) PlanLast(ctx context.Context, clusterID, precedes string, skip bool) (clusters.LastBackup, error) {
	cl, err := store.Lookup(c.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	switch {
	case skip:
		return withoutLast, nil
	case err != nil:
		return nil, err
	case cl.AwaitsLastBackup(): // that of the restore which the new task ends
		return c.keepWaiting, nil
	case !inService(cl):
		return withoutLast, nil
	}

	l, err := c.planLast(ctx, cl, precedes)
	switch {
	case err == nil:
		return l.begin, nil
	case errors.Is(err, model.ErrorOf(model.CodeUnsupported)):
		return withoutLast, nil
	}

	return func(tx *store.Tx, cl *model.Cluster, task *model.Task) error {
		task.Steps[0].Warnings = append(task.Steps[0].Warnings, noLastBackup(cl, c.Explain(err)))
		return withoutLast(tx, cl, task)
	}, nil
}

func (c *Core) planLast(ctx context.Context, cl *model.Cluster, precedes string) (l last, err error) {
	l.Core = c
	if l.kind, l.view, err = c.view(cl); err != nil {
		return l, err
	}
	if l.draft, err = c.planIn(l.kind, l.view); err != nil {
		return l, err
	}

	b := l.draft.backup
	b.Name = fmt.Sprintf("%.30s-before-%s-%s", cl.Name, precedes, c.stamp())
	b.Scheduled, b.Precedes = true, precedes

	upgraded, err := c.Upgraded(ctx)
	if err == nil && !upgraded {
		err = model.Errorf(model.CodeStateError, "a server of an earlier release is still running, and would not wait for it")
	}
	return l, err
}

// begin waits for the backup that a user has started, or else starts one.
func (l last) begin(tx *store.Tx, cl *model.Cluster, task *model.Task) error {
	if isRequested := cl.Backup != nil && cl.Backup.HoldsUntil != 0; !isRequested {
		err := l.beginIn(tx, cl, l.draft)
		if cause, forUsers := errors.AsType[*model.Error](err); forUsers {
			task.Steps[0].Warnings = append(task.Steps[0].Warnings, noLastBackup(cl, cause))
			return nil
		} else if err != nil {
			return err
		}
	}

	cl.Backup.Last = true
	cl.Backup.HoldsUntil = max(cl.Backup.HoldsUntil, l.Now()+lastLimit.Milliseconds())
	for _, id := range cl.Backup.NodeIDs() {
		if err := l.instruct(tx, cl.Backup, id); err != nil {
			return err
		}
	}
	return l.keepWaiting(tx, cl, task)
}

// instruct puts a backup's steps at the end of a node's plan.
func (l last) instruct(tx *store.Tx, running *model.RunningBackup, nodeID string) error {
	own := *running
	own.NodeID, own.PartNodeIDs = nodeID, nil

	v := l.view
	v.Cluster = v.Cluster.Clone()
	v.Cluster.Backup = &own
	steps := l.kind.BackupSteps(v)

	p, err := nodes.Plans.Get(tx, nodeID)
	if err != nil || len(steps) == 0 {
		return store.IgnoreNotFound(err) // see lastFailure
	}

	running.Steps = nil
	for _, s := range steps {
		p.Steps = slices.DeleteFunc(p.Steps, func(old plan.Step) bool { return old.ID == s.ID })
		p.Steps, running.Steps = append(p.Steps, s), append(running.Steps, s.ID)
	}
	return nodes.PutPlan(tx, l.Store, p, l.Now())
}

func (c *Core) keepWaiting(tx *store.Tx, cl *model.Cluster, task *model.Task) error {
	if !cl.AwaitsLastBackup() {
		return nil
	}
	b, err := store.ClusterBackups.Get(tx, cl.Backup.BackupID)
	if err != nil {
		return err
	}

	tasks.AddNextStep(task, model.StepLastBackup)
	tasks.SetStep(task, model.StepLastBackup, model.TaskStarted, b.Name, nil, c.Now())
	return nil
}

func withoutLast(_ *store.Tx, cl *model.Cluster, _ *model.Task) error {
	if cl.Backup != nil {
		cl.Backup.Last = false
	}
	return nil
}

func noLastBackup(cl *model.Cluster, cause *model.Error) model.Error {
	return *model.Errorf(model.CodeNoLastBackup, "cluster %s gets no last backup: %s", cl.Name, cause.Message).
		WithAction("see its earlier backups with 'pleiad cluster backup list'")
}

// concludeLast records a backup's end in the cluster's task, if that waits for it. cause is nil if the backup has succeeded.
func (c *Core) concludeLast(tx *store.Tx, cl *model.Cluster, b *model.ClusterBackup, cause *model.Error) error {
	if !cl.AwaitsLastBackup() {
		return nil
	}
	t, err := store.Tasks.Get(tx, cl.TaskID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	i := slices.IndexFunc(t.Steps, func(s model.Step) bool { return s.Operation == model.StepLastBackup })
	if i < 0 {
		return nil
	}

	outcome := b.Name
	if cause == nil {
		t.Steps[i].Options = map[string]string{model.OptionBackup: b.Name}
	} else {
		outcome, t.Steps[i].Warnings = "skipped", append(t.Steps[i].Warnings, noLastBackup(cl, cause))
	}

	tasks.SetStep(t, model.StepLastBackup, model.TaskCompleted, outcome, nil, c.Now())
	return store.Tasks.Put(tx, t)
}

// lastFailure returns why a cluster must stop waiting for its last backup, or nil. It needs no kind, so that nothing can keep
// a deletion waiting.
func (c *Core) lastFailure(running *model.RunningBackup) *model.Error {
	switch {
	case c.Now() >= running.HoldsUntil:
		return model.Errorf(model.CodeNodeNotReporting, "it did not end in time")
	case running.SavesVolumes: // that work notices its own failures
		return nil
	}

	for _, id := range running.NodeIDs() {
		if cause := nodeFailure(c, running, id); cause != nil && !hasSentPart(c.Store, running.BackupID, id) {
			return cause
		}
	}
	return nil
}

// nodeFailure is lastFailure for one of the backup's nodes.
func nodeFailure(c *Core, running *model.RunningBackup, id string) *model.Error {
	vm, err := store.VMs.Get(c.Store, id)
	switch {
	case err != nil || vm.Deleting:
		return model.Errorf(model.CodeNodeNotReporting, "the node that was taking it is gone")
	case c.Clusters.Tracker.Silent(vm.ID, c.Now()) >= lastSilence.Milliseconds():
		return model.Errorf(model.CodeNodeNotReporting, "node %s does not report", vm.Name)
	}

	p, err := nodes.Plans.Get(c.Store, vm.ID)
	if err != nil || len(running.Steps) == 0 {
		return model.Errorf(model.CodeStateError, "node %s cannot take it", vm.Name)
	}
	steps := slices.DeleteFunc(slices.Clone(p.Steps), func(s plan.Step) bool { return !slices.Contains(running.Steps, s.ID) })

	report, _ := nodes.Reports.Get(c.Store, vm.ID) // it may have none
	if report.AllDone(plan.Plan{Steps: steps}) {
		return model.Errorf(model.CodeNodeStepFailed, "node %s has uploaded nothing", vm.Name)
	}
	return kind.BackupFailure(kind.Node{VM: vm, Report: report}, steps)
}
