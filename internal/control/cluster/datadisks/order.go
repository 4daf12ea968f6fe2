package datadisks

import (
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// Order holds the data disks of a request for nodes. A node and its disk are placed as one, so that
// they share a host and a datastore. The zero value gives a new disk to every node that needs one.
type Order struct {
	heirs map[string]*inheritance // by the name of the node
	costs map[string]quota.Set    // of the new disks, by the name of the node
}

// inheritance is what a requested node takes over from the node that it succeeds.
type inheritance struct {
	from *model.VM   // nil if the disk is that of a deleted cluster
	disk *model.Disk // nil if that node has none
	// near, if set, are the hosts that can attach the disk without a copy. The node must be on one of them.
	near []string
	// unfit are the hosts that the disk cannot move to.
	unfit []string
}

// Succeed lets a requested node of the same group inherit the disk of a leaving node, in place of a
// new one. It must precede Price.
func (o *Order) Succeed(r store.Reader, requested []kind.NodeSpec, old *model.VM) error {
	i := slices.IndexFunc(requested, func(n kind.NodeSpec) bool { return n.Pool == old.Pool && o.heirs[n.Name] == nil })
	if i < 0 {
		return nil
	}
	d, err := find(r, old)
	if err != nil {
		return err
	}
	heir := &inheritance{from: old, disk: d}
	if d != nil && !d.Blank {
		if heir.unfit, err = unfitHosts(r, d); err != nil {
			return err
		}
	}
	if o.heirs == nil {
		o.heirs = map[string]*inheritance{}
	}
	o.heirs[requested[i].Name] = heir
	return nil
}

// Adopt gives requested nodes, by name, the disks of a deleted cluster in place of new ones. It must precede Price.
func (o *Order) Adopt(r store.Reader, disks map[string]*model.Disk) (err error) {
	o.heirs = map[string]*inheritance{}
	for name, d := range disks {
		heir := &inheritance{disk: d, near: ledger.HostsOf(r, d)}
		if heir.unfit, err = unfitHosts(r, d); err != nil {
			return err
		}
		o.heirs[name] = heir
	}
	return nil
}

// AllowCopies lets adopted disks move to other hosts if the request does not fit otherwise.
func (o *Order) AllowCopies(requested []kind.NodeSpec, fits func() bool) {
	if len(o.heirs) == 0 || fits() {
		return
	}

	near := map[string][]string{}
	for name, heir := range o.heirs {
		near[name], heir.near = heir.near, nil
	}
	for _, n := range requested {
		if heir := o.heirs[n.Name]; heir != nil {
			if heir.near = near[n.Name]; !fits() {
				heir.near = nil
			}
		}
	}
}

// unfitHosts returns the ids of the hosts that cannot use a copy of a disk.
func unfitHosts(r store.Reader, d *model.Disk) (unfit []string, err error) {
	from, err := store.Hosts.Get(r, d.HostID)
	if err != nil {
		return nil, err
	}
	all, _, err := store.Hosts.List(r, store.Query{})
	for _, h := range all {
		movable := from.Facts.Supports(model.CapabilityDiskMoves) && h.Facts.Supports(model.CapabilityDiskMoves)
		if !h.SameHypervisor(from) || !movable && !slices.Contains(ledger.HostsOf(r, d), h.ID) {
			unfit = append(unfit, h.ID)
		}
	}
	return unfit, err
}

// AvoidCopy keeps a successor on the hosts that have its disk, if the request still fits then. If
// the predecessor never registered there, those hosts are only the last resort.
func (o *Order) AvoidCopy(r store.Reader, n kind.NodeSpec, fits func() bool) {
	heir := o.heirs[n.Name]
	if heir == nil || heir.disk == nil {
		return
	}
	if _, err := nodes.Enrollments.Get(r, heir.from.ID); errors.Is(err, store.ErrNotFound) && fits() {
		return
	}
	heir.near = ledger.HostsOf(r, heir.disk)
	if !fits() {
		heir.near = nil
	}
}

func (o *Order) isNew(n kind.NodeSpec) bool { return n.DataDisk.SizeGB > 0 && o.heirs[n.Name] == nil }

// Price returns total plus the cost of the new disks.
func (o *Order) Price(r store.Reader, requested []kind.NodeSpec, total quota.Set) (quota.Set, error) {
	o.costs = map[string]quota.Set{}
	for _, n := range requested {
		if !o.isNew(n) {
			continue
		}
		cost, err := costOf(r, n.DataDisk.SizeGB)
		if err != nil {
			return nil, err
		}
		if total, err = total.Add(cost); err != nil {
			return nil, err
		}
		o.costs[n.Name] = cost
	}
	return total, nil
}

// room returns the bytes that a node's host must have for its disk.
func (o *Order) room(n kind.NodeSpec) int64 {
	switch heir := o.heirs[n.Name]; {
	case n.DataDisk.SizeGB == 0, heir != nil && heir.near != nil:
		return 0
	case heir != nil && heir.disk != nil:
		return heir.disk.Reserved().Disk
	}
	return int64(n.DataDisk.SizeGB) << 30
}

// Require adds the requirements of a node's disk to those of the node.
func (o *Order) Require(n kind.NodeSpec, node *placement.Node) {
	node.OtherDisks = o.room(n)
	node.Resources.Disk += node.OtherDisks
	if heir := o.heirs[n.Name]; heir != nil {
		node.Hosts, node.NotHosts = heir.near, heir.unfit
	}
}

// Split separates the places of the nodes from those of their new disks. The room for an inherited
// disk is reserved only when that moves.
func (o *Order) Split(requested []kind.NodeSpec, places []placement.Placement) (vms, disks []placement.Placement) {
	vms = slices.Clone(places)
	for i, n := range requested {
		room := model.Capacity{Disk: o.room(n)}
		vms[i].Resources.Disk -= room.Disk
		if o.isNew(n) {
			disk := places[i]
			disk.Resources, disk.Size, disk.SpareID = room, model.MachineSize{}, ""
			disks = append(disks, disk)
		}
	}
	return vms, disks
}

// Store gives each new VM its disk. The caller has reserved the cost and the space.
func (o *Order) Store(tx *store.Tx, b tasks.Base, cl *model.Cluster, created []*model.VM) (err error) {
	for _, v := range created {
		switch heir := o.heirs[v.Name]; {
		case heir == nil && v.DataDisk.SizeGB > 0:
			err = add(tx, b, cl, v, v.Datastore, o.costs[v.Name].Lines())
		case heir != nil && heir.from == nil:
			err = adopt(tx, cl, v, heir.disk.ID)
		case heir != nil && (heir.disk != nil || heir.from.DataDisk.SizeGB > 0): // it may have got a disk since
			err = HandOver(tx, cl, heir.from, v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
