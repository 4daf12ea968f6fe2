package clusters

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// replaceNodes replaces the nodes that a kind has given up on. If a replacement does not fit,
// the next reconciliation retries it.
func (r *Reconciler) replaceNodes(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, lost []kind.Replacement) error {
	sameVersion := func(_ *store.Tx, now *model.Cluster) error {
		isSameVersion := now.ImageID == cl.ImageID && now.UpgradeCanceled == cl.UpgradeCanceled && rollsBack(now) == rollsBack(cl)
		if !isSameVersion || now.SideTaskID() != cl.SideTaskID() {
			return ConcurrentChange(now) // the reason for the replacement may be gone, or a user needs the node
		}
		return nil
	}
	for _, l := range lost {
		from, to, err := r.ReplaceNode(ctx, w, cl.ID, l, sameVersion)
		cause := r.Explain(err)
		switch {
		case err == nil:
			r.Log.Warn("replacing a node", "cluster", cl.ID, "node", l.NodeID, "by", to, "why", l.Why)
			continue
		case cause.Code == model.CodeConcurrentTask || ctx.Err() != nil:
			return err
		}
		var retry error
		if cause.Code == model.CodeInternalError {
			if retry = err; model.ConditionOf(cl.Conditions, model.ConditionNodesReplaced).Reason == string(cause.Code) {
				return retry // a message that varies would wake the cluster again and again
			}
		}
		cond := model.Condition{Type: model.ConditionNodesReplaced, Status: "False", Reason: string(cause.Code), Time: r.Now(),
			Message: fmt.Sprintf("%s cannot be replaced: %s", from, cause.Error())}
		err = w.Update(ctx, func(tx *store.Tx) error {
			cl, err := store.Clusters.Get(tx, cl.ID)
			if err != nil {
				return store.IgnoreNotFound(err)
			}
			if was := model.ConditionOf(cl.Conditions, model.ConditionNodesReplaced); was.Status == cond.Status && was.Message == cond.Message {
				return nil
			}
			before := cl.Conditions
			cl.Conditions = model.SetCondition(before, cond)
			return errors.Join(history.NoteConditions(tx, cl, before), store.Clusters.Put(tx, cl))
		})
		if err = errors.Join(retry, err); err != nil {
			return err
		}
	}
	return nil
}

// ReplaceNode creates a replacement that inherits a lost node's quota, and returns both names.
// The kind then removes the lost node. The error is ConcurrentTask if the cluster changed in
// the meantime. If also is not nil, it changes the cluster in the same transaction.
func (c *Core) ReplaceNode(ctx context.Context, w tasks.Writer, clusterID string, lost kind.Replacement, also func(*store.Tx, *model.Cluster) error) (from, to string, err error) {
	before, k, p, err := c.lookup(clusterID, func(*model.Cluster) error { return nil })
	if err != nil {
		return "", "", err
	}
	here, err := c.nodesOf(clusterID)
	if err != nil {
		return "", "", err
	}
	i := slices.IndexFunc(k.Nodes(before), func(n kind.NodeSpec) bool { return here[n.Name] != nil && here[n.Name].ID == lost.NodeID })
	if i < 0 {
		return "", "", ConcurrentChange(before)
	}
	old := k.Nodes(before)[i]
	after := before.Clone()
	group := after.Group(old.Pool)
	*group = group.Without(old.Number)
	orphans, err := c.orphansOf(clusterID)
	if err != nil {
		return old.Name, "", err
	}
	addNodes(group, old.Pool, 1, here, orphans, func(*model.VM) bool { return false })
	r, err := c.Planner().MissingNodes(p, after, here)
	if err != nil {
		return old.Name, "", err
	}
	err = r.Replace(ctx, here[old.Name], *before.Group(old.Pool), func(places []placement.Placement) error {
		to = r.Nodes()[0].Name
		return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
			now, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
			if err != nil {
				return err
			}
			if now.State == model.ClusterPendingDelete || !now.SameNodes(before) {
				return ConcurrentChange(now)
			}
			v, err := store.Lookup(tx, store.VMs, lost.NodeID, model.CodeVMNotFound)
			if err != nil {
				return err
			}
			if also != nil {
				if err := also(tx, now); err != nil {
					return err
				}
			}
			v.Cost = []model.QuotaLineItem{}
			now.SetNodes(after)
			now.NoteSuccessor(departure(now, v, lost, c.Now()), to, r.Nodes()[0].DataDisk.SizeGB > 0)
			message := fmt.Sprintf("%s replaces %s: %s", to, old.Name, lost.Why)
			now.Conditions = model.SetCondition(now.Conditions, model.Condition{Type: model.ConditionNodesReplaced, Status: "True", Reason: "Replaced",
				Message: "last repair, started " + time.UnixMilli(c.Now()).UTC().Format("2006-01-02 15:04 UTC: ") + message, Time: c.Now()})
			if err := store.VMs.Put(tx, v); err != nil {
				return err
			}
			if err := nameSuccessor(tx, now.TaskID, lost, to); err != nil {
				return err
			}
			if err := r.Reserve(tx, places); err != nil {
				return err
			}
			if err := store.Clusters.Put(tx, now); err != nil {
				return err
			}

			return history.NoteNode(tx, v, message, c.Now())
		})
	})
	return old.Name, to, err
}

func departure(cl *model.Cluster, v *model.VM, r kind.Replacement, now int64) model.Disruption {
	d := model.NewDisruption(v, r.Operation, r.Why, now)
	if r.Operation != model.OpRepairNode && r.Operation != model.OpEvacuateNode {
		d.TaskID = cl.TaskID
	}
	return d
}

// ConcurrentChange is the error of an operation whose cluster has changed since it was read.
func ConcurrentChange(cl *model.Cluster) error {
	return model.Errorf(model.CodeConcurrentTask, "cluster %s changed in the meantime", cl.Name).
		With("id", cl.ID).WithAction("check the cluster, and try again")
}

// orphansOf returns a cluster's orphaned nodes. They may still be running, so their names
// cannot be reused.
func (c *Core) orphansOf(clusterID string) ([]*model.Orphan, error) {
	orphans, _, err := store.Orphans.List(c.Store, store.Query{Index: "clusterId", Value: clusterID})
	return orphans, err
}

// hasNode reports whether a cluster's spec asks for one of its VMs.
func hasNode(cl *model.Cluster, v *model.VM) bool {
	group := cl.Group(v.Pool)
	return group != nil && group.Has(v.Number)
}

// inGoodOrder reports whether a VM runs, and nothing is about to stop it.
func inGoodOrder(v *model.VM) bool {
	return v.State == model.VMStarted && !v.Deleting && !v.PowerOff && !v.Leaving
}

// Grown returns a copy of a cluster with more nodes in a pool, and the cluster's VMs by name.
func (c *Core) Grown(cl *model.Cluster, pool string, more int) (*model.Cluster, map[string]*model.VM, error) {
	here, err1 := c.nodesOf(cl.ID)
	orphans, err2 := c.orphansOf(cl.ID)
	grown := cl.Clone()
	grown.WorkerCount += more
	addNodes(grown.Group(pool), pool, more, here, orphans, func(*model.VM) bool { return false })
	return grown, here, errors.Join(err1, err2)
}

// addNodes adds nodes to a group. It first takes back the nodes that were being removed and
// can stay. New nodes get the lowest numbers that no node or orphan uses.
func addNodes(group *model.NodeGroup, pool string, more int, here map[string]*model.VM, orphans []*model.Orphan, canStay func(*model.VM) bool) {
	taken := map[int]bool{}
	for _, o := range orphans {
		taken[o.VM.Number] = taken[o.VM.Number] || o.VM.Pool == pool
	}
	var back []int
	for _, v := range here {
		if v.Pool != pool {
			continue
		}
		taken[v.Number] = true
		if canStay(v) && !group.Has(v.Number) {
			back = append(back, v.Number)
		}
	}
	slices.Sort(back)
	for _, n := range back[:min(more, len(back))] {
		*group = group.With(n)
		more--
	}
	for n := 0; more > 0; n++ {
		if !taken[n] && !group.Has(n) {
			*group = group.With(n)
			more--
		}
	}
}

// nameSuccessor adds the new node to the task of a replacement that a user has asked for.
func nameSuccessor(tx *store.Tx, taskID string, r kind.Replacement, successor string) error {
	if r.Operation != model.OpReplaceNode {
		return nil
	}

	task, err := store.Tasks.Get(tx, taskID)
	if err != nil {
		return err
	}
	task.Steps[0].Options[model.OptionSuccessor] = successor
	return store.Tasks.Put(tx, task)
}
