package clusters

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/cluster/projectrules"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// ResizeCluster changes the number of nodes of one role (for workers, in the first pool)
// while the cluster stays available. Growing reserves all new nodes before it creates
// any. Shrinking releases each node's quota once the node is deleted. It supersedes a running resize.
func (s *Service) ResizeCluster(ctx context.Context, id string, op model.ClusterResizeOperation) (*model.Task, error) {
	drain := model.DrainOptions{Force: op.Force, TimeoutSeconds: op.DrainTimeoutSeconds}
	return s.resize(ctx, id, op.Nodes, drain, func(r *resize) error { return r.chooseGroup(op) })
}

// PoolChange adds, resizes or removes one pool.
type PoolChange struct {
	// Pools are the new pools, still with their current nodes.
	Pools []model.Pool
	// The pool Name gets More nodes. If More is negative, the named Nodes are removed first.
	Name  string
	More  int
	Nodes []string
	// Force and DrainTimeoutSeconds are those of model.DrainOptions.
	Force               bool
	DrainTimeoutSeconds int
}

// ChangePool is ResizeCluster for any pool. It fails if the cluster's nodes differ from before,
// or if it has a task that before does not have.
func (s *Service) ChangePool(ctx context.Context, before *model.Cluster, c PoolChange) (*model.Task, error) {
	drain := model.DrainOptions{Force: c.Force, TimeoutSeconds: c.DrainTimeoutSeconds}
	return s.resize(ctx, before.ID, c.Nodes, drain, func(r *resize) error {
		if changedSince(before, r.before) {
			return ConcurrentChange(before)
		}
		r.group, r.more, r.after.Pools = c.Name, c.More, slices.Clone(c.Pools)
		r.after.WorkerCount += c.More
		return nil
	})
}

func (s *Service) resize(ctx context.Context, id string, named []string, drain model.DrainOptions, choose func(*resize) error) (*model.Task, error) {
	if err := drain.Validate(); err != nil {
		return nil, err
	}
	r, err := s.newResize(id, opResize, func(cl *model.Cluster) error { return tasks.AdmitChange(s.Store, cl, opResize) })
	if err != nil {
		return nil, err
	}
	r.drain = drain
	if err := choose(r); err != nil {
		return nil, err
	}
	if r.more < 0 || r.after.Group(r.group) == nil {
		err = r.shrink(ctx, named)
	} else {
		err = r.grow(ctx)
	}
	if err != nil {
		return nil, err
	}
	return r.task, nil
}

// lookup returns a cluster in a state that allows an operation, with its kind and its project.
func (c *Core) lookup(id string, allows func(*model.Cluster) error) (*model.Cluster, kind.Kind, *model.Project, error) {
	cl, err := store.Lookup(c.Store, store.Clusters, id, model.CodeClusterNotFound)
	if err != nil {
		return nil, nil, nil, err
	}
	if err := allows(cl); err != nil {
		return nil, nil, nil, err
	}
	k, err := c.KindOf(cl)
	if err != nil {
		return nil, nil, nil, err
	}
	p, err := store.Lookup(c.Store, store.Projects, cl.ProjectID, model.CodeProjectNotFound)
	return cl, k, p, err
}

// changedSince reports whether a cluster's nodes have changed, or another task has begun.
func changedSince(before, now *model.Cluster) bool {
	return !now.SameNodes(before) || now.DataDiskGB != before.DataDiskGB || now.TaskID != "" && now.TaskID != before.TaskID
}

// resize is a change of size that was requested and is not stored yet.
type resize struct {
	*Service
	kind    kind.Kind
	project *model.Project
	before  *model.Cluster
	after   *model.Cluster
	group   string   // the pool that changes
	more    int      // number of nodes to add; negative to remove nodes
	stay    []string // ids of VMs whose removal is canceled
	donors  []string // see quotaDonors
	drain   model.DrainOptions
	task    *model.Task
}

func (s *Service) newResize(id, operation string, allows func(*model.Cluster) error) (*resize, error) {
	cl, k, p, err := s.lookup(id, allows)
	if err != nil {
		return nil, err
	}
	r := &resize{Service: s, kind: k, project: p, before: cl, after: cl.Clone(), task: s.NewTask(operation, model.Entity{ID: id, Kind: "cluster"})}
	r.after.State, r.after.TaskID = model.ClusterResizing, r.task.ID
	r.after.Reserved = nil // what the resize adds; nodes return their quota when they are gone
	r.task.ProjectID, r.task.TenantID = p.ID, p.TenantID
	return r, nil
}

func (r *resize) setSteps(names ...string) {
	r.task.Steps = r.NewTask(r.task.Operation, r.task.Entity, names...).Steps
	if r.more != 0 {
		r.task.Steps[0].Options = map[string]string{model.OptionChange: r.describe()}
		r.task.Steps[0].Warnings = admission.PoolWarnings(r.Store, r.before, r.after.Pools)
	}
}

// describe returns the change for the cluster's history: "control plane from 1 to 3 nodes".
func (r *resize) describe() string {
	name, from := "pool "+r.group, 0
	switch r.group {
	case "":
		name = "control plane"
	case model.ServiceGroup:
		name = kind.Describe(r.kind).RoleIn(model.GroupService).Name
	}
	if g := r.before.Group(r.group); g != nil {
		from = g.Count
	}
	return fmt.Sprintf("%s from %d to %s", name, from, model.Count(from+r.more, "node"))
}

// commit stores the changed cluster in a transaction.
func (r *resize) commit(tx *store.Tx) error {
	now, err := store.Lookup(tx, store.Clusters, r.before.ID, model.CodeClusterNotFound)
	if err != nil {
		return err
	}
	if changedSince(r.before, now) {
		return ConcurrentChange(now)
	}
	if err := datadisks.CheckKept(tx, now, r.after); err != nil {
		return err
	}
	if err := projectrules.CheckChange(tx, r.kind, r.before, r.after); err != nil && r.task.Operation == opResize {
		return err
	}
	for _, id := range r.stay {
		if v, err := store.VMs.Get(tx, id); err != nil || !inGoodOrder(v) {
			return ConcurrentChange(now)
		}
	}
	if err := r.TakeOver(tx, now, r.task, "a later resize, task "+r.task.ID+", has superseded this one"); err != nil {
		return err
	}
	if now.PreviousSize == nil {
		now.PreviousSize = &model.ClusterSize{ControlPlane: now.ControlPlane, Service: now.Service, Pools: now.Pools}
	}
	now.SetNodes(r.after)
	now.SetDrain(r.drain)
	if now.Reserved, err = ledger.Sum(now.Reserved, r.after.Reserved); err != nil {
		return err
	}
	return errors.Join(store.Clusters.Put(tx, now), store.Tasks.Put(tx, r.task))
}

// grow reserves the missing nodes. If none are missing, the task only waits for the cluster to
// become ready.
func (r *resize) grow(ctx context.Context) error {
	here, err := r.nodesOf(r.before.ID)
	if err != nil {
		return err
	}
	orphans, err := r.orphansOf(r.before.ID)
	if err != nil {
		return err
	}
	addNodes(r.after.Group(r.group), r.group, r.more, here, orphans, r.canStay)
	req, err := r.Planner().MissingNodes(r.project, r.after, here)
	if err != nil {
		return err
	}
	if err := req.Check(ctx); err != nil {
		return err
	}
	return r.reserve(ctx, req, here)
}

// canStay reports whether a node that is being removed can be taken back. A control plane or service
// node may have left its quorum, so only a worker can, unless it may have begun to give its share of the data away.
func (r *resize) canStay(v *model.VM) bool {
	mayHaveShed := !hasNode(r.before, v) && kind.IsSharded(r.kind, r.before, v.Pool)
	upToDate := (v.SourceImageID == r.after.ImageID || r.after.UpgradeCanceled) && !r.after.ChangesFlavorOf(v)
	return r.after.Pool(v.Pool) != nil && upToDate && !mayHaveShed && len(v.Cost) > 0 && inGoodOrder(v)
}

// reserve stores the resize together with its new nodes.
func (r *resize) reserve(ctx context.Context, req *admission.Request, here map[string]*model.VM) error {
	steps, removes := append([]string{stepReserve, stepCreateVMs}, r.kind.Steps(r.after)...), false
	for _, v := range here {
		if !hasNode(r.after, v) {
			removes = true
		} else if !hasNode(r.before, v) {
			r.stay = append(r.stay, v.ID)
		}
	}
	if removes {
		steps = append(steps, r.kind.Removal(r.after)...)
	}
	r.setSteps(steps...)
	r.after.Reserved = req.NodeCost.Lines()
	tasks.SetStep(r.task, stepReserve, model.TaskCompleted, req.Cost().String(), nil, r.Now())
	return req.Place(ctx, func(places []placement.Placement) error {
		return r.UpdateLedgers(ctx, func(tx *store.Tx) error {
			if err := r.releaseQuota(tx); err != nil {
				return err
			}
			if err := r.commit(tx); err != nil {
				return err
			}
			return req.Reserve(tx, places)
		})
	})
}
