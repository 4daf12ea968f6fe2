package admission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/copies"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// Request describes new nodes of a cluster before they are stored.
type Request struct {
	*Planner
	// NodeCost is the part of Cost that the cluster holds. Each data disk holds its own.
	NodeCost quota.Set
	// Disks are the data disks of the nodes.
	Disks  datadisks.Order
	source copies.Source
	// Accounts are those of a new cluster at registries and proxies.
	Accounts model.Accounts

	kind    kind.Kind
	project *model.Project

	cluster    *model.Cluster
	image      *model.Image
	subnet     *model.Subnet
	additional []*model.Subnet   // of the nodes' further interfaces
	ofPools    []*model.Subnet   // of the pools that are not in subnet
	solo       *kind.SoloRole    // if the node will belong to no cluster
	replacing  bool              // the node succeeds one that is about to be deleted
	given      map[string]string // user-chosen addresses, by name
	nodes      []kind.NodeSpec
	peers      []placement.Peer         // the cluster's existing nodes
	flavors    map[string]*model.Flavor // by kind and name
	costs      []quota.Set              // cost per node
	cost       quota.Set                // total cost
	absent     shortages                // what operators must provide first; see without
}

// Check returns one error that lists every unmet requirement, so that the user can fix them all
// at once. It reserves nothing.
func (r *Request) Check(ctx context.Context) error {
	missing := r.sumCosts()
	priced := len(missing) == 0
	if priced {
		missing.add(checkFit(r))
		missing.add(ledger.CheckQuota(r.project, r.cost))
	}
	if len(missing) == 0 {
		return nil // capacity and addresses are checked when they are reserved
	}
	if priced {
		missing.add(r.Ledger.CheckCapacity(ctx, r.placement()))
	}
	missing.add(r.checkAddresses())
	return missing.err()
}

// Place finds hosts for the nodes and calls commit with them.
func (r *Request) Place(ctx context.Context, commit func([]placement.Placement) error) error {
	err := r.Ledger.Place(ctx, r.placement(), commit)
	if errors.Is(err, store.ErrTooLarge) {
		return model.Errorf(model.CodeInsufficientCapacity, "%d nodes at once do not fit into one transaction of the store's etcd", len(r.nodes)).
			With("nodes", fmt.Sprint(len(r.nodes))).
			WithAction("create a smaller cluster and resize it in steps; or start an external etcd with a larger --max-request-bytes")
	}
	if ledger.IsOverLimit(err) { // it counts only some of the request's addresses
		return cmp.Or(r.checkAddresses(), err)
	}
	missing := shortages{err}
	if err == nil || !isShortage(err) {
		return err
	}
	missing.add(r.checkAddresses())
	return missing.err()
}

// shortages are the reasons why a request cannot be satisfied.
type shortages []error

// isShortage reports whether an error says that something does not exist, or that there is
// not enough of it.
func isShortage(err error) bool {
	return slices.Contains([]model.Code{
		model.CodeFlavorNotFound, model.CodeQuotaError, model.CodeInsufficientCapacity, model.CodeNotEnoughCPU, model.CodeNotEnoughMemory,
		model.CodeNotEnoughDatastore, model.CodeHostLimits, model.CodeUnfulfillableAffinities, model.CodeNoSuchResource,
	}, model.AsError(err).Code)
}

// add records an error unless it is a duplicate. Only shortages are combined, so that another
// type of error never hides the first one.
func (s *shortages) add(err error) {
	if err == nil || len(*s) > 0 && (!isShortage((*s)[0]) || !isShortage(err)) {
		return
	}
	message := model.AsError(err).Message
	if !slices.ContainsFunc(*s, func(o error) bool { return model.AsError(o).Message == message }) {
		*s = append(*s, err)
	}
}

// err combines the shortages into one error, or returns nil if there are none.
func (s shortages) err() error {
	if len(s) == 0 {
		return nil
	}
	if len(s) == 1 {
		return s[0]
	}
	out := *model.AsError(s[0])
	out.Data = map[string]string{}
	var messages, actions, codes []string
	for _, err := range slices.Backward(s) { // the first error's data takes precedence
		for k, v := range model.AsError(err).Data {
			out.Data[k] = v
		}
	}
	for i, err := range s {
		e := model.AsError(err)
		messages = append(messages, fmt.Sprintf("(%d) %s", i+1, e.Message))
		codes = append(codes, string(e.Code))
		if e.Action != "" && !slices.Contains(actions, e.Action) {
			actions = append(actions, e.Action)
		}
	}
	out.Data["lacks"] = strings.Join(codes, ",")
	out.Message = fmt.Sprintf("%d requirements are not met: %s", len(s), strings.Join(messages, "; "))
	out.Action = strings.Join(actions, "; ")
	return &out
}

// sumCosts computes what the nodes cost, and returns an error for each flavor that does not exist.
func (r *Request) sumCosts() (errs shortages) {
	r.flavors = map[string]*model.Flavor{}
	r.cost = quota.Set{}
	add := func(total *quota.Set, flavorKind, name, field string, cost func(*model.Flavor) (quota.Set, error)) {
		at := store.Key(flavorKind, name)
		f, known := r.flavors[at]
		if !known {
			var err error
			if f, err = tenancy.FlavorNamed(r.Store, flavorKind, name, field); err != nil {
				if f = r.flavorAbsent(flavorKind, name); f == nil {
					errs.add(err)
				}
			}
			r.flavors[at] = f // nil if it does not exist, so that it is reported once
		}
		if f == nil {
			return
		}
		c, err := cost(f)
		if err == nil {
			*total, err = total.Add(c)
		}
		if err != nil {
			errs.add(err)
		}
	}
	for _, n := range r.nodes {
		cost := quota.Set{}
		add(&cost, model.FlavorVM, n.Flavor, "flavor of role "+n.Role, quota.VMCost)
		if n.DiskFlavor != "" {
			add(&cost, model.FlavorEphemeralDisk, n.DiskFlavor, "diskFlavor of role "+n.Role, func(f *model.Flavor) (quota.Set, error) {
				return quota.DiskCost(f.Kind, f.Name, f.Cost, r.cluster.NodeDiskGB())
			})
		}
		r.costs = append(r.costs, cost)
		var err error
		if r.cost, err = r.cost.Add(cost); err != nil {
			errs.add(err)
		}
	}
	var err error
	r.NodeCost = r.cost
	r.cost, err = r.Disks.Price(r.Store, r.nodes, r.NodeCost)
	errs.add(err)
	return errs
}

// placement returns the placement request for the nodes.
func (r *Request) placement() placement.Request {
	out := placement.Request{Tenant: placement.Tenant{ID: r.project.Occupant()}, Peers: r.peers, InAdvance: r.project.WarmFor != ""}
	control := kind.Describe(r.kind).RoleIn(model.GroupControlPlane)
	for i, n := range r.nodes {
		node := placement.Node{
			Name: n.Name, Resources: resourcesOf(r, i), Devices: devicesOf(r, i),
			Image: placement.Image{ID: r.image.ID, Architecture: r.image.Node.Architecture, Formats: r.image.Formats},
			Tags:  []string{model.UsageCloud},
		}
		for _, s := range subnetsOf(r, n) {
			node.Networks = append(node.Networks, s.PortGroups.Names)
		}
		if control != nil && n.Role == control.Name && len(r.kind.Addresses(r.cluster)) > 0 {
			node.Needs = []model.Capability{model.CapabilityFloatingAddresses}
		}
		if r.solo != nil {
			node.Needs = []model.Capability{model.CapabilityStandaloneVMs}
		}
		if p := r.cluster.Pool(n.Pool); p != nil {
			node.Tags = append(node.Tags, model.HostLabelTexts(p.HostLabels)...)
			if p.ZoneID != "" {
				node.Zones = []string{p.ZoneID}
			}
		}
		if n.SpreadBy != "" {
			node.SpreadBy, node.Apart = r.spreadLabel(n), r.cluster.AntiAffinity == model.StrictAntiAffinity
		}
		if r.hasRange() && r.project.WarmFor == "" { // one pool does not fill itself from another
			node.Likeness = likenessOf(r, i)
		}
		node.MustSpread = n.SpreadBy != "" && (n.Pool == "" || n.Pool == model.ServiceGroup)
		r.Disks.Require(n, &node)
		if n.Pool == "" && len(node.Hosts) == 0 {
			node.Hosts = controlHosts(r)
		}
		out.Nodes = append(out.Nodes, node)
	}
	return out
}

// resourcesOf returns what a requested node needs on its host, without a data disk.
func resourcesOf(r *Request, i int) model.Capacity {
	resources := quota.Capacity(r.costs[i])
	if resources.Disk == 0 {
		resources.Disk = int64(r.cluster.NodeDiskGB()) << 30
	}
	return resources
}

// devicesOf returns the devices of a requested node's flavor.
func devicesOf(r *Request, i int) model.Devices {
	if f := r.flavors[store.Key(model.FlavorVM, r.nodes[i].Flavor)]; f != nil {
		return f.Devices
	}
	return nil
}

// spreadLabel returns the label by which placement spreads nodes like n over hosts.
func (r *Request) spreadLabel(n kind.NodeSpec) string { return r.cluster.ID + "/" + n.SpreadBy }

// Reserve takes quota, capacity and addresses in a transaction, and stores the nodes. It also
// leases the floating addresses listed in names.
func (r *Request) Reserve(tx *store.Tx, places []placement.Placement, names ...string) error {
	cl := r.cluster
	p, err := store.Lookup(tx, store.Projects, r.project.ID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	if err := ledger.ReserveQuota(p, r.cost); err != nil {
		return err
	}
	if err := checkExistence(tx, r); err != nil {
		return err
	}
	if err := checkForwarded(tx, r); err != nil {
		return err
	}
	places, ofDisks := r.Disks.Split(r.nodes, places)
	created := r.newVMs(places)
	fresh, err := takeSpares(tx, r, created, places)
	if err != nil {
		return err
	}
	if err := r.Ledger.TakeCapacity(tx, slices.Concat(places, ofDisks)); err != nil {
		return err
	}
	if err := r.Disks.Store(tx, r.Base, cl, created); err != nil {
		return err
	}
	if err := leaseAddresses(tx, r, fresh, names...); err != nil {
		return err
	}
	for _, v := range created {
		if v.Pool == "" { // the control plane
			v.Networks[0].Floating = r.floating()
		}
		if err := store.VMs.Put(tx, v); err != nil {
			return err
		}
	}
	if len(r.Accounts) > 0 {
		if err := deployment.PutAccounts(tx, cl.ID, r.Accounts); err != nil {
			return err
		}
	}
	return store.Projects.Put(tx, p)
}

// newVMs returns the VM records of the placed nodes, without addresses.
func (r *Request) newVMs(places []placement.Placement) []*model.VM {
	described := kind.Describe(r.kind)
	out := make([]*model.VM, len(r.nodes))
	for i, n := range r.nodes {
		p, requested := places[i], resourcesOf(r, i)
		host, err := store.Hosts.Get(r.Store, p.HostID)
		if err != nil {
			host = &model.Host{} // only its name and networks are used; the ledger decides
		}
		v := &model.VM{
			Meta: r.NewMeta("vm", n.Name), State: model.VMCreating, Flavor: n.Flavor, Cost: r.costs[i].Lines(),
			ProjectID: r.project.ID, SourceImageID: r.image.ID,
			Host:      host.Title(),
			ClusterID: r.cluster.ID, Role: n.Role, Pool: n.Pool, Number: n.Number, Workload: n.Workload,
			Hardened: r.cluster.Hardened, Benchmark: r.cluster.Benchmark,
			DataDisk: model.NodeDataDisk(n.DataDisk), Solo: r.solo != nil,
			AttachedDisks: []model.AttachedDisk{{
				ID: tasks.NewID(), Name: "root", Kind: model.FlavorEphemeralDisk, Flavor: n.DiskFlavor,
				State: model.DiskAttached, CapacityGB: int(requested.Disk >> 30), BootDisk: true,
			}},
		}
		v.Tags = []string{"cluster:" + r.cluster.ID, "cluster:" + r.cluster.ID + ":" + photonNodeType(described, n)}
		v.Networks = networksOf(r, n, host.Facts)
		p.Assign(v, requested)
		out[i] = v
	}
	return out
}

// extend finds the nodes that an existing cluster is missing, and the existing nodes that
// placement should keep them apart from.
func (r *Request) extend(here map[string]*model.VM) (err error) {
	cl := r.cluster
	if r.image, err = store.Lookup(r.Store, store.Images, cl.ImageID, model.CodeImageNotFound); err != nil {
		return err
	}
	if err := r.kind.Validate(cl, r.image.Node); err != nil {
		return err
	}
	if r.subnet, err = store.Lookup(r.Store, store.Subnets, cl.SubnetID, model.CodeNetworkNotFound); err != nil {
		return err
	}
	if err := r.findAdditional(); err != nil {
		return err
	}
	if err := findPoolSubnets(r); err != nil {
		return err
	}
	for _, n := range r.kind.Nodes(cl) {
		if v := here[n.Name]; v == nil {
			r.nodes = append(r.nodes, n)
		} else if n.SpreadBy != "" {
			r.peers = append(r.peers, placement.Peer{SpreadBy: r.spreadLabel(n), HostID: v.HostID})
		}
	}
	return nil
}
