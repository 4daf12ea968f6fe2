package clusters

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/ledger"
	"github.com/pleiad/pleiad/internal/control/tasks"
	"github.com/pleiad/pleiad/internal/control/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// ResizeCluster changes the number of workers (in the first pool), control plane nodes or etcd
// nodes while the cluster stays available. Growing reserves all new nodes before it creates
// any. Shrinking releases each node's quota once the node is deleted.
func (s *Service) ResizeCluster(ctx context.Context, id string, op model.ClusterResizeOperation) (*model.Task, error) {
	return s.resize(ctx, id, op.Nodes, op.Force, func(r *resize) error { return r.chooseGroup(op) })
}

// PoolChange adds, resizes or removes one pool.
type PoolChange struct {
	// Pools are the new pools, still with their current nodes.
	Pools []model.Pool
	// The pool Name gets More nodes. If More is negative, the named Nodes are removed first.
	Name  string
	More  int
	Nodes []string
	Force bool
}

// ChangePool is ResizeCluster for any pool. It fails if the cluster's nodes differ from before.
func (s *Service) ChangePool(ctx context.Context, before *model.Cluster, c PoolChange) (*model.Task, error) {
	return s.resize(ctx, before.ID, c.Nodes, c.Force, func(r *resize) error {
		if !r.before.SameNodes(before) {
			return concurrentChange(before)
		}
		r.group, r.more, r.after.Pools = c.Name, c.More, slices.Clone(c.Pools)
		r.after.WorkerCount += c.More
		return nil
	})
}

func (s *Service) resize(ctx context.Context, id string, named []string, force bool, choose func(*resize) error) (*model.Task, error) {
	cl, k, p, err := s.lookup(id, resizable)
	if err != nil {
		return nil, err
	}
	r := &resize{Service: s, kind: k, project: p, before: cl, after: cl.Clone(), task: s.NewTask(opResize, model.Entity{ID: id, Kind: "cluster"})}
	r.after.ForceDrain, r.after.State, r.after.TaskID = force, model.ClusterResizing, r.task.ID
	r.task.ProjectID, r.task.TenantID = p.ID, p.TenantID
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
	k, err := c.Types().KindNamed(string(cl.Type))
	if err != nil {
		return nil, nil, nil, err
	}
	p, err := store.Lookup(c.Store, store.Projects, cl.ProjectID, model.CodeProjectNotFound)
	return cl, k, p, err
}

func resizable(cl *model.Cluster) error { return settled(cl, opResize, "resized") }

// settled refuses an operation on a cluster that has another task or never became ready. A
// cluster whose last task failed is settled.
func settled(cl *model.Cluster, operation, participle string) error {
	if cl.State == model.ClusterReady || (cl.State == model.ClusterRecoverableError && cl.Endpoint != "") {
		return nil
	}
	return tasks.ClusterStateError(cl, operation, "cluster %s is %s; it must have been READY to be %s", cl.Name, cl.State, participle).
		WithAction("wait until its task ends, or delete it")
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
	task    *model.Task
}

// maxControlPlane bounds the nodes of a control plane or etcd, whatever the kind.
const maxControlPlane = 9

// chooseGroup finds out which group of nodes changes, and by how many.
func (r *resize) chooseGroup(op model.ClusterResizeOperation) error {
	workers := op.NewWorkerCount
	if workers == nil {
		workers = op.NewSlaveCount
	}
	type group struct {
		field         string
		count         *int
		name          string
		now, min, max int
	}
	var asked *group
	for _, g := range []group{
		{"newWorkerCount", workers, r.before.Pools[0].Name, r.before.WorkerCount, r.before.WorkerCount - r.before.Pools[0].Count, model.MaxWorkers},
		{"newControlPlaneCount", op.NewControlPlaneCount, "", r.before.ControlPlane.Count, 1, maxControlPlane},
		{"newEtcdCount", op.NewEtcdCount, model.ServiceGroup, r.before.Service.Count, 1, maxControlPlane},
	} {
		switch {
		case g.count == nil:
		case asked != nil:
			return model.Errorf(model.CodeInvalidEntity, "%s and %s cannot be changed together", asked.field, g.field).
				WithAction("resize one after the other")
		default:
			asked = &g
		}
	}
	if asked == nil {
		return model.Errorf(model.CodeInvalidEntity, "newWorkerCount is missing").
			WithAction("set newWorkerCount, newControlPlaneCount or newEtcdCount")
	}
	count, now := *asked.count, asked.now
	if asked.name == model.ServiceGroup && now == 0 {
		return model.Errorf(model.CodeInvalidEntity, "%s: cluster %s has no etcd nodes of its own", asked.field, r.before.Name).
			WithAction("create a cluster with etcd nodes: they cannot be added to a cluster that has none")
	}
	if pools := r.before.Pools; asked.name == pools[0].Name && 0 <= count && count < asked.min {
		var others []string
		for _, p := range pools[1:] {
			others = append(others, fmt.Sprintf("%s has %d", p.Name, p.Count))
		}
		return model.Errorf(model.CodeInvalidEntity, "%s must be at least %d (was %d): it is the total of all pools, and only pool %s changes; %s",
			asked.field, asked.min, count, asked.name, strings.Join(others, ", ")).WithAction("shrink another pool with 'pleiad cluster pool resize'")
	}
	if count < asked.min || count > asked.max {
		return model.Errorf(model.CodeInvalidEntity, "%s must be %d to %d (was %d)", asked.field, asked.min, asked.max, count)
	}
	r.group, r.more = asked.name, count-now
	if len(op.Nodes) > max(0, -r.more) {
		return model.Errorf(model.CodeInvalidEntity, "nodes lists %d nodes to remove, but the resize keeps %d of %d", len(op.Nodes), count, now).
			WithAction("set %s to %d", asked.field, max(0, now-len(op.Nodes)))
	}
	if r.resizesWorkers() {
		r.after.WorkerCount = count
	}
	return nil
}

func (r *resize) resizesWorkers() bool { return r.before.Pool(r.group) != nil }

func (r *resize) setSteps(names ...string) {
	r.task.Steps = r.NewTask(opResize, r.task.Entity, names...).Steps
	if r.more != 0 {
		r.task.Steps[0].Options = map[string]string{model.OptionChange: r.describe()}
	}
}

// describe returns the change for the cluster's history: "control plane from 1 to 3 nodes".
func (r *resize) describe() string {
	name, from := "pool "+r.group, 0
	switch r.group {
	case "":
		name = "control plane"
	case model.ServiceGroup:
		name = "etcd"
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
	if err := resizable(now); err != nil {
		return err
	}
	if !now.SameNodes(r.before) {
		return concurrentChange(now)
	}
	for _, id := range r.stay {
		if v, err := store.VMs.Get(tx, id); err != nil || v.Deleting {
			return concurrentChange(now)
		}
	}
	now.SetNodes(r.after)
	now.ForceDrain = r.after.ForceDrain
	if now.Reserved, err = ledger.Sum(now.Reserved, r.after.Reserved); err != nil {
		return err
	}
	now.State, now.ErrorReason, now.TaskID = model.ClusterResizing, "", r.task.ID
	return errors.Join(store.Clusters.Put(tx, now), store.Tasks.Put(tx, r.task))
}

// grow reserves the missing nodes. If none are missing, the task only waits for the cluster to
// become ready.
func (r *resize) grow(ctx context.Context) error {
	here, err := r.nodesOf(r.before.ID)
	if err != nil {
		return err
	}
	// A control plane or etcd node that was leaving may have left etcd, so it cannot stay.
	stayImage := ""
	if r.resizesWorkers() {
		stayImage = r.after.ImageID
	}
	orphans, err := r.orphansOf(r.before.ID)
	if err != nil {
		return err
	}
	addNodes(r.after.Group(r.group), r.group, r.more, here, orphans, stayImage)
	group := r.before.Group(r.group)
	for _, n := range r.kind.Nodes(r.after) {
		if v := here[n.Name]; v != nil && n.Pool == r.group && group != nil && !group.Has(n.Number) {
			r.stay = append(r.stay, v.ID)
		}
	}
	req, err := r.planner().MissingNodes(r.project, r.after, here)
	if err != nil {
		return err
	}
	if err := req.Check(ctx); err != nil {
		return err
	}
	r.after.Reserved = req.Cost().Lines() // commit adds it to what the cluster has reserved
	r.setSteps(append([]string{stepReserve, stepCreateVMs}, r.kind.Steps(r.after)...)...)
	tasks.SetStep(r.task, stepReserve, model.TaskCompleted, req.Cost().String(), nil, r.Now())
	return req.Place(ctx, func(places []placement.Placement) error {
		return r.UpdateLedgers(ctx, func(tx *store.Tx) error {
			return errors.Join(req.Reserve(tx, places), r.commit(tx))
		})
	})
}

// shrink chooses the nodes to remove, starting with those that the user named.
func (r *resize) shrink(ctx context.Context, named []string) error {
	here, err := r.nodesOf(r.before.ID)
	if err != nil {
		return err
	}
	named = slices.Clone(named)
	var candidates []candidate
	for _, n := range r.kind.Nodes(r.before) {
		if n.Pool != r.group {
			continue
		}
		c := candidate{number: n.Number, vm: here[n.Name]}
		is := func(s string) bool { return s == n.Name || (c.vm != nil && s == c.vm.ID) }
		c.named = slices.ContainsFunc(named, is)
		named = slices.DeleteFunc(named, is)
		if c.vm != nil {
			c.silent = r.Tracker.Silent(c.vm.ID, r.Now())
		}
		candidates = append(candidates, c)
	}
	if len(named) > 0 {
		return model.Errorf(model.CodeInvalidEntity, "nodes: cluster %s has no node %q in the group being resized", r.before.Name, model.Clip(named[0])).
			WithAction("see 'pleiad cluster list-vms' for its nodes")
	}
	slices.SortFunc(candidates, candidate.removedBefore)
	if group := r.after.Group(r.group); group != nil {
		for _, c := range candidates[:-r.more] {
			*group = group.Without(c.number)
		}
	}
	img, err := store.Lookup(r.Store, store.Images, r.before.ImageID, model.CodeImageNotFound)
	if err != nil {
		return err
	}
	if err := r.kind.Validate(r.after, img.Node); err != nil {
		return err
	}
	r.after.Reserved = nil // returned when the nodes are gone
	r.setSteps(r.kind.Removal(r.after)...)
	return r.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		return r.commit(tx)
	})
}

// candidate is a node that may be removed.
type candidate struct {
	number int
	vm     *model.VM
	named  bool
	silent int64 // milliseconds
}

// removedBefore orders nodes for removal: first those that the user named, then missing,
// stopped, silent and evacuating nodes, then the newest.
func (c candidate) removedBefore(o candidate) int {
	cost := func(c candidate) int {
		switch {
		case c.named:
			return 0
		case c.vm == nil || model.ConditionOf(c.vm.Conditions, vms.ConditionPresent).Status == "False":
			return 1
		case c.vm.State != model.VMStarted:
			return 2
		case c.silent >= 60_000:
			return 3
		case c.vm.Leaving:
			return 4
		default:
			return 5
		}
	}
	return cmp.Or(cmp.Compare(cost(c), cost(o)), cmp.Compare(o.number, c.number))
}
