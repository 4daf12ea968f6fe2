package clusters

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Undo starts the task that undoes a cluster's running task. The service's writer must come from
// Canceling.
func (s *Service) Undo(ctx context.Context, t *model.Task) (*model.Task, error) {
	if t.Operation == opCreate {
		return s.DeleteCluster(ctx, t.Entity.ID)
	}
	r, err := s.newResize(t.Entity.ID, model.OpCancel, func(cl *model.Cluster) error {
		if cl.TaskID != t.ID {
			return ConcurrentChange(cl)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	switch cl := r.before; {
	case t.Operation == opResume && (cl.Endpoint == "" || cl.Restore != nil): // there is no earlier state to return to
		err = r.stopWaiting(ctx)
	case t.Operation == model.OpReplaceNode:
		err = r.keepNode(ctx, t)
	case tasks.HasOpenStep(t, stepReplaceNodes), tasks.HasOpenStep(t, model.StepConvert):
		err = r.stopUpgrade(ctx, t.Steps[0].Options[optionPreviousImage])
	case cl.PreviousSize != nil:
		err = r.revert(ctx)
	case t.Operation == opResume:
		err = r.stopWaiting(ctx)
	default:
		err = tasks.ClusterStateError(cl, model.OpCancel, "an earlier version of Pleiad started this resize, and did not record the previous size").
			WithAction("resize cluster %s to that size", cl.Name)
	}
	if err != nil {
		return nil, err
	}
	return r.task, nil
}

// stopWaiting returns a resumed cluster to its failed state.
func (r *resize) stopWaiting(ctx context.Context) error {
	r.setSteps(model.OpCancel)
	tasks.End(r.task, nil, r.Now())
	return r.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, r.before.ID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		cause := model.Errorf(model.CodeTaskCanceled, "task %s was canceled", cl.TaskID).WithAction("resume the cluster, or delete it")
		cl.State, cl.ErrorReason, cl.TaskID = model.ClusterRecoverableError, cause.Error(), ""
		cl.SetDrain(model.DrainOptions{})
		return errors.Join(store.Clusters.Put(tx, cl), store.Tasks.Put(tx, r.task))
	})
}

// keepNode undoes a replacement that a user has asked for.
func (r *resize) keepNode(ctx context.Context, canceled *model.Task) error {
	r.setSteps(slices.Concat(r.kind.Steps(r.after), r.kind.Removal(r.after))...)
	name := canceled.Change()

	return r.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, r.before.ID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		all, _, err := store.VMs.List(tx, store.Query{Index: "clusterId", Value: cl.ID})
		if err != nil {
			return err
		}

		kept := false
		if i := slices.IndexFunc(all, func(v *model.VM) bool { return v.Name == name }); i >= 0 {
			kept, err = r.takeBack(tx, cl, all[i], all)
		}
		if err != nil || !kept {
			return cmp.Or[error](err, tasks.ClusterStateError(cl, model.OpCancel, "node %s has begun to leave, or does not work", name).
				WithAction("wait for its successor with 'pleiad task monitor %s'", canceled.ID))
		}

		cl.TaskID = r.task.ID
		cl.SetDrain(model.DrainOptions{})
		return tasks.PutWithCluster(tx, r.task, cl)
	})
}

// revert returns every group to the size that it had when the cluster was last ready.
func (r *resize) revert(ctx context.Context) error {
	here, err := r.nodesOf(r.before.ID)
	if err != nil {
		return err
	}
	orphans, err := r.orphansOf(r.before.ID)
	if err != nil {
		return err
	}
	size, groups := r.before.PreviousSize, []string{"", model.ServiceGroup}
	r.after.Pools, r.after.WorkerCount = nil, 0
	for _, was := range size.Pools {
		pool := was
		pool.Count, pool.Numbers = 0, nil
		if now := r.before.Pool(was.Name); now != nil {
			pool = *now
			pool.Autoscaling = was.Autoscaling
		}
		r.after.Pools, groups = append(r.after.Pools, pool), append(groups, pool.Name)
		r.after.WorkerCount += was.Count
	}
	for _, name := range groups {
		r.revertGroup(name, size.Group(name), here, orphans)
	}
	req, err := r.Planner().MissingNodes(r.project, r.after, here)
	if err != nil {
		return err
	}
	r.donors = r.quotaDonors(req, here)
	for _, v := range here {
		if !slices.Contains(r.donors, v.ID) {
			continue
		}
		if err := req.Disks.Succeed(r.Store, req.Nodes(), v); err != nil {
			return err
		}
	}
	if err := req.Price(); err != nil {
		return err
	}
	return r.reserve(ctx, req, here)
}

// revertGroup prefers the nodes that a group had. It adds new ones for those that cannot come back.
func (r *resize) revertGroup(name string, was model.NodeGroup, here map[string]*model.VM, orphans []*model.Orphan) {
	group := r.after.Group(name)
	for _, v := range here {
		if v.Pool == name && was.Has(v.Number) && r.canStay(v) {
			*group = group.With(v.Number)
		}
	}
	if group.Count <= was.Count {
		addNodes(group, name, was.Count-group.Count, here, orphans, r.canStay)
		return
	}
	added := slices.DeleteFunc(r.candidates(r.after, name, here), func(c candidate) bool { return !c.added })
	slices.SortFunc(added, candidate.removedBefore)
	for _, c := range added[:group.Count-was.Count] {
		*group = group.Without(c.number)
	}
}

// quotaDonors returns the ids of leaving nodes whose quota goes to the new nodes that take their
// places, so that canceling needs no spare quota. There are none while an earlier node runs without
// quota, or tenants could pile up such nodes.
func (r *resize) quotaDonors(req *admission.Request, here map[string]*model.VM) (ids []string) {
	needed := map[string]int{}
	for _, n := range req.Nodes() {
		needed[n.Pool]++
	}
	for _, v := range here {
		if len(v.Cost) == 0 {
			return nil
		}
		if needed[v.Pool] > 0 && !hasNode(r.after, v) {
			needed[v.Pool]--
			ids = append(ids, v.ID)
		}
	}
	return ids
}

// releaseQuota returns the quota of the donors before their VMs are gone.
func (r *resize) releaseQuota(tx *store.Tx) error {
	for _, id := range r.donors {
		v, err := store.VMs.Get(tx, id)
		if errors.Is(err, store.ErrNotFound) {
			continue
		} else if err != nil {
			return err
		}
		if err := r.Ledger.ReturnVM(tx, v); err != nil {
			return err
		}
		v.Cost = []model.QuotaLineItem{}
		if err := store.VMs.Put(tx, v); err != nil {
			return err
		}
	}
	return nil
}
