package control_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

func TestKindLimitsChangesOfVersion(t *testing.T) {
	w := newKindWorld(t)
	image := func(version, rules string) string { return w.Done(w.upload("CACHE", version, cache+rules)) }
	first := image("v17.0.0", "")
	id := w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE"})

	_, err := w.changeVersion(id, image("v18.0.0", "versions: {upgrade: minor}"))
	checkRefusal(t, err, "choose an image of v17.x")
	w.Done(w.changeVersion(id, image("v17.1.0", "versions: {upgrade: minor, downgrade: minor}")))
	w.Done(w.changeVersion(id, first))
	w.Done(w.changeVersion(id, image("v19.0.0", "")))
	_, err = w.changeVersion(id, first)
	checkRefusal(t, err, "choose an image of v19.0.x")

	const series = "versions: {upgrade: patch, series: [v19.0, v20.0, v21.0]}"
	_, err = w.changeVersion(id, image("v21.0.0", series))
	checkRefusal(t, err, "change it to an image of v20.0.x first")
	w.Done(w.changeVersion(id, image("v20.0.3", series)))
}

func TestFailedUpgradeGoesBack(t *testing.T) {
	for _, servers := range []int{1, 3} {
		for _, way := range []string{"cancel", "change"} {
			t.Run(fmt.Sprint(way, servers), func(t *testing.T) { testWayBack(t, servers, way == "cancel") })
		}
	}
}

func testWayBack(t *testing.T, servers int, cancel bool) {
	w := newKindWorld(t)
	stuck := make(chan struct{}, 16)
	w.Nodes.Do = func(ctx context.Context, _ bootstrap.Bootstrap, step plan.Step) error {
		if step.Probe != nil && strings.Contains(fmt.Sprint(step.Probe.Exec), "broken") {
			stuck <- struct{}{}
			<-ctx.Done()
		}
		return ctx.Err()
	}
	good := w.Done(w.upload("CACHE", "v1.0.0", cache, "ready:", "votes: true, ready:"))
	id := w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE", ControlPlaneCount: &servers})
	disks := w.diskIDs()
	upgrade, err := w.changeVersion(id, w.Done(w.upload("CACHE", "v1.1.0", cache, "ready:", "votes: true, ready: broken")))
	if err != nil {
		t.Fatal(err)
	}
	<-stuck

	if cancel {
		w.Done(w.s.CancelTask(t.Context(), upgrade.ID))
	} else {
		w.Done(w.changeVersion(id, good))
	}
	cl := controltest.GetCluster(w.World, id)
	if cl.ImageID != good || cl.UpgradeCanceled || cl.ExtendedProperties["cluster_version"] != "v1.0.0" {
		t.Errorf("got the cluster %+v, want it back at v1.0.0", cl)
	}
	if got := w.diskIDs(); !slices.Equal(got, disks) {
		t.Errorf("got the disks %q, want %q", got, disks)
	}
	w.checkShape(id, fmt.Sprintf("server:%d; ", servers))
	w.Audit()
}

func (w *kindWorld) diskIDs() (ids []string) {
	all, _, err := store.Disks.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, d := range all {
		ids = append(ids, d.ID)
	}
	return ids
}

func TestScheduledBackupMakesRoom(t *testing.T) {
	w := newBackupWorld(t, 64)
	old := w.Done(w.backUp(w.create(controltest.ClusterSpec("demo", 0))))
	w.Stop()
	w.Update(func(tx *store.Tx) error {
		b, err := store.ClusterBackups.Get(tx, old)
		if err != nil {
			return err
		}
		b.Size, b.Scheduled = backups.DefaultLimit, true
		return store.ClusterBackups.Put(tx, b)
	})
	w.Clock.Advance(model.BackupSchedule{}.Interval())
	w.s = w.Start()
	controltest.Await(w.World, store.ClusterBackups, "a new backup in place of the old one", func() bool {
		ids := w.completed()
		return len(ids) == 1 && ids[0] != old
	})
}

func TestDiskBeyondTheBackupLimitIsNamed(t *testing.T) {
	w := newKindWorld(t)
	w.Done(w.upload("CACHE", "v1.0.0", cache, "ready:", "backup: save, restore: load, ready:"))
	for size, want := range map[int]bool{10: false, 11: true} {
		task := w.Finished(w.s.Clusters.CreateCluster(t.Context(), w.Project, model.ClusterCreateSpec{Name: fmt.Sprint("db", size), Type: "CACHE", DataDiskGB: size}))
		if got := fmt.Sprint(task.Steps[0].Warnings); strings.Contains(got, "only 10 GB of backups") != want {
			t.Errorf("%d GB: got the warnings %s, want one: %t", size, got, want)
		}
	}
}
