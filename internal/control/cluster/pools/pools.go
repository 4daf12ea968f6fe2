// Package pools manages the pools of workers in a cluster, and resizes those that have a range as
// the cluster's kind decides. Package clusters adds and removes the nodes.
package pools

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const maxPools = 32

// Service carries out operations on pools.
type Service struct {
	Store    store.Source
	Clusters *clusters.Service
}

// CreatePool adds a pool to a cluster, and reserves all its nodes.
func (s *Service) CreatePool(ctx context.Context, clusterID string, spec model.PoolCreateSpec) (*model.Task, error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	k, err := s.Clusters.Types().Describe(cl)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(s.checkNew(cl, k, spec.Name), model.ValidateHostLabels("hostLabels", spec.HostLabels)); err != nil {
		return nil, err
	}
	p := model.Pool{Name: spec.Name, Labels: spec.Labels, Taints: spec.Taints, ZoneID: spec.ZoneID, SubnetID: spec.SubnetID, HostLabels: spec.HostLabels, Autoscaling: spec.Autoscaling}
	if p.Settings, err = admission.PoolSettings(k, nil, spec.Settings); err != nil {
		return nil, err
	}
	p.Flavor, p.DiskFlavor = cmp.Or(spec.Flavor, cl.Pools[0].Flavor), cmp.Or(spec.DiskFlavor, cl.Pools[0].DiskFlavor)
	// An empty pool reserves nothing, so nothing else would check its flavors.
	_, err1 := tenancy.FlavorNamed(s.Store, model.FlavorVM, p.Flavor, "flavor")
	_, err2 := tenancy.FlavorNamed(s.Store, model.FlavorEphemeralDisk, p.DiskFlavor, "diskFlavor")
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	if p.ZoneID != "" {
		zone, err := store.Lookup(s.Store, store.Zones, p.ZoneID, model.CodeAvailabilityZoneNotFound)
		if err != nil {
			return nil, err
		}
		p.Zone = zone.Name
	}
	if err := s.Clusters.Planner().CheckPoolSubnet(cl, p.SubnetID); err != nil {
		return nil, err
	}
	if spec.Count == nil && !p.Autoscales() {
		spec.Count = new(1)
	}
	after := cl.Clone()
	after.Pools = append(after.Pools, p)
	return s.resize(ctx, cl, after, p.Name, model.PoolResizeOperation{Count: spec.Count})
}

func (s *Service) checkNew(cl *model.Cluster, k model.ClusterKind, name string) error {
	if err := k.NoWorkers("pool " + model.Clip(name)); err != nil {
		return err
	}
	nodes, _, err := store.VMs.List(s.Store, store.Query{Index: "clusterId", Value: cl.ID})
	switch {
	case cl.Group(name) != nil:
		return model.Errorf(model.CodeNameTaken, "cluster %s already has a group of nodes named %q", cl.Name, name).WithAction("choose another name")
	case slices.ContainsFunc(nodes, func(v *model.VM) bool { return v.Pool == name }):
		return model.Errorf(model.CodeNameTaken, "cluster %s still has nodes of the deleted pool %s", cl.Name, name).
			WithAction("wait until they are removed, or choose another name")
	case len(cl.Pools) >= maxPools:
		return model.Errorf(model.CodeInvalidEntity, "cluster %s already has the maximum of %d pools", cl.Name, maxPools).WithAction("delete one first")
	}
	return err
}

// ResizePool changes the size of a pool, its range, or both.
func (s *Service) ResizePool(ctx context.Context, clusterID, name string, op model.PoolResizeOperation) (*model.Task, error) {
	if op.Count == nil && op.Autoscaling == nil {
		return nil, model.Errorf(model.CodeInvalidEntity, "count is missing").WithAction("set count, autoscaling or both")
	}
	name = strings.ToLower(name) // as the names of all pools are
	cl, err := s.clusterWith(clusterID, name)
	if err != nil {
		return nil, err
	}
	return s.resize(ctx, cl, cl.Clone(), name, op)
}

func (s *Service) resize(ctx context.Context, before, after *model.Cluster, name string, op model.PoolResizeOperation) (*model.Task, error) {
	p := after.Pool(name)
	if op.Autoscaling != nil {
		p.Autoscaling = *op.Autoscaling
	}
	count := p.Count
	if a := &p.Autoscaling; p.Autoscales() {
		count, a.IdleSeconds = min(max(count, a.Min), a.Max), cmp.Or(a.IdleSeconds, model.DefaultIdleSeconds)
	}
	if op.Count != nil {
		count = *op.Count
	}
	if count < 0 || count > model.MaxWorkers {
		return nil, model.Errorf(model.CodeInvalidEntity, "count must be 0 to %d (was %d)", model.MaxWorkers, count)
	}
	if len(op.Nodes) > max(0, p.Count-count) {
		return nil, model.Errorf(model.CodeInvalidEntity, "nodes lists %s to remove, but the pool keeps %d of %d", model.Count(len(op.Nodes), "node"), count, p.Count).
			WithAction("set count to %d", max(0, p.Count-len(op.Nodes)))
	}
	return s.Clusters.ChangePool(ctx, before, clusters.PoolChange{
		Pools: after.Pools, Name: name, More: count - p.Count, Nodes: op.Nodes, Force: op.Force, DrainTimeoutSeconds: op.DrainTimeoutSeconds,
	})
}

// DeletePool drains and deletes the nodes of a pool. With force, it ignores disruption budgets.
func (s *Service) DeletePool(ctx context.Context, clusterID, name string, force bool) (*model.Task, error) {
	return s.DeletePoolWith(ctx, clusterID, name, model.DrainOptions{Force: force})
}

// DeletePoolWith is like DeletePool, with all options for draining.
func (s *Service) DeletePoolWith(ctx context.Context, clusterID, name string, drain model.DrainOptions) (*model.Task, error) {
	name = strings.ToLower(name) // as the names of all pools are
	cl, err := s.clusterWith(clusterID, name)
	if err != nil {
		return nil, err
	}
	if name == cl.Pools[0].Name {
		return nil, model.Errorf(model.CodeInvalidEntity, "pool %s is the cluster's first pool and cannot be deleted", name).WithAction("resize it to 0 instead")
	}
	if role := cl.Pool(name).Role; role != "" {
		return nil, model.Errorf(model.CodeInvalidEntity, "pool %s has the nodes of role %s and cannot be deleted", name, role).WithAction("resize it to 0 instead")
	}
	rest := slices.DeleteFunc(slices.Clone(cl.Pools), func(p model.Pool) bool { return p.Name == name })
	return s.Clusters.ChangePool(ctx, cl, clusters.PoolChange{
		Pools: rest, Name: name, More: -cl.Pool(name).Count, Force: drain.Force, DrainTimeoutSeconds: drain.TimeoutSeconds,
	})
}

// clusterWith returns a cluster if it has the pool.
func (s *Service) clusterWith(clusterID, pool string) (*model.Cluster, error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err == nil && cl.Pool(pool) == nil {
		return nil, model.Errorf(model.CodePoolNotFound, "cluster %s has no pool %q", cl.Name, model.Clip(pool)).
			WithAction("see 'pleiad cluster pool list %s'", cl.Name)
	}
	return cl, err
}
