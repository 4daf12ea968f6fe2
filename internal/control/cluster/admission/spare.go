package admission

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// SpareOrder describes the spare nodes of a warm pool.
type SpareOrder struct{ request *Request }

// Spares returns the order for nodes like those of a role in the cluster that a spec describes.
func (c *Planner) Spares(p *model.Project, spec model.ClusterCreateSpec, role string) (SpareOrder, error) {
	r := &Request{Planner: c, project: p}
	if err := r.plan(spec); err != nil || len(r.absent) > 0 {
		return SpareOrder{}, cmp.Or(r.absent.err(), err)
	}
	if solo := c.SoloRole(role); solo != nil && solo.Type == r.cluster.Type {
		return SpareOrder{r}, narrowToSolo(r, *solo)
	}
	described := kind.Describe(r.kind)
	named := input.Find(described.Roles, role, func(o model.NodeRole) string { return o.Name })
	if named == nil {
		return SpareOrder{}, described.UnknownRole("spareRole", role)
	}
	return SpareOrder{r}, narrow(r, named.Name, named.Name)
}

// narrow leaves a request one node with a role, which is otherwise like those of the kind's role like.
func narrow(r *Request, role, like string) error {
	i := slices.IndexFunc(r.nodes, func(n kind.NodeSpec) bool { return n.Role == like })
	if i < 0 {
		return model.Errorf(model.CodeInvalidEntity, "spareRole: a cluster with these settings has no node of the role %s", like).
			WithAction("add --role %s=NUMBER", like)
	}
	n := r.nodes[i]
	r.nodes = []kind.NodeSpec{{Role: role, Flavor: n.Flavor, DiskFlavor: n.DiskFlavor, Workload: n.Workload}}
	return r.Price()
}

// Role returns the role as the kind spells it.
func (o SpareOrder) Role() string { return o.request.nodes[0].Role }

// Flavor returns that of the spares.
func (o SpareOrder) Flavor() string { return o.request.nodes[0].Flavor }

// Solo returns the role of spares for solo nodes, or nil.
func (o SpareOrder) Solo() *kind.SoloRole { return o.request.solo }

// Likeness returns that of the spares; see model.VM.Likeness.
func (o SpareOrder) Likeness() string { return likenessOf(o.request, 0) }

// Cost returns the quota that a cluster reserves for such a node.
func (o SpareOrder) Cost() quota.Set { return o.request.NodeCost }

// Subnets returns the subnets in which each spare has an address.
func (o SpareOrder) Subnets() []*model.Subnet {
	return append([]*model.Subnet{o.request.subnet}, o.request.additional...)
}

// Add stores one more spare with a plan, on a host that has few of the existing ones. It takes no
// room from other spares.
func (o SpareOrder) Add(ctx context.Context, w tasks.Writer, existing []*model.VM, steps []plan.Step) error {
	r := o.request
	wanted := r.placement()
	wanted.Yields, wanted.Nodes[0].SpreadBy = true, r.project.ID
	for _, v := range existing {
		wanted.Peers = append(wanted.Peers, placement.Peer{SpreadBy: r.project.ID, HostID: v.HostID})
	}
	return r.Ledger.Place(ctx, wanted, func(places []placement.Placement) error {
		return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
			v := r.newVMs(places)[0]
			v.Name, v.Spare = "spare-"+strings.ToLower(rand.Text()[:6]), true
			v.ClusterID, v.Tags, v.Hardened, v.Benchmark, v.Cost = "", nil, false, "", []model.QuotaLineItem{}
			if err := o.reserve(tx, v, places); err != nil {
				return err
			}
			return nodes.Plans.Put(tx, &plan.Plan{NodeID: v.ID, Steps: steps})
		})
	})
}

func (o SpareOrder) reserve(tx *store.Tx, v *model.VM, places []placement.Placement) error {
	r := o.request
	if _, err := store.Lookup(tx, store.WarmPools, r.project.ID, model.CodeWarmPoolNotFound); err != nil {
		return err
	}
	if err := checkExistence(tx, r); err != nil {
		return err
	}
	if err := r.Ledger.TakeCapacity(tx, places); err != nil {
		return err
	}
	if err := leaseAddresses(tx, r, []*model.VM{v}); err != nil {
		return err
	}
	return store.VMs.Put(tx, v)
}

// checkExistence makes a transaction depend on the flavors, the image and the subnets of a request.
func checkExistence(tx *store.Tx, r *Request) error {
	for _, f := range r.flavors {
		if _, err := store.Lookup(tx, store.Flavors, f.ID, model.CodeFlavorNotFound); err != nil {
			return err
		}
	}
	if _, err := deployment.NodeImage(tx, r.image.ID, r.cluster.Type); err != nil {
		return err
	}
	for _, s := range allSubnets(r) {
		if _, err := store.Lookup(tx, store.Subnets, s.ID, model.CodeNetworkNotFound); err != nil {
			return err
		}
	}
	return nil
}

// likenessOf returns the likeness that a requested node will have.
func likenessOf(r *Request, i int) string {
	v := model.VM{SourceImageID: r.image.ID, Workload: r.nodes[i].Workload, Reserved: resourcesOf(r, i), Networks: networksOf(r, r.nodes[i], model.HostFacts{})}
	v.Devices, v.Solo, v.Role = devicesOf(r, i), r.solo != nil, r.nodes[i].Role
	return v.Likeness()
}

// takeSpares turns the spares that placement has chosen into the new VMs that they stand in for. It
// returns the other VMs, which have yet to get addresses.
func takeSpares(tx *store.Tx, r *Request, created []*model.VM, places []placement.Placement) (fresh []*model.VM, _ error) {
	spares, err := ledger.TakeSpares(tx, r.Ledger, places, holderOf(r))
	if err != nil {
		return nil, err
	}
	for i, v := range created {
		spare := spares[i]
		if spare == nil {
			fresh = append(fresh, v)
			continue
		}
		spare.Networks[0].NoFloating = v.Networks[0].NoFloating // it depends on the cluster's subnet
		v.ID, v.Networks, v.Boot().ID, v.WasSpare = spare.ID, spare.Networks, spare.Boot().ID, true
		v.Size, v.Requested = spare.Size, spare.Requested
		if err := nodes.Rename(tx, v); err != nil {
			return nil, err
		}
	}
	return fresh, nil
}
