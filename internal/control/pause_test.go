package control_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func awaitReason(w *controltest.World, clusterID, condition, status, reason string) {
	w.T.Helper()
	controltest.Await(w, store.Clusters, fmt.Sprintf("%s to be %q with the reason %q", condition, status, reason), func() bool {
		c := model.ConditionOf(controltest.GetCluster(w, clusterID).Conditions, condition)
		return c.Status == status && c.Reason == reason
	})
}

// skip advances the clock while no controller runs, because one would take the jump for silence.
func (w *backupWorld) skip(d time.Duration) {
	w.Stop()
	w.Clock.Advance(d)
	w.s = w.Start()
}

func TestPauseKeepsBackups(t *testing.T) {
	w, ctx := newBackupWorld(t, 64), t.Context()
	id := w.create(controltest.ClusterSpec("demo", 1))
	for i, pause := range []func(context.Context) (*model.Task, error){w.s.Deployment.PauseBackgroundTasks, w.s.Deployment.PauseSystem} {
		w.Done(pause(ctx))
		w.skip(time.Hour)
		controltest.Await(w.World, store.ClusterBackups, "a scheduled backup", func() bool { return len(w.completed()) > i })
	}

	// The automatic restore waits, and says so.
	lost := controltest.LoseNode(w.World, w.s, id, "demo-master-0")
	awaitReason(w.World, id, model.ConditionBackedUp, "False", string(model.CodeSystemPaused))
	w.Done(w.s.Deployment.ResumeSystem(ctx))
	controltest.AwaitHealthy(w.World, id, 2, lost)
	w.checkRestored(slices.Max(w.completed()))
}

func TestOverdueBackup(t *testing.T) {
	w := newBackupWorld(t, 64)
	id := w.create(controltest.ClusterSpec("demo", 0))
	w.Done(w.backUp(id))
	w.skipUpload.Store(true)
	w.skip(time.Hour + 5*time.Minute)
	awaitReason(w.World, id, model.ConditionBackedUp, "False", "Overdue")
	controltest.Await(w.World, store.Clusters, "a backup to start at once", func() bool { return controltest.GetCluster(w.World, id).Backup != nil })

	w.skipUpload.Store(false)
	w.Done(w.backUp(id))
	awaitReason(w.World, id, model.ConditionBackedUp, "True", "Completed")

	w.setComponents(nil) // no backup can even start
	w.skip(2 * time.Hour)
	awaitReason(w.World, id, model.ConditionBackedUp, "False", "Overdue")
}

func TestPauseShowsInAutoscaling(t *testing.T) {
	w, ctx := newStuckWorld(t, 10, 1, 0), t.Context()
	w.Done(w.s.Pools.CreatePool(ctx, w.id, model.PoolCreateSpec{Name: "batch", Autoscaling: model.Autoscaling{Max: 2}}))
	w.Done(w.s.Deployment.PauseBackgroundTasks(ctx))
	awaitReason(w.World, w.id, model.ConditionAutoscaling, "False", string(model.CodeSystemPaused))
	w.Done(w.s.Deployment.ResumeSystem(ctx))
	controltest.Await(w.World, store.Clusters, "the pause to disappear", func() bool {
		autoscaling := model.ConditionOf(controltest.GetCluster(w.World, w.id).Conditions, model.ConditionAutoscaling)
		return autoscaling.Reason != string(model.CodeSystemPaused)
	})
}
