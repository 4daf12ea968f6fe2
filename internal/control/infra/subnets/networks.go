package subnets

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// segment identifies the network that Pleiad creates for a subnet. It is part of the network's
// name, which checkNeighbors keeps unique.
func segment(subnetID string) uint32 { return crc32.ChecksumIEEE([]byte(subnetID)) >> 8 }

// completeCreated fills in the port group, the gateway and the DNS server of a subnet whose
// network Pleiad creates.
func completeCreated(spec *model.SubnetCreateSpec, id string) error {
	if len(spec.PortGroups.Names) > 0 || spec.CIDR == "" {
		return model.Errorf(model.CodeInvalidNetworkConfig, "a subnet with hostId needs privateIpCidr and no portGroups")
	}
	spec.PortGroups.Names = []string{fmt.Sprintf("plnet%06x", segment(id))}
	if err := complete(spec); err != nil {
		return err
	}
	if spec.Gateway == "" {
		spec.Gateway = netip.MustParsePrefix(spec.CIDR).Addr().Next().String()
	}
	if len(spec.DNS) == 0 {
		spec.DNS = []string{spec.Gateway}
	}
	return nil
}

// checkGateway verifies that a subnet's host, if it has one, can create its network.
func checkGateway(tx *store.Tx, n *model.Subnet) error {
	if n.HostID == "" {
		return nil
	}
	h, err := store.Lookup(tx, store.Hosts, n.HostID, model.CodeHostNotFound)
	switch {
	case err != nil:
		return err
	case !h.Facts.CreatesNetworks:
		return model.Errorf(model.CodeUnsupported, "Pleiad cannot create networks on host %s", h.Title()).
			WithAction("create a port group or bridge with its own VLAN, and name it in portGroups")
	case !serves(h, n):
		return model.Errorf(model.CodeInvalidNetworkConfig, "hostId: host %s is dedicated to another tenant", h.Title()).WithAction("choose another host")
	case h.Unreachable() != nil:
		return h.Unreachable()
	}
	return nil
}

// serves reports whether VMs in a subnet may run on a host.
func serves(h *model.Host, n *model.Subnet) bool {
	return h.TenantID == "" || n.TenantID == "" || h.TenantID == n.TenantID
}

// tunneled reports whether tunnels connect the networks of two hosts.
func tunneled(r store.Reader, a, b string) bool {
	first, err1 := store.Hosts.Get(r, a)
	second, err2 := store.Hosts.Get(r, b)
	return err1 == nil && err2 == nil && first.Facts.Tunnels && second.Facts.Tunnels
}

// moveGateway makes another host the gateway of a subnet, unless that would cut off its VMs.
func moveGateway(tx *store.Tx, n *model.Subnet, to string) error {
	used, err := users(tx, n.ID)
	switch {
	case err != nil:
		return err
	case n.HostID == "":
		return model.Errorf(model.CodeInvalidNetworkConfig, "hostId: Pleiad has not created the network of subnet %s", n.Name).WithAction("create another subnet")
	case used != "" && !tunneled(tx, n.HostID, to):
		return model.Errorf(model.CodeInvalidNetworkState, "subnet %s has %s, and no tunnel connects the two hosts", n.Name, used).
			WithAction("configure tunnels on both hosts first")
	}
	n.HostID = to
	return checkGateway(tx, n)
}

// reaches reports whether VMs in one subnet may connect to another. The subnets of the system are
// open to all, and those of a tenant are connected with those of its projects.
func reaches(from, to *model.Subnet) bool {
	return to.TenantID == "" ||
		from.TenantID == to.TenantID && (from.ProjectID == "" || to.ProjectID == "" || from.ProjectID == to.ProjectID)
}

// networkOf returns a host's part of a subnet's network.
func networkOf(n *model.Subnet, hostID string, all []*model.Subnet) hypervisor.NetworkSpec {
	spec := hypervisor.NetworkSpec{Name: n.PortGroups.Names[0], Segment: segment(n.ID)}
	if hostID != n.HostID {
		return spec
	}
	gateway := netip.MustParseAddr(n.Gateway)
	spec.Gateway, spec.GatewayMAC = netip.PrefixFrom(gateway, netip.MustParsePrefix(n.CIDR).Bits()), ledger.MAC(gateway)
	for _, o := range all {
		if o.CIDR == "" {
			continue
		}
		addresses := o.CIDR
		if o.TenantID == "" { // the rest of a shared network may have users and servers
			addresses = o.RangeStart + "-" + o.RangeEnd
		}
		if !reaches(o, n) {
			spec.DenyFrom = append(spec.DenyFrom, addresses)
		}
		if !reaches(n, o) {
			spec.DenyTo = append(spec.DenyTo, addresses)
		}
	}
	return spec
}

// Sessions gives access to the drivers of hosts.
type Sessions interface {
	Reach(ctx context.Context, h *model.Host) (hypervisor.Driver, error)
}

// Networks maintains the networks that Pleiad creates on hosts.
type Networks struct {
	tasks.Base
	Hosts Sessions
	Owner string // id of this installation
}

// Sync gives a host the networks that it is the gateway of or has a tunnel to, and deletes the
// others. It is part of the host's health check, because both write the host's facts.
func (r *Networks) Sync(ctx context.Context, w *reconcile.Writer, hostID string) error {
	h, err := store.Hosts.Get(r.Store, hostID)
	if err != nil || !h.Facts.CreatesNetworks || h.Unreachable() != nil {
		return store.IgnoreNotFound(err)
	}
	driver, err := r.Hosts.Reach(ctx, h)
	d, ok := driver.(hypervisor.Networks)
	if err != nil || !ok {
		return err
	}
	all, _, err := store.Subnets.List(r.Store, store.Query{})
	if err != nil {
		return err
	}
	var wanted []*model.Subnet
	var names []string
	for _, n := range all {
		if n.HostID == h.ID || n.HostID != "" && serves(h, n) && tunneled(r.Store, n.HostID, h.ID) {
			wanted, names = append(wanted, n), append(names, n.PortGroups.Names...)
		}
	}
	// Delete first, because a new network may have the addresses of a deleted one.
	deleted, err := d.PruneNetworks(ctx, r.Owner, names)
	if len(deleted) > 0 {
		err = errors.Join(err, w.Update(ctx, func(tx *store.Tx) error { return setNetworks(tx, h.ID, deleted, false) }))
	}
	for _, n := range wanted {
		spec := networkOf(n, h.ID, all)
		spec.Owner = r.Owner
		failure := d.EnsureNetwork(ctx, spec)
		err = errors.Join(err, failure)
		if n.State == model.StateCreating || !slices.Contains(h.Facts.Networks, spec.Name) {
			err = errors.Join(err, w.Update(ctx, func(tx *store.Tx) error { return r.record(tx, h.ID, n.ID, failure) }))
		}
	}
	return err
}

// record stores the result of creating a subnet's network on a host. A new subnet is removed if
// its gateway cannot create the network.
func (r *Networks) record(tx *store.Tx, hostID, subnetID string, failure error) error {
	n, err := store.Subnets.Get(tx, subnetID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if failure == nil {
		err = setNetworks(tx, hostID, n.PortGroups.Names, true)
	}
	switch {
	case err != nil || n.State != model.StateCreating || n.HostID != hostID:
		return err
	case failure != nil:
		return errors.Join(store.Subnets.Delete(tx, n.ID), r.EndOpen(tx, n.ID, opCreate, r.Explain(failure)))
	}
	n.State = model.StateReady
	return errors.Join(store.Subnets.Put(tx, n), r.EndOpen(tx, n.ID, opCreate, nil))
}

// setNetworks records that a host has some networks, or no longer has them.
func setNetworks(tx *store.Tx, hostID string, names []string, present bool) error {
	h, err := store.Hosts.Get(tx, hostID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	h.Facts.Networks = slices.DeleteFunc(h.Facts.Networks, func(name string) bool { return slices.Contains(names, name) })
	if present {
		h.Facts.Networks = append(h.Facts.Networks, names...)
	}
	return store.Hosts.Put(tx, h)
}
