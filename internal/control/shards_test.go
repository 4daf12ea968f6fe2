package control_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// newShardedWorld has a cluster of three nodes with sharded data. upload stands in for each of their uploads.
func newShardedWorld(t *testing.T, upload func(ctx context.Context, w *logWorld, nodeID, backupID string) error) *logWorld {
	t.Helper()

	w := &logWorld{kindWorld: newKindWorld(t)}
	w.Nodes.Do = func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
		if step.Transfer == nil {
			return nil
		}
		return upload(ctx, w, node.NodeID, step.Transfer.BackupID)
	}

	w.Done(w.upload("CACHE", "v1.0.0", cache+"backups: {format: tar}", "sizeGb: 2", "sizeGb: 2, sharded: true",
		"ready:", "counts: [1, 2, 3], shed: give, backup: save, unpack: read, restore: load, ready:"))
	w.cluster = w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE", RoleCounts: map[string]int{"server": 3}})
	return w
}

func uploadPart(ctx context.Context, w *logWorld, nodeID, backupID string) error {
	return w.s.Backups.StreamBackup(ctx, nodeID, backupID, strings.NewReader(contentOf(nodeID)))
}

// checkParts checks that a server has a backup with what each of three nodes has uploaded.
func checkParts(w *logWorld, s *controltest.Server, id string) {
	w.T.Helper()

	b := w.backup(id)
	var want, got strings.Builder
	for _, p := range b.Parts {
		want.WriteString(contentOf(p.NodeID))
	}

	w.check(s.Backups.ExportBackup(w.T.Context(), id, &got))
	if len(b.Parts) != 3 || got.String() != want.String() || b.Size != int64(want.Len()) {
		w.T.Errorf("got %d parts, the size %d and %d bytes, want 3 parts with %d bytes", len(b.Parts), b.Size, got.Len(), want.Len())
	}
}

func TestBackupHasAPartFromEachNode(t *testing.T) {
	w := newShardedWorld(t, func(ctx context.Context, w *logWorld, nodeID, backupID string) error {
		if err := uploadPart(ctx, w, nodeID, backupID); err != nil {
			return err
		}

		// A node that has missed the answer takes its part again. The last one is refused, because the backup has ended.
		_ = w.s.Backups.StreamBackup(ctx, nodeID, backupID, strings.NewReader("a later state"))
		return nil
	})

	id := w.Done(w.backUp(w.cluster))
	checkParts(w, w.s, id)

	// Each part has its own key, so they cannot change places.
	first, second := w.file("a", id), filepath.Join(filepath.Dir(w.file("a", id)), "part-1")
	w.check(os.Rename(second, first))
	checkRefusal(t, w.s.Backups.ExportBackup(t.Context(), id, &strings.Builder{}), "is damaged")
}

func TestShardedVotersComeBackTogether(t *testing.T) {
	w := newKindWorld(t)
	setUndo(w.World, w.s, 7, 100)

	var founders atomic.Int32
	w.Nodes.Do = func(_ context.Context, _ bootstrap.Bootstrap, step plan.Step) error {
		if step.ID == "init" {
			founders.Add(1)
		}
		return nil
	}

	w.Done(w.upload("CACHE", "v1.0.0", cache, "sizeGb: 2", "sizeGb: 2, sharded: true",
		"ready:", "votes: true, together: true, shed: give, found: start, join: start, ready:"))
	cluster := w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE", RoleCounts: map[string]int{"server": 3}})
	w.Done(w.s.Clusters.Delete(t.Context(), cluster, model.ClusterDeleteOptions{Volumes: true}))

	founders.Store(0)
	w.Done(w.s.Deleted.Restore(t.Context(), cluster, model.DeletedRestoreSpec{}))

	if got := founders.Load(); got != 3 {
		t.Errorf("got %d nodes that run found, want 3, because one has no quorum", got)
	}
}

func TestBackupFailsWithoutOnePart(t *testing.T) {
	w := newShardedWorld(t, func(ctx context.Context, w *logWorld, nodeID, backupID string) error {
		if vm, err := store.VMs.Get(w.Store, nodeID); err != nil || vm.Number == 2 {
			return errors.New("no space left on device")
		}
		return uploadPart(ctx, w, nodeID, backupID)
	})

	if got := controltest.Describe(w.Finished(w.backUp(w.cluster))); !strings.Contains(got, "no space left") || len(w.completed()) > 0 {
		t.Errorf("got %s and the backups %q, want the node's error and no backup", got, w.completed())
	}
}

func TestPartsReachDifferentReplicas(t *testing.T) {
	servers := make(chan *controltest.Server, 3)
	w := newShardedWorld(t, func(ctx context.Context, _ *logWorld, nodeID, backupID string) error {
		return (<-servers).Backups.StreamBackup(ctx, nodeID, backupID, strings.NewReader(contentOf(nodeID)))
	})

	peers := &fakePeers{files: map[string]*imagefile.Store{}}
	var replicas []*controltest.Server
	for _, name := range []string{"b", "c", "d"} {
		s := controltest.Run(peers.replica(w.World, name))
		haltOnCleanup(t, s)
		replicas = append(replicas, s)
		servers <- s
	}

	id := w.Done(w.backUp(w.cluster))
	controltest.Await(w.World, store.ClusterBackups, "all copies", func() bool { return len(w.backup(id).Replicas) >= 3 })
	for _, s := range replicas {
		checkParts(w, s, id)
	}
}

func TestLastBackupHasAllParts(t *testing.T) {
	w := newShardedWorld(t, uploadPart)
	w.Done(w.s.Clusters.Delete(t.Context(), w.cluster, model.ClusterDeleteOptions{}))

	if got := w.completed(); len(got) != 1 {
		t.Fatalf("got the backups %q, want one", got)
	}
	checkParts(w, w.s, w.completed()[0])
}

func TestShareIsDeletedOnlyOnceItHasMoved(t *testing.T) {
	w := newShardedWorld(t, uploadPart)

	for _, c := range []struct {
		nodes, setAside int
		force           bool
	}{{2, 0, false}, {1, 1, true}} {
		op := controltest.ControlPlane(c.nodes)
		op.Force = c.force
		w.Done(w.s.Clusters.ResizeCluster(t.Context(), w.cluster, op))

		all, _, err := store.Disks.List(w.Store, store.Query{})
		w.check(err)

		kept := slices.DeleteFunc(slices.Clone(all), func(d *model.Disk) bool { return !d.IsSetAside() })
		if len(kept) != c.setAside {
			t.Errorf("with force %t: got %d disks that are set aside, want %d", c.force, len(kept), c.setAside)
		}
	}
}
