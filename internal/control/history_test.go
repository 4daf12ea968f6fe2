package control_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// during runs a function in place of each step whose id has a prefix. Nodes start no step while a test calls this.
func (w *logWorld) during(prefix string, script func(nodeID string) error) {
	usual := w.Nodes.Do
	w.Nodes.Do = func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
		if strings.HasPrefix(step.ID, prefix) {
			return script(node.NodeID)
		}
		return usual(ctx, node, step)
	}
}

// saveAndClose does what a script restore does before it replaces the data.
func (w *logWorld) saveAndClose(nodeID string) error {
	if err := w.s.ChangeLogs.MarkChanges(w.T.Context(), nodeID, wire.Mark{Time: w.now().Time, Position: "last"}); err != nil {
		return err
	}
	return w.s.ChangeLogs.CloseChanges(w.T.Context(), nodeID, wire.Mark{})
}

func (w *logWorld) point(time string) model.RestorePoint {
	w.T.Helper()
	point, err := w.s.Backups.RestorePoint(w.T.Context(), w.cluster, time)
	w.check(err)
	return point
}

func warningCodes(t *model.Task) (codes []model.Code) {
	for _, s := range t.Steps {
		for _, w := range s.Warnings {
			codes = append(codes, w.Code)
		}
	}
	return codes
}

func TestRestoreEndsWithABackupAndCanBeUndone(t *testing.T) {
	w := newLogWorld(t)
	w.during("load", w.saveAndClose)
	first := w.backup(w.Done(w.backUp(w.cluster)))
	good := w.mark("good")
	w.mark("mistake")

	w.unpacked <- nil
	task := w.Finished(w.restoreTo("", good.String()))
	latest := w.point("latest").Backup
	if latest.LogID == first.LogID || latest.SupersededBy.Time != 0 || task.State != model.TaskCompleted {
		t.Errorf("got the backup %+v after %s, want one that has opened a new log", latest, controltest.Describe(task))
	}
	if got := w.backup(first.ID).SupersededBy; got.BackupID != first.ID || got.Target != good.String() {
		t.Errorf("got %+v on the old backup, want the restore to %s", got, good)
	}

	if got := w.point(task.Steps[0].Options[model.OptionUndoTime]).Backup; got.Precedes != model.PrecedesRestore {
		t.Errorf("got the backup %s to undo the restore, want the last one before it", got.Name)
	}
	if got := w.point(good.String()).Backup; got.ID != first.ID {
		t.Errorf("got the backup %s for the time before the mistake, want %s", got.Name, first.Name)
	}
	_, err := w.restoreTo("", "")
	checkRefusal(t, err, "needs a backupId or a time")
	_, err = w.restoreTo("", "1h ago")
	checkRefusal(t, err, "has no backup from before")
}

func TestRestoreWithoutAScheduleCanBeUndone(t *testing.T) {
	w := newLogWorld(t)
	w.during("load", w.saveAndClose)
	w.schedule(model.BackupSchedule{Disabled: true})

	w.unpacked <- nil
	task := w.Finished(w.restoreTo(w.Done(w.backUp(w.cluster)), ""))
	if got := w.point(task.Steps[0].Options[model.OptionUndoTime]).Backup; got.Precedes != model.PrecedesRestore {
		t.Errorf("got the backup %s to undo the restore, want the last one before it", got.Name)
	}
	if open, err := changelogs.Open(w.Store, w.cluster); open != nil || err != nil {
		t.Errorf("got the open log %+v and %v, want none without a schedule", open, err)
	}
}

func TestLatestAvoidsWhatARestoreHasDiscarded(t *testing.T) {
	w := newLogWorld(t)
	first := w.Done(w.backUp(w.cluster))
	good := w.mark("good")
	mistaken := w.Done(w.backUp(w.cluster))
	w.during("save", func(string) error { return errors.New("the bucket is down") })

	w.unpacked <- nil
	op := model.ClusterRestoreOperation{Time: good.String(), SkipLastBackup: true}
	task := w.Finished(w.s.Backups.RestoreCluster(t.Context(), w.cluster, op))
	if task.State != model.TaskCompleted || !slices.Contains(warningCodes(task), model.CodeNoFirstBackup) {
		t.Errorf("got %s with the warnings %v, want success and NoFirstBackup", controltest.Describe(task), warningCodes(task))
	}

	saved, err := w.s.Backups.LastSaved(controltest.GetCluster(w.World, w.cluster), "", "")
	w.check(err)
	for _, got := range []model.RestorePoint{w.point("latest"), saved} {
		if got.Backup.ID != first || got.Time != good.String() || len(got.Warnings) != 1 {
			t.Errorf("got %s up to %q with the warnings %v, want the restored state and a warning", got.Backup.Name, got.Time, got.Warnings)
		}
	}

	spec := model.ClusterCreateSpec{Name: "copy", Type: "CACHE", BackupID: mistaken, RestoreTime: "latest"}
	w.unpacked <- nil
	got := warningCodes(w.Finished(w.s.Clusters.CreateCluster(t.Context(), w.Project, spec)))
	if !slices.Contains(got, model.CodeHistoryReplaced) {
		t.Errorf("got the warnings %v for a copy of the discarded data, want HistoryReplaced", got)
	}

	w.Done(w.s.Backups.DeleteBackup(t.Context(), first))
	_, err = w.s.Backups.RestorePoint(t.Context(), w.cluster, "latest")
	checkRefusal(t, err, "only data that it has discarded")
}

func TestDeletedClusterSaysThatItRepeatsARestore(t *testing.T) {
	w, ctx := newLogWorld(t), t.Context()
	setUndo(w.World, w.s, 7, 0)
	w.Done(w.backUp(w.cluster))
	good := w.mark("good")
	w.during("save", func(string) error { return errors.New("the bucket is down") })

	w.unpacked <- nil
	w.Done(w.s.Backups.RestoreCluster(ctx, w.cluster, model.ClusterRestoreOperation{Time: good.String(), SkipLastBackup: true}))
	w.Done(w.s.Clusters.Delete(ctx, w.cluster, model.ClusterDeleteOptions{SkipLastBackup: true}))
	left, err := disks.Former(w.Store, w.cluster)
	w.check(err)
	w.Done(w.s.Disks.DeleteDisk(ctx, left[0].ID))

	w.unpacked <- nil
	got := warningCodes(w.Finished(w.s.Deleted.Restore(ctx, w.cluster, model.DeletedRestoreSpec{})))
	if !slices.Contains(got, model.CodeHistoryReplaced) {
		t.Errorf("got the warnings %v, want HistoryReplaced", got)
	}
}

func TestRecoveryStartsAnotherLog(t *testing.T) {
	w, ctx := newLogWorld(t), t.Context()
	w.Done(w.upload("VOTING", "v1.0.0", cache+"backups: {format: rdb, changeLog: true}", "CACHE", "VOTING",
		"ready:", "votes: true, count: 3, demote: vote, revive: alone, backup: save, unpack: read, restore: load, ready:"))
	w.cluster = w.create(model.ClusterCreateSpec{Name: "three", Type: "VOTING"})
	w.node = controltest.ListNodes(w.World, w.cluster)[0].ID
	first := w.backup(w.Done(w.backUp(w.cluster)))
	w.check(w.put("one", "missed"))
	w.mark("one")

	var replayed strings.Builder
	w.during("revive/", func(survivor string) error {
		if err := w.put("two", "abandoned"); !errors.Is(err, model.ErrorOf(model.CodeAccessForbidden)) {
			t.Errorf("got %v for a file of an abandoned node, want a refusal", err)
		}
		end, err := w.s.ChangeLogs.EndOfChanges(survivor)
		if err != nil {
			return err
		}
		return w.s.ChangeLogs.GetChanges(ctx, survivor, end.Position, &replayed)
	})
	w.loseMasters(w.cluster, 2)
	w.Done(w.s.Backups.RecoverCluster(ctx, w.cluster, model.ClusterRecoverOperation{}))

	old, err := changelogs.Logs.Get(w.Store, first.LogID)
	w.check(err)
	if latest := w.point("latest").Backup; !old.Closed || latest.LogID == old.ID || replayed.String() != "missed" {
		t.Errorf("got the old log %+v, the backup %+v and the replayed file %q; want a closed log, another one, and missed", old, latest, &replayed)
	}

	controltest.Await(w.World, store.VMs, "three nodes", func() bool { return len(controltest.ListNodes(w.World, w.cluster)) == 3 })
	w.node = controltest.ListNodes(w.World, w.cluster)[0].ID
	w.check(w.put("one", "new"))
	w.refused(w.s.ChangeLogs.GetChanges(ctx, w.node, "one", io.Discard), model.CodeAccessForbidden)
}
