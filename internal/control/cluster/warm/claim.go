package warm

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/cluster/monitoring"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// errTaken means that a cluster has left its pool or changed since it was chosen.
var errTaken = errors.New("the warm cluster is no longer available")

// unique returns the setting of a planned cluster that only a cluster built for it can have, or "".
func unique(cl *model.Cluster) string {
	if cl.ExtendedProperties[kind.EndpointAddress+"_ip"] != "" {
		return "endpointIp"
	}
	if cl.EndpointHost != "" {
		return "endpointHost"
	}
	if cl.Type == model.Kubernetes && cl.Settings[model.SettingCNI] == model.NoCNI { // its nodes would never be Ready
		return "the setting cni=none"
	}
	if len(cl.PasswordsFor) > 0 { // answers show the template of a pool
		return "passwords"
	}
	for _, a := range cl.AddOns {
		if a.Name == monitoring.AgentsAddOn || a.Name == monitoring.StoreAddOn { // it would connect clusters that go to different tenants
			return "the add-on " + a.Name
		}
	}
	return ""
}

// fits reports whether a cluster is what a request would build. It ignores the fields that may
// differ instead of listing the others, so that a new setting can never be dropped by a claim.
func fits(r store.Reader, cl, want *model.Cluster) bool {
	img, err := store.Images.Get(r, want.ImageID)
	if err != nil {
		return false
	}
	settings := func(cl *model.Cluster) ([]byte, error) {
		c := cl.Clone()
		c.Meta, c.ProjectID, c.Warm, c.Reserved, c.ExtendedProperties = model.Meta{}, "", false, nil, nil
		c.State, c.TaskID, c.ErrorReason, c.Endpoint, c.Conditions, c.MaintenanceTime = "", "", "", "", nil, 0
		c.DiskSizeGB, c.NotReadyNodes, c.SilentNodes = c.NodeDiskGB(), nil, nil
		c.Creator, c.ClusterOptions, c.Disruptions, c.NodesToEvacuate = "", model.ClusterOptions{}, nil, nil
		c.ControlPlane.Numbers, c.Service.Numbers = nil, nil
		for i := range c.Pools {
			c.Pools[i].Numbers = nil
		}
		c.AddOns = nil
		for _, a := range cl.AddOns {
			if offered := img.Node.AddOn(a.Name); offered != nil {
				a.Values = addon.Effective(offered, a.Values)
			}
			c.AddOns = append(c.AddOns, model.ClusterAddOn{Name: a.Name, Values: a.Values, Removing: a.Removing})
		}
		return json.Marshal(c)
	}
	a, err1 := settings(cl)
	b, err2 := settings(want)
	return err1 == nil && err2 == nil && bytes.Equal(a, b)
}

// available reports whether a cluster is warm and healthy.
func available(cl *model.Cluster) bool {
	return cl.Warm && cl.State == model.ClusterReady &&
		model.ConditionOf(cl.Conditions, "ControlPlaneReady").Status == "True" && model.ConditionOf(cl.Conditions, "NodesReady").Status == "True"
}

// Claim gives a project a warm cluster in place of the planned one. It returns its task, which is
// complete unless workers are missing, or nil if no cluster fits.
func (s *Service) Claim(ctx context.Context, p *model.Project, want *model.Cluster) (*model.Task, error) {
	offers, err := s.offers(p, want)
	if err != nil {
		return nil, err
	}
	for _, o := range offers {
		task, err := s.accept(ctx, p, o)
		if !errors.Is(err, errTaken) && !errors.Is(err, ledger.ErrNotAdmitted) {
			return task, err
		}
	}
	return nil, nil
}

// offers returns the clusters that can serve a request. Those that miss the fewest workers come
// first, and among them the tenant's own.
func (s *Service) offers(p *model.Project, want *model.Cluster) (offers []offer, _ error) {
	pools, _, err := store.WarmPools.List(s.Store, store.Query{})
	if err != nil || unique(want) != "" {
		return nil, err
	}
	pools = slices.DeleteFunc(slices.Clone(pools), func(pool *model.WarmPool) bool { return cmp.Or(pool.TenantID, p.TenantID) != p.TenantID })
	slices.SortStableFunc(pools, func(a, b *model.WarmPool) int { return cmp.Compare(b.TenantID, a.TenantID) })
	for _, pool := range pools {
		all, err := clustersOf(s.Store, pool.ID)
		if err != nil {
			return nil, err
		}
		for _, cl := range all {
			if o, ok := offerOf(s.Store, cl, want); ok {
				offers = append(offers, o)
			}
		}
	}
	slices.SortStableFunc(offers, func(a, b offer) int { return cmp.Compare(a.missing, b.missing) })
	return offers, nil
}

func (s *Service) accept(ctx context.Context, p *model.Project, o offer) (*model.Task, error) {
	if o.missing > 0 {
		return s.claimAndGrow(ctx, p, o)
	}
	task := s.claimTask(p, o.cluster)
	tasks.End(task, nil, s.Now())
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		if err := s.claim(tx, o.cluster.ID, o.like); err != nil {
			return err
		}

		return store.Tasks.Put(tx, task)
	})
}

func (s *Service) claimTask(p *model.Project, cl *model.Cluster, moreSteps ...string) *model.Task {
	task := s.NewTask(model.OpCreateCluster, model.Entity{ID: cl.ID, Kind: "cluster"}, append([]string{stepClaim}, moreSteps...)...)
	task.ProjectID, task.TenantID = p.ID, p.TenantID
	return task
}

// transferLeases makes all addresses of a cluster and its nodes count against a tenant.
func (s *Service) transferLeases(tx *store.Tx, cl *model.Cluster, nodes []*model.VM, tenantID string) error {
	k, err := s.KindOf(cl)
	if err != nil {
		return err
	}
	leases := addons.Leases(cl)
	for _, name := range k.Addresses(cl) {
		leases = append(leases, model.Lease{SubnetID: cl.SubnetID, Address: cl.ExtendedProperties[admission.AddressProperty(name)], OwnerID: cl.ID})
	}
	for _, v := range nodes {
		for _, n := range v.Networks {
			leases = append(leases, n.Lease(v.ID))
		}
	}
	return ledger.TransferLeases(tx, s.Ledger, leases, ledger.Holder{TenantID: tenantID})
}

// claim moves a cluster, its nodes and its quota to the project of want.
func (s *Service) claim(tx *store.Tx, id string, want *model.Cluster) error {
	cl, err := store.Clusters.Get(tx, id)
	if err != nil || !available(cl) || !fits(s.Store, cl, want) {
		return cmp.Or(store.IgnoreNotFound(err), errTaken)
	}
	pool, err1 := store.WarmPools.Get(tx, cl.ProjectID)
	from, err2 := store.Projects.Get(tx, cl.ProjectID)
	to, err3 := store.Lookup(tx, store.Projects, want.ProjectID, model.CodeProjectNotFound)
	nodes, err4 := nodesOf(tx, id)
	cost, err5 := quota.Parse("reserved", cl.Reserved)
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
		return err
	}
	if err := cmp.Or(s.Ledger.Transfer(tx, nodes, to.TenantID), ledger.ReserveQuota(to, cost), s.Ledger.ReturnQuota(from, cl.Reserved)); err != nil {
		return err
	}
	if err := s.transferLeases(tx, cl, nodes, to.TenantID); err != nil {
		return err
	}
	for _, v := range nodes {
		v.ProjectID, v.RoleBindings = to.ID, nil
		if err := store.VMs.Put(tx, v); err != nil {
			return err
		}
	}
	for i, a := range want.AddOns {
		cl.AddOns[i].Values = a.Values // a value that is set stays when an upgrade changes its default
	}
	properties := maps.Clone(want.ExtendedProperties)
	maps.Copy(properties, cl.ExtendedProperties)
	cl.Warm, cl.WarmName, cl.Creator = false, cl.Name, want.Creator
	cl.ClusterOptions = want.ClusterOptions
	cl.Name, cl.ProjectID, cl.CreatedTime, cl.ExtendedProperties = want.Name, to.ID, want.CreatedTime, properties
	if err := datadisks.Transfer(tx, s.Ledger, cl, from, to); err != nil {
		return err
	}
	pool.Claimed, pool.Ready = pool.Claimed+1, max(0, pool.Ready-1)
	return errors.Join(store.Clusters.Put(tx, cl), store.Projects.Put(tx, from), store.Projects.Put(tx, to), store.WarmPools.Put(tx, pool))
}
