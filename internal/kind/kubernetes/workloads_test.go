package kubernetes

import (
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
)

func TestRecoveryChecksWorkloadsAfterAnEarlierRestoreOfVolumes(t *testing.T) {
	w := settled(t, 1)
	w.View.Cluster.VolumesTaskID = "task-volumes"
	w.Recover(kind.Recovery{Survivors: []string{w.Node("demo-master-0").VM.ID}})
	w.Settle(t, 8)

	if got := w.View.Cluster.Workloads; got == nil || got.TaskID != w.View.Cluster.TaskID {
		t.Errorf("got %+v, want a check of the workloads by the recovery", got)
	}
}
