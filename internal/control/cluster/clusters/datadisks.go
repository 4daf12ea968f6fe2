package clusters

import (
	"cmp"
	"context"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// tendDisks works on a cluster's data disks, and adds their status to the kind's decision.
func (r *Reconciler) tendDisks(ctx context.Context, w *reconcile.Writer, view kind.View, d *kind.Decision) error {
	nodes := make([]*model.VM, len(view.Nodes))
	for i, n := range view.Nodes {
		nodes[i] = n.VM
	}
	keeper := datadisks.Keeper{Base: r.Base, Writer: w, Ledger: r.Ledger}
	status, err := keeper.Tend(ctx, view.Cluster, nodes)
	if err != nil || status.Condition.Type == "" {
		return err
	}
	d.Conditions = append(d.Conditions, status.Condition)
	d.Failed = cmp.Or(status.Trouble, d.Failed)
	d.Ready = d.Ready && !status.Busy
	return nil
}

// diskWait says which node of a cluster waits for its data disk and why, or returns "".
func diskWait(conditions []model.Condition) string {
	if c := model.ConditionOf(conditions, model.ConditionDataDisksAttached); c.Status == "False" {
		return c.Message
	}
	return ""
}
