package datadisks

import (
	"cmp"
	"context"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// TendFor works on the data disks of a view's cluster, and adds their status to the kind's decision.
func (k *Keeper) TendFor(ctx context.Context, view kind.View, d *kind.Decision) error {
	nodes := make([]*model.VM, len(view.Nodes))
	for i, n := range view.Nodes {
		nodes[i] = n.VM
	}

	status, err := k.Tend(ctx, view.Cluster, nodes, d.Holders)
	if err != nil || status.Condition.Type == "" {
		return err
	}

	d.Conditions = append(d.Conditions, status.Condition)
	d.Failed = cmp.Or(status.Trouble, d.Failed)
	if view.Cluster.Founders != nil { // the other nodes get their disks later
		d.Ready, d.Progress = d.Ready && d.Failed == nil, holdSteps(d.Progress)
		return nil
	}

	d.Ready = d.Ready && !status.Busy
	return nil
}

// Waiting says which node of a cluster waits for its data disk and why, or returns "".
func Waiting(conditions []model.Condition) string {
	if c := model.ConditionOf(conditions, model.ConditionDataDisksAttached); c.Status == "False" {
		return c.Message
	}
	return ""
}
