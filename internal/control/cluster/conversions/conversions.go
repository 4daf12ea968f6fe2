// Package conversions takes a major upgrade through its stages, once package clusters has replaced the nodes.
//
// The new nodes first run the data as it is, and Cluster.Version stays that of the data. The cluster's kind then rehearses the
// conversion on a copy, package backups takes a backup, and the kind converts the data.
//
// Until then, a conversion ends with its task. Once it has begun, it outlives any task: only its own result, or a restore,
// tells which version the data has.
package conversions

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Steps returns the steps that a task needs for the rest of a cluster's conversion, if it has one.
func Steps(k kind.Kind, cl *model.Cluster) (steps []string) {
	if cl.Conversion == nil {
		return nil
	}

	if !cl.Conversion.HasBegun() {
		steps = []string{model.StepRehearse, model.StepLastBackup}
	}
	steps = append(steps, model.StepConvert)
	if kind.Describe(k).Has(model.FeatureChangeLog) && !cl.BackupSchedule.Disabled {
		steps = append(steps, model.StepFirstBackup)
	}
	return steps
}

// CheckNotBegun refuses an operation that needs to know the version of a cluster's data.
func CheckNotBegun(cl *model.Cluster, operation string) error {
	if !cl.Conversion.HasBegun() {
		return nil
	}
	return tasks.ClusterStateError(cl, operation, "cluster %s has begun to convert its data", cl.Name).WithAction("%s", tasks.UntilReady(cl))
}

// Outcome is what a conversion means for the task of its cluster.
type Outcome struct {
	// Holds is set while the cluster must not count as ready.
	Holds bool
	// Failed ends the task that has asked for the conversion. The cluster works as before.
	Failed *model.Error
}

// Advance takes the next stage of a cluster's conversion if a decision allows that. task is the cluster's, or nil. The caller stores both.
func Advance(tx *store.Tx, cl *model.Cluster, task *model.Task, d kind.Decision, now int64) (Outcome, error) {
	c := conversion{tx: tx, cl: cl, task: cmp.Or(task, &model.Task{}), decision: d, now: now}
	isWanted := tasks.HasOpenStep(c.task, model.StepConvert)

	switch running := cl.ActiveConversion(); {
	case running == nil:
		return Outcome{}, nil
	case isWanted || running.HasBegun():
	case task == nil && !d.Ready: // the task has failed, and can be resumed
		cl.Conversion = &model.RunningConversion{Stage: model.ConversionWaiting}
		return Outcome{}, nil
	default:
		cl.Conversion = nil
		return Outcome{}, nil
	}

	failed, err := c.advance()
	if failed != nil {
		cl.Conversion = nil
	}
	if !isWanted {
		failed = nil
	}
	return Outcome{Holds: cl.Conversion != nil, Failed: failed}, err
}

// conversion is one look at a conversion, in a transaction.
type conversion struct {
	tx       *store.Tx
	cl       *model.Cluster
	task     *model.Task
	decision kind.Decision
	now      int64
}

func (c conversion) advance() (failed *model.Error, err error) {
	progress, isReady := c.decision.Conversion, c.decision.Ready

	switch c.cl.Conversion.Stage {
	case model.ConversionWaiting:
		if isReady {
			c.enter(model.ConversionRehearsing, model.StepRehearse)
		}
	case model.ConversionRehearsing:
		if c.show(model.StepRehearse, progress) {
			c.enter(model.ConversionBackingUp, model.StepLastBackup)
			c.askForBackup("the upgrade is waiting for a backup")
		}
	case model.ConversionBackingUp:
		return c.awaitBackup()
	case model.ConversionConverting:
		err = c.awaitConversion()
	case model.ConversionCopying:
		if isReady {
			c.cl.Conversion = nil
		}
	}
	return progress.Error, err
}

// enter begins a stage, and completes the task's steps before that of the stage.
func (c conversion) enter(stage model.ConversionStage, step string) {
	c.cl.Conversion = &model.RunningConversion{Stage: stage, Since: c.now}

	at := slices.IndexFunc(c.task.Steps, func(s model.Step) bool { return s.Operation == step })
	for _, s := range c.task.Steps[:max(at, 0)] {
		tasks.SetStep(c.task, s.Operation, model.TaskCompleted, s.Progress, nil, c.now)
	}
	tasks.SetStep(c.task, step, model.TaskStarted, "", nil, c.now)
}

// show copies the progress of a node into a step, and reports whether the node has succeeded.
func (c conversion) show(step string, p kind.Progress) bool {
	tasks.SetStep(c.task, step, model.TaskStarted, p.Message, nil, c.now)
	return p.State == model.TaskCompleted
}

// askForBackup makes package backups take one at once.
func (c conversion) askForBackup(why string) {
	c.cl.Conditions = model.SetCondition(c.cl.Conditions, model.Condition{
		Type: model.ConditionBackedUp, Status: "Unknown", Reason: model.ReasonUpgrading, Message: why, Time: c.now,
	})
}

func (c conversion) awaitBackup() (*model.Error, error) {
	last := model.ConditionOf(c.cl.Conditions, model.ConditionBackedUp)
	switch {
	case last.AwaitsFirstBackup() || c.cl.Backup != nil || !c.decision.Ready:
		return nil, nil
	case last.Status != "True":
		return model.Errorf(model.CodeNotConverted, "cluster %s stays at version %s, because its backup has failed: %s", c.cl.Name, c.cl.Version, last.Message).
			WithAction("remove the cause, and run 'pleiad cluster upgrade %s --image-id %s'", c.cl.Name, c.cl.ImageID), nil
	}

	all, _, err := store.ClusterBackups.List(c.tx, store.Query{Index: "clusterId", Value: c.cl.ID})
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		c.askForBackup("the upgrade is waiting for a backup, because the last one was deleted")
		return nil, nil
	}

	newest := slices.MaxFunc(all, func(a, b *model.ClusterBackup) int { return cmp.Compare(a.ID, b.ID) })
	tasks.SetStep(c.task, model.StepLastBackup, model.TaskCompleted, newest.Name, nil, c.now)
	c.enter(model.ConversionConverting, model.StepConvert)
	if !newest.Scheduled { // it stays anyway
		return nil, nil
	}

	newest.Precedes = model.PrecedesUpgrade
	return nil, store.ClusterBackups.Put(c.tx, newest)
}

// awaitConversion ends the change log with either result, because a node that goes back may already have closed it.
func (c conversion) awaitConversion() error {
	progress := c.decision.Conversion
	if c.show(model.StepConvert, progress) {
		image, err := store.Images.Get(c.tx, c.cl.ImageID)
		if err != nil {
			return err
		}

		c.cl.Version = image.Node.Version
		c.enter(model.ConversionCopying, model.StepConvert)
		tasks.SetStep(c.task, model.StepConvert, model.TaskStarted, "version "+c.cl.Version+" serves, and the other nodes copy its data", nil, c.now)
	}
	if !progress.State.Finished() {
		return nil
	}

	if !c.cl.BackupSchedule.Disabled {
		c.askForBackup("no backup has been taken since the cluster was stopped for its upgrade")
	}
	_, err := changelogs.Close(c.tx, c.cl.ID)
	return err
}
