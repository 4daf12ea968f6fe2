package control_test

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// logWorld has a cluster with one node, whose kind has a change log. The tests act for the node's scripts.
type logWorld struct {
	*kindWorld
	cluster, node string
	// unpacking gets the id of a node that runs its script unpack, and unpacked takes the script's result.
	unpacking chan string
	unpacked  chan error
}

func newLogWorld(t *testing.T) *logWorld {
	t.Helper()
	w := &logWorld{kindWorld: newKindWorld(t), unpacking: make(chan string, 100), unpacked: make(chan error, 100)}
	w.Nodes.Do = func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
		if step.ID != "unpack" {
			return w.do(ctx, node, step)
		}
		w.unpacking <- node.NodeID
		select {
		case err := <-w.unpacked:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	w.Done(w.upload("CACHE", "v1.0.0", cache+"backups: {format: rdb, changeLog: true, incremental: true}",
		"ready:", "backup: save, unpack: read $PLEIAD_BACKUP_ID, restore: load, ready:"))
	w.cluster = w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE"})
	w.node = controltest.ListNodes(w.World, w.cluster)[0].ID
	return w
}

func (w *logWorld) check(err error) {
	w.T.Helper()
	if err != nil {
		w.T.Fatal(err)
	}
}

func (w *logWorld) refused(err error, code model.Code) {
	w.T.Helper()
	_ = controltest.Refused(w.T, err, code)
}

func (w *logWorld) backup(id string) *model.ClusterBackup {
	w.T.Helper()
	b, err := store.ClusterBackups.Get(w.Store, id)
	w.check(err)
	return b
}

func (w *logWorld) increment() *model.ClusterBackup {
	w.T.Helper()
	return w.backup(w.Done(w.s.Backups.CreateBackup(w.T.Context(), w.cluster, model.ClusterBackupCreateSpec{Incremental: true})))
}

func (w *logWorld) put(name, content string) error {
	return w.s.ChangeLogs.PutChanges(w.T.Context(), w.node, name, int64(len(content)), strings.NewReader(content))
}

// now lets a moment pass, and returns the time.
func (w *logWorld) now() model.RestoreTarget {
	w.Clock.Advance(10 * time.Millisecond)
	return model.RestoreTarget{Time: w.s.Backups.Now()}
}

func (w *logWorld) mark(position string) model.RestoreTarget {
	w.T.Helper()
	now := w.now()
	w.check(w.s.ChangeLogs.MarkChanges(w.T.Context(), w.node, wire.Mark{Time: now.Time, Position: position}))
	return now
}

func (w *logWorld) restoreTo(id, time string) (*model.Task, error) {
	return w.s.Backups.RestoreCluster(w.T.Context(), w.cluster, model.ClusterRestoreOperation{BackupID: id, Time: time})
}

func (w *logWorld) awaitReason(want string) {
	w.T.Helper()
	controltest.Await(w.World, store.Clusters, "ChangesSaved to be "+want, func() bool {
		return model.ConditionOf(controltest.GetCluster(w.World, w.cluster).Conditions, model.ConditionChangesSaved).Reason == want
	})
}

// skip lets time pass while no controller runs, which would take the jump for the node's silence.
func (w *logWorld) skip(d time.Duration) {
	w.Stop()
	w.Clock.Advance(d)
	w.s = w.Start()
}

func TestCopyReadsOnlyTheLogOfItsBackup(t *testing.T) {
	w, ctx := newLogWorld(t), t.Context()
	logs, other := w.s.ChangeLogs, w.Done(w.backUp(w.cluster))
	full, increment := w.Done(w.backUp(w.cluster)), w.increment()
	w.refused(logs.FindChanges(ctx, w.node, "one"), model.CodeBackupNotFound)
	w.check(w.put("one", "first"))
	w.check(w.put("one", "first"))
	w.refused(w.put("one", "other"), model.CodeNameTaken)
	w.refused(w.put("../one", "x"), model.CodeInvalidEntity)
	w.refused(w.put("empty", ""), model.CodeInvalidEntity)

	task, err := w.s.Clusters.CreateCluster(ctx, w.Project, model.ClusterCreateSpec{Name: "copy", Type: "CACHE", BackupID: increment.ID, RestoreTime: w.now().String()})
	w.check(err)
	reader := <-w.unpacking
	_, err = logs.EndOfChanges(reader)
	w.refused(err, model.CodeConcurrentTask)
	w.mark("one")
	var got strings.Builder
	w.check(logs.GetChanges(ctx, reader, "one", &got))
	if end, err := logs.EndOfChanges(reader); err != nil || end.Position != "one" || got.String() != "first" {
		t.Errorf("got the file %q and the end %v, %v, want first and one", &got, end, err)
	}
	w.check(w.s.Backups.DownloadBackup(ctx, reader, full, io.Discard))
	w.refused(w.s.Backups.DownloadBackup(ctx, reader, other, io.Discard), model.CodeAccessForbidden)
	w.refused(logs.GetChanges(ctx, w.node, "one", io.Discard), model.CodeAccessForbidden)

	// What the copy writes or closes is not the original's.
	w.check(logs.PutChanges(ctx, reader, "two", 1, strings.NewReader("x")))
	w.check(logs.CloseChanges(ctx, reader, wire.Mark{}))
	w.refused(logs.FindChanges(ctx, w.node, "two"), model.CodeBackupNotFound)
	w.unpacked <- nil
	w.Done(task, nil)
	w.refused(logs.GetChanges(ctx, reader, "one", io.Discard), model.CodeAccessForbidden)
}

func TestClosedLogEndsItsBackups(t *testing.T) {
	w := newLogWorld(t)
	first := w.increment()
	if second := w.increment(); first.BaseID != "" || second.BaseID != first.ID {
		t.Fatalf("got the bases %q and %q, want a full backup and its increment", first.BaseID, second.BaseID)
	}
	_, err := w.s.Backups.DeleteBackup(t.Context(), first.ID)
	checkRefusal(t, err, "is the base of 1 incremental backup")
	end := w.mark("one")
	w.check(w.s.ChangeLogs.CloseChanges(t.Context(), w.node, wire.Mark{Time: end.Time}))
	w.awaitReason("Interrupted")
	for time, want := range map[string]string{
		w.now().String(): "the saved changes end at " + end.String(), "1h ago": "was complete only at", "2999-01-01": "in the future", "noon": "is not a time",
	} {
		_, err := w.restoreTo(first.ID, time)
		checkRefusal(t, err, want)
	}
	if next := w.increment(); next.BaseID != "" || next.LogID == first.LogID {
		t.Errorf("got %+v, want a full backup with a new log", next)
	}
	w.check(w.s.ChangeLogs.CloseChanges(t.Context(), w.node, wire.Mark{Time: end.Time})) // a late report of the same gap
	w.refused(w.s.ChangeLogs.FindChanges(t.Context(), w.node, "two"), model.CodeBackupNotFound)
	w.awaitReason("Current")
	w.unpacked <- nil
	w.Done(w.restoreTo(first.ID, "Latest"))
}

func TestLogThatStopsIsReported(t *testing.T) {
	w := newLogWorld(t)
	id := w.Done(w.backUp(w.cluster))
	w.skip(6 * time.Minute)
	w.awaitReason("Behind")
	end := w.mark("one")
	w.awaitReason("Current")
	controltest.Await(w.World, store.ClusterBackups, "the backup to show the mark", func() bool { return w.backup(id).RecoverableUntil == end.Time })

	w.Update(func(tx *store.Tx) error {
		l, err := changelogs.Open(tx, w.cluster)
		if err != nil {
			return err
		}
		l.Received = backups.DefaultLimit
		return changelogs.Logs.Put(tx, l)
	})
	w.check(w.put("two", "x"))
	w.awaitReason("Dropped")
	w.skip(10 * time.Minute) // the schedule does not wait for its hour
	w.awaitReason("Current")
}

func TestLogIsDeletedDuringAnUpload(t *testing.T) {
	w := newLogWorld(t)
	b := w.backup(w.Done(w.backUp(w.cluster)))
	content, node := io.Pipe()
	defer func() { w.check(node.Close()) }()
	result := make(chan error, 1)
	go func() { result <- w.s.ChangeLogs.PutChanges(t.Context(), w.node, "one", 2, content) }()
	send := func() {
		_, err := io.WriteString(node, "x")
		w.check(err)
	}
	hasFolder := func() bool {
		_, err := os.Stat(w.s.ChangeLogs.Dir.Path(b.LogID))
		return err == nil
	}
	send()
	pollUntil(t, "the log's folder", hasFolder)
	w.Done(w.s.Backups.DeleteBackup(t.Context(), b.ID))
	pollUntil(t, "the folder's deletion", func() bool { return !hasFolder() })
	send()
	if err := <-result; err != nil || hasFolder() {
		t.Errorf("got %v, want the file to count as saved, and no folder", err)
	}
}

func TestFailedUnpackingLeavesTheClusterInService(t *testing.T) {
	w := newLogWorld(t)
	id := w.Done(w.backUp(w.cluster))
	for range cap(w.unpacked) - 1 {
		w.unpacked <- errors.New("no space left on device")
	}
	if got := controltest.Describe(w.Finished(w.restoreTo(id, ""))); !strings.Contains(got, "no space left") {
		t.Fatalf("got %s, want the script's error", got)
	}
	controltest.Await(w.World, store.Clusters, "the cluster to be READY", func() bool {
		return controltest.GetCluster(w.World, w.cluster).State == model.ClusterReady
	})
	w.Done(w.backUp(w.cluster))
}

func TestLogIsReplicatedAndDeleted(t *testing.T) {
	w := newLogWorld(t)
	b := w.backup(w.Done(w.backUp(w.cluster)))
	peers := &fakePeers{files: map[string]*imagefile.Store{}}
	peers.controllers.Store(w.Config("a").NodeEndpoints[0], w.s.Controller)
	second := controltest.Run(peers.replica(w.World, "b"))
	haltOnCleanup(t, second)
	w.check(w.put("one", "first"))
	w.mark("one")
	pollUntil(t, "the second copy", func() bool { return second.ChangeLogs.FindChanges(t.Context(), w.node, "one") == nil })

	w.Done(w.s.Backups.DeleteBackup(t.Context(), b.ID))
	for _, replica := range []string{"a", "b"} {
		pollUntil(t, "replica "+replica+" to delete the log", func() bool {
			_, err := os.Stat(filepath.Join(w.Config(replica).ChangesDir, b.LogID))
			return errors.Is(err, os.ErrNotExist)
		})
	}
}

func TestStreamedBackupMustBeWholeAndFit(t *testing.T) {
	w := newLogWorld(t)
	large := w.backup(w.Done(w.backUp(w.cluster))).ID
	w.skipUpload.Store(true)
	task, err := w.backUp(w.cluster)
	w.check(err)
	stream := func(r ...io.Reader) error {
		return w.s.Backups.StreamBackup(t.Context(), w.node, task.Entity.ID, io.MultiReader(r...))
	}
	w.refused(stream(), model.CodeInvalidEntity)
	w.refused(stream(strings.NewReader("half"), iotest.ErrReader(io.ErrUnexpectedEOF)), model.CodeBackupStorage)
	w.refused(w.s.Backups.ExportBackup(t.Context(), task.Entity.ID, io.Discard), model.CodeStateError)
	w.Update(func(tx *store.Tx) error {
		b, err := store.ClusterBackups.Get(tx, large)
		if err != nil {
			return err
		}
		b.Size = backups.DefaultLimit
		return store.ClusterBackups.Put(tx, b)
	})
	w.refused(stream(rand.Reader), model.CodeQuotaError) // it has no end
}

// Reading a large file would outlast the request.
func TestRestoreLeavesALargeFileToTheNode(t *testing.T) {
	w := newLogWorld(t)
	b := new(*w.backup(w.Done(w.backUp(w.cluster))))
	b.Size = 8 << 30
	w.Update(func(tx *store.Tx) error { return store.ClusterBackups.Put(tx, b) })

	w.unpacked <- nil
	w.Done(w.restoreTo(b.ID, ""))

	w.check(os.Remove(w.file(b.Replicas[0], b.ID)))
	_, err := w.restoreTo(b.ID, "")
	w.refused(err, model.CodeBackupNotFound)
}

func TestDamagedFileIsRefusedAtTheNextAttempt(t *testing.T) {
	w := newLogWorld(t)
	b := w.backup(w.Done(w.backUp(w.cluster)))
	file := w.file(b.Replicas[0], b.ID)
	w.check(os.Truncate(file, b.Size-1))

	for _, wantsData := range []bool{true, false} {
		var got strings.Builder
		checkRefusal(t, w.s.Backups.ExportBackup(t.Context(), b.ID, &got), "is damaged")
		if got.Len() > 0 != wantsData {
			t.Errorf("got %d bytes, want some: %t", got.Len(), wantsData)
		}
	}
}
