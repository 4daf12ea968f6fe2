package changelogs

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A restore or a recovery changes the history of a cluster's data. One log must never hold two histories, so each such change
//
//  1. closes the log,
//  2. notes on the backups that their history is no longer the cluster's, and
//  3. ends with a backup, which opens the next log.

// NeedsFirstBackup reports whether a cluster has not tried a backup since its history changed.
func NeedsFirstBackup(cl *model.Cluster) bool {
	return model.ConditionOf(cl.Conditions, model.ConditionBackedUp).AwaitsFirstBackup()
}

// Close ends a cluster's open log at its last mark, and returns it. It returns nil if there is none.
func Close(tx *store.Tx, clusterID string) (*Log, error) {
	l, err := Open(tx, clusterID)
	if err != nil || l == nil {
		return nil, err
	}

	l.Closed = true
	return l, Logs.Put(tx, l)
}

// EndHistory takes the first two steps for a cluster's restore or recovery. It is safe to repeat.
func EndHistory(tx *store.Tx, cl *model.Cluster) error {
	l, err := Close(tx, cl.ID)
	if err != nil {
		return err
	}

	if cl.Recovery != nil && l != nil {
		cl.Recovery.LogID = l.ID
	}
	return supersede(tx, cl)
}

// EndRestore forgets a cluster's restore or recovery, which has succeeded.
func EndRestore(tx *store.Tx, cl *model.Cluster) error {
	if cl.Restore != nil && !cl.Restore.Copy {
		if err := EndHistory(tx, cl); err != nil {
			return err
		}
		cl.Conversion = nil // the data has the cluster's version again
	}

	cl.Restore, cl.Recovery = nil, nil
	return nil
}

func supersede(tx *store.Tx, cl *model.Cluster) error {
	var change model.HistoryChange
	if r := cl.Restore; r != nil {
		change = model.HistoryChange{Time: r.StartedTime, BackupID: r.BackupID, Target: r.Target.String()}
	} else {
		change.Time = cl.Recovery.StartedTime
	}

	all, _, err := store.ClusterBackups.List(tx, store.Query{Index: "clusterId", Value: cl.ID})
	if err != nil {
		return err
	}

	for _, b := range all {
		// A recovery does not bring back what a restore has discarded.
		if b.SupersededBy == change || b.SupersededBy.Time != 0 && change.BackupID == "" {
			continue
		}

		b.SupersededBy = change
		if err := store.ClusterBackups.Put(tx, b); err != nil {
			return err
		}
	}
	return nil
}

// noteUndo tells the task of a restore which time has the data that it replaces.
func noteUndo(tx *store.Tx, cl *model.Cluster, l *Log) error {
	all, _, err := store.ClusterBackups.List(tx, store.Query{Index: "clusterId", Value: cl.ID})
	if err != nil {
		return err
	}

	own := spanOf(l, all).backups
	isNewer := func(b *model.ClusterBackup) bool { return b.ReceivedTime > l.Until }
	if len(own) == 0 || slices.ContainsFunc(own, isNewer) || l.Until < cl.Restore.StartedTime {
		return nil // the last backup has more, or the node could not save its last changes
	}

	task, err := store.Tasks.Get(tx, cl.TaskID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}

	task.Steps[0].Options = map[string]string{model.OptionUndoTime: timeText(l.Until)}
	return store.Tasks.Put(tx, task)
}

// Conclude ends the task of a cluster that is ready, unless it must wait for a first backup. The caller stores both.
func Conclude(tx *store.Tx, cl *model.Cluster, task *model.Task, now int64) error {
	if !tasks.HasOpenStep(task, model.StepFirstBackup) {
		tasks.End(task, nil, now)
		return nil
	}

	last := model.ConditionOf(cl.Conditions, model.ConditionBackedUp)
	if cl.Recovery != nil && last.Status == "False" { // the survivor has tried while it was alone
		last.Status, last.Reason = "Unknown", model.ReasonRecovered
		cl.Conditions = model.SetCondition(cl.Conditions, last)
	}
	if err := EndRestore(tx, cl); err != nil {
		return err
	}

	for _, s := range task.Steps[:len(task.Steps)-1] {
		tasks.SetStep(task, s.Operation, model.TaskCompleted, s.Progress, nil, now)
	}
	if NeedsFirstBackup(cl) && !cl.BackupSchedule.Disabled {
		tasks.SetStep(task, model.StepFirstBackup, model.TaskStarted, "the cluster already serves", nil, now)
		return nil
	}

	outcome := last.Message
	if last.Status != "True" {
		step := &task.Steps[len(task.Steps)-1]
		outcome, step.Warnings = "skipped", []model.Error{noFirstBackup(cl, last)}
	}
	tasks.SetStep(task, model.StepFirstBackup, model.TaskCompleted, outcome, nil, now)
	tasks.End(task, nil, now)
	return nil
}

func noFirstBackup(cl *model.Cluster, last model.Condition) model.Error {
	cause := cmp.Or(last.Message, "it has no backup")
	return *model.Errorf(model.CodeNoFirstBackup, "the changes to cluster %s are not saved yet: %s", cl.Name, cause).
		WithAction("remove the cause, and run 'pleiad cluster backup create %s'", cl.Name)
}
