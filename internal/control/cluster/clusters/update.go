package clusters

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/cluster/updates"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Updater returns what changes the settings, flavors and data disks of clusters.
func (c *Core) Updater() updates.Updater {
	return updates.Updater{Planner: c.Planner(), Clusters: c, Dial: c.DialFromNode}
}

// UpdateCluster changes a cluster's settings, flavors, data disks or outbound access.
func (s *Service) UpdateCluster(ctx context.Context, id string, spec model.ClusterUpdateSpec) (*model.Task, error) {
	return s.Updater().Start(ctx, s.Writer, id, spec)
}

func rollsBack(cl *model.Cluster) bool { return cl.Update != nil && cl.Update.RollingBack }

// recordUpdate is the part of recordProgress for an update. It returns the failure that leaves the cluster in error.
func (r *Reconciler) recordUpdate(tx *store.Tx, cl *model.Cluster, task *model.Task, d kind.Decision) (*model.Error, error) {
	k, err := r.KindOf(cl)
	if err != nil {
		return nil, err
	}
	return r.Updater().Advance(tx, cl, task, updates.Status{Decision: d, Activity: replacementActivity(k, cl, d)})
}

// recordDuties copies the duties in a decision into the VMs.
func recordDuties(ctx context.Context, w *reconcile.Writer, view kind.View, d kind.Decision) error {
	for _, n := range view.Nodes {
		if duty := d.Duties[n.VM.ID]; duty != n.VM.Duty {
			if err := vms.Change(ctx, w, n.VM.ID, func(v *model.VM) { v.Duty = duty }); err != nil {
				return err
			}
		}
	}
	return nil
}
