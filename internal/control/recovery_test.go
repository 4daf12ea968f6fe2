package control_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// loseMasters removes the first masters of a cluster from their host, and returns their ids.
func (w *backupWorld) loseMasters(clusterID string, count int) (lost []string) {
	for _, v := range controltest.ListNodes(w.World, clusterID)[:count] {
		w.Fleet.Host(v.Host).Remove(v.ID)
		<-w.Nodes.Ended(v.ID)
		lost = append(lost, v.ID)
	}
	controltest.TriggerHostCheck(w.World, w.s, w.Hosts[0])
	controltest.Await(w.World, store.VMs, "the VMs to be missing", func() bool {
		return !slices.ContainsFunc(lost, func(id string) bool {
			return model.ConditionOf(controltest.Fetch(w.World, store.VMs, id).Conditions, vms.ConditionPresent).Status != "False"
		})
	})
	controltest.AdvanceWithHeartbeats(w.World, w.s, clusterID, 2*time.Minute, lost...)
	return lost
}

func TestClusterIsRecovered(t *testing.T) {
	for count, source := range map[int]string{2: "node demo-master-2", 3: "no master node has survived"} {
		t.Run(source, func(t *testing.T) {
			w, ctx := newBackupWorld(t, 64), t.Context()
			id := w.create(controltest.WithMasters("demo", 3, 1))
			w.Done(w.backUp(id))
			newest := w.Done(w.backUp(id))
			_, err := w.s.Backups.RecoverCluster(ctx, id, model.ClusterRecoverOperation{BackupID: newest})
			_ = controltest.Refused(t, err, model.CodeStateError)

			lost := w.loseMasters(id, count)
			_, err = w.s.Backups.RecoverCluster(ctx, id, model.ClusterRecoverOperation{BackupID: newest, Survivors: []string{"demo-master-2"}})
			_ = controltest.Refused(t, err, model.CodeInvalidEntity)
			plan, err := w.s.Backups.PlanRecovery(ctx, id, model.ClusterRecoverOperation{})
			if err != nil || !strings.Contains(plan.Source, source) || len(plan.Replaced) != count {
				t.Fatalf("got %+v, %v; want %s, and %d replaced nodes", plan, err, source, count)
			}
			w.Done(w.s.Backups.RecoverCluster(ctx, id, plan.Operation))
			controltest.AwaitHealthy(w.World, id, 4, lost...)
			if count == 3 {
				w.checkRestored(newest)
			}
			if r := controltest.GetCluster(w.World, id).Recovery; r != nil {
				t.Errorf("got the recovery %+v after its task, want none", r)
			}
			w.Audit()
		})
	}
}
