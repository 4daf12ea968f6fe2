package control_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// conversionWorld has a cluster of v1 with three nodes, and an image of v2 that can convert its data.
type conversionWorld struct {
	*logWorld
	first, second string
	// scripts has a function for the id of a step, which acts for its script.
	scripts sync.Map
	// said has what a step prints.
	said sync.Map
}

func newConversionWorld(t *testing.T) *conversionWorld {
	t.Helper()
	w := &conversionWorld{logWorld: &logWorld{kindWorld: newKindWorld(t)}}
	w.Nodes.Output = func(_ bootstrap.Bootstrap, step plan.Step) string {
		said, _ := w.said.LoadOrStore(step.ID, "")
		return said.(string)
	}
	w.Nodes.Do = func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
		if script, ok := w.scripts.Load(step.ID); ok {
			return script.(func(context.Context) error)(ctx)
		}
		return w.do(ctx, node, step)
	}

	w.first = w.Done(w.uploadConverting("v1.0.0", ""))
	w.cluster = w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE"})
	w.Done(w.resize(w.cluster, "server", 3))
	w.second = w.Done(w.uploadConverting("v2.0.0", ""))
	return w
}

func (w *conversionWorld) uploadConverting(version, programs string) (*model.Task, error) {
	return w.upload("CACHE", version, cache+"backups: {format: rdb, changeLog: true}\nversions: {upgrade: minor"+programs+"}",
		"ready:", "backup: save, unpack: read, restore: load, rehearse: try, convert: convert, ready:")
}

func (w *conversionWorld) upgrade() (*model.Task, error) { return w.changeVersion(w.cluster, w.second) }

// stopAt starts an upgrade, and returns when a node runs a step. That waits for proceed.
func (w *conversionWorld) stopAt(step string) (task *model.Task, proceed func()) {
	w.T.Helper()
	reached, released := make(chan struct{}, 100), make(chan struct{})
	w.scripts.Store(step, func(ctx context.Context) error {
		reached <- struct{}{}
		select {
		case <-released:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})

	task, err := w.upgrade()
	w.check(err)
	<-reached
	return task, func() { close(released) }
}

func (w *conversionWorld) fail(step string) {
	w.scripts.Store(step, func(context.Context) error { return errors.New("the disk is broken") })
}

func (w *conversionWorld) expectFailure(want string) {
	w.T.Helper()
	if got := controltest.Describe(w.Finished(w.upgrade())); !strings.Contains(got, want) {
		w.T.Fatalf("got %s, want a failure with %q", got, want)
	}
}

// awaitVersion waits until the cluster is idle, and all its disks have the present data.
func (w *conversionWorld) awaitVersion(want string) *model.Cluster {
	w.T.Helper()
	controltest.Await(w.World, store.Clusters, "the cluster to be READY", func() bool {
		cl := controltest.GetCluster(w.World, w.cluster)
		return cl.State == model.ClusterReady && cl.Conversion == nil
	})

	cl := controltest.GetCluster(w.World, w.cluster)
	if current := datadisks.Current(w.Store, cl); cl.Version != want || len(current) != 3 {
		w.T.Fatalf("got version %s on %d disks, want %s on 3", cl.Version, len(current), want)
	}
	return cl
}

func TestMajorUpgrade(t *testing.T) {
	w := newConversionWorld(t)
	task, proceed := w.stopAt("convert")
	last := w.point("latest").Backup
	if last.Version != "v1.0.0" || last.Precedes != model.PrecedesUpgrade {
		t.Errorf("got the backup %+v, want one of v1.0.0 before the conversion", last)
	}

	_, err := w.s.CancelTask(t.Context(), task.ID)
	checkRefusal(t, err, "has begun to convert")
	_, err = w.changeVersion(w.cluster, w.first)
	checkRefusal(t, err, "has begun to convert")
	_, err = w.backUp(w.cluster)
	checkRefusal(t, err, "converted")

	w.skip(time.Second)
	proceed()
	w.Done(task, nil)
	if cl := w.awaitVersion("v2.0.0"); cl.DataGeneration == 0 {
		t.Error("got the same generation of data, want a new one")
	}
	if first := w.point("latest").Backup; first.Version != "v2.0.0" || first.LogID == last.LogID {
		t.Errorf("got the backup %+v, want one of v2.0.0 with a new log", first)
	}

	_, err = w.restoreTo(last.ID, "")
	checkRefusal(t, err, "into a new cluster of version v1.0.0")
	_, err = w.changeVersion(w.cluster, w.first)
	checkRefusal(t, err, "from version v2.0.0 to v1.0.0")
	_, err = w.upgrade()
	checkRefusal(t, err, "already have image")
}

func TestFailedMajorUpgradeChangesNothing(t *testing.T) {
	for name, c := range map[string]struct{ step, said, want string }{
		"declined rehearsal":  {"rehearse", "a column is odd; drop it", "stays at version v1.0.0: a column is odd"},
		"failed rehearsal":    {"rehearse", "", "stays at version v1.0.0: the disk is broken"},
		"failed backup":       {"save", "", "because its backup has failed"},
		"declined conversion": {"convert", "it does not start; look", "stays at version v1.0.0: it does not start"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newConversionWorld(t)
			if w.said.Store(c.step, c.said); c.said == "" {
				w.fail(c.step)
			}

			w.expectFailure(c.want)
			if got := model.ConditionOf(w.awaitVersion("v1.0.0").Conditions, "UpToDate"); got.Reason != "NotConverted" {
				t.Errorf("got %+v, want the reason NotConverted", got)
			}

			w.scripts.Clear()
			w.said.Clear()
			w.Done(w.restoreTo(w.Done(w.backUp(w.cluster)), ""))
			w.awaitVersion("v1.0.0")

			w.Done(w.upgrade())
			w.awaitVersion("v2.0.0")
		})
	}
}

func TestCanceledMajorUpgradeCanGoBack(t *testing.T) {
	w := newConversionWorld(t)
	task, _ := w.stopAt("rehearse")
	w.Done(cancelTask(w.World, w.s, task), nil)
	w.awaitVersion("v1.0.0")

	w.Done(w.resize(w.cluster, "server", 5))
	w.Done(w.resize(w.cluster, "server", 3))
	w.Done(w.changeVersion(w.cluster, w.first))
	w.awaitVersion("v1.0.0")
}

func TestUnconvertedClusterComesBack(t *testing.T) {
	w := newConversionWorld(t)
	setUndo(w.World, w.s, 7, 100)
	w.said.Store("rehearse", "no")
	w.expectFailure("stays at version")
	w.awaitVersion("v1.0.0")

	w.Done(w.s.Clusters.Delete(t.Context(), w.cluster, model.ClusterDeleteOptions{Volumes: true}))
	w.cluster = w.Done(w.s.Deleted.Restore(t.Context(), w.cluster, model.DeletedRestoreSpec{}))
	w.awaitVersion("v1.0.0")

	spec := model.ClusterCreateSpec{Name: "new", Type: "CACHE", ImageID: w.second, Version: "v1.0.0"}
	_, err := w.s.Clusters.CreateCluster(t.Context(), w.Project, spec)
	checkRefusal(t, err, "is not in the image")
}

func TestConversionOutlivesItsTask(t *testing.T) {
	w := newConversionWorld(t)
	w.fail("convert")
	w.expectFailure("the disk is broken")

	_, err := w.changeVersion(w.cluster, w.first)
	checkRefusal(t, err, "has begun to convert")

	w.scripts.Clear()
	task := w.Finished(w.s.Clusters.ResumeCluster(t.Context(), w.cluster))
	converts := slices.ContainsFunc(task.Steps, func(s model.Step) bool { return s.Operation == model.StepConvert })
	if task.State != model.TaskCompleted || !converts {
		t.Errorf("got %s, want a conversion", controltest.Describe(task))
	}
	w.awaitVersion("v2.0.0")
}

func TestRestoreEndsAMajorUpgrade(t *testing.T) {
	for _, step := range []string{"rehearse", "convert"} {
		t.Run(step, func(t *testing.T) {
			w := newConversionWorld(t)
			backup := w.Done(w.backUp(w.cluster))
			w.stopAt(step)

			w.Done(w.restoreTo(backup, ""))
			w.awaitVersion("v1.0.0")
		})
	}
}

func TestMajorUpgradeWithoutASchedule(t *testing.T) {
	w := newConversionWorld(t)
	w.schedule(model.BackupSchedule{Disabled: true})
	w.Done(w.upgrade())

	all, _, err := store.ClusterBackups.List(w.Store, store.Query{})
	if err != nil || len(all) != 1 || all[0].Precedes != model.PrecedesUpgrade {
		t.Errorf("got the backups %+v and %v, want one before the upgrade", all, err)
	}
}

func TestOnlyUsersStartAMajorUpgrade(t *testing.T) {
	w := newConversionWorld(t)
	const want = "only its users can decide"
	for _, named := range [][]string{nil, {w.cluster}} {
		_, err := w.s.Upgrades.RollOutImage(t.Context(), w.second, model.ImageRolloutSpec{ClusterIDs: named})
		checkRefusal(t, err, want)
	}

	w.Done(w.s.Clusters.DisableClusterType(t.Context(), model.ClusterConfigurationSpec{Type: "CACHE"}))
	w.Done(w.s.Clusters.EnableClusterType(t.Context(), model.ClusterConfigurationSpec{Type: "CACHE", ImageID: w.second}))
	(&fleet{World: w.World, s: w.s, ids: map[string]string{"db": w.cluster}}).setWindow("db", -time.Hour)
	controltest.Await(w.World, store.Tasks, "the window's refusal", func() bool {
		all, _, _ := store.Tasks.List(w.Store, store.Query{Index: "entityId", Value: w.cluster})
		return slices.ContainsFunc(all, func(t *model.Task) bool { return strings.Contains(controltest.Describe(t), want) })
	})

	_, err := w.changeVersion(w.cluster, w.Done(w.uploadConverting("v3.0.0", ", programs: cache-*")))
	checkRefusal(t, err, "has no cache-1")
}
