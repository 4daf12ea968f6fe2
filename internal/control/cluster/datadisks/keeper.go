package datadisks

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

const opAttach = "ATTACH_DISK"

// errStale means that a decision was based on records that have changed since. The change wakes the cluster.
var errStale = model.Errorf(model.CodeConcurrentTask, "the cluster changed in the meantime")

// Keeper works on data disks for the reconciler of clusters. It only writes records, and never waits for a host.
type Keeper struct {
	tasks.Base
	tasks.Writer
	Ledger *ledger.Ledger
}

// Tend starts whatever the data disks of a cluster need next. nodes are all its VMs, and holders come from its kind.
func (k *Keeper) Tend(ctx context.Context, cl *model.Cluster, nodes []*model.VM, holders []kind.Holder) (Status, error) {
	cl, all, err := k.record(ctx, cl, nodes, holders)
	if err != nil || len(all) == 0 && !slices.ContainsFunc(nodes, func(v *model.VM) bool { return needsDisk(cl, v) }) {
		return Status{}, err
	}
	s, err := k.observe(cl, nodes, all)
	if err != nil {
		return Status{}, err
	}

	copies := s.healthyCopies(holders)
	steps := make([]step, len(s.nodes))
	for i, n := range s.nodes {
		if steps[i], err = k.take(ctx, cl, n, s.next(n), copies); err != nil {
			return Status{}, err
		}
	}
	status := s.summarize(steps)
	for _, d := range all {
		if slices.ContainsFunc(nodes, func(v *model.VM) bool { return v.ID == d.NodeID && v.DataDisk.SizeGB > 0 }) {
			continue
		}
		status.Busy = status.Busy || len(d.Cost) > 0
		if d.Deleting || len(d.VMs) > 0 {
			continue
		}
		if err := k.UpdateLedgers(ctx, func(tx *store.Tx) error { return k.dismiss(tx, d, copies) }); err != nil && !isTransient(err) {
			return Status{}, err
		}
	}
	return status, nil
}

// take carries out a step, and turns a refusal into its trouble.
func (k *Keeper) take(ctx context.Context, cl *model.Cluster, n node, st step, copies []string) (step, error) {
	var err error
	switch st.action {
	case none:
	case create:
		err = k.create(ctx, cl, n, disks.Reason{Text: st.loss, HealthyCopies: copies})
	case attach:
		service := vms.Service{Base: k.Base, Writer: k.Writer, Ledger: k.Ledger}
		_, err = service.Attach(ctx, cl.ID, n.vm.ID, model.VMDiskOperation{DiskID: n.disk.ID, Arguments: map[string]string{"path": n.vm.DataDisk.Path}})
	}
	switch {
	case err == nil || isTransient(err):
		return st, nil
	case model.AsError(err).Code == model.CodeInternalError || ctx.Err() != nil:
		return st, err
	}
	return step{trouble: model.AsError(err)}, nil
}

// isTransient reports whether an operation was refused because a node or a disk is busy, or has just changed.
func isTransient(err error) bool {
	return slices.Contains([]model.Code{model.CodeConcurrentTask, model.CodeStateError, model.CodeVMNotFound, model.CodeDiskNotFound}, model.AsError(err).Code)
}

// create gives a node a blank disk. If the node had another one, the new disk inherits its quota.
// The reason has a text if that other disk has been in use.
func (k *Keeper) create(ctx context.Context, cl *model.Cluster, n node, loss disks.Reason) error {
	p, err := store.Lookup(k.Store, store.Projects, cl.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	vm := *n.vm
	if n.disk != nil {
		vm.DataDisk.SizeGB = n.disk.CapacityGB // the size that the quota is for
	}
	room := placement.Node{Name: vm.Name, Resources: model.Capacity{Disk: int64(vm.DataDisk.SizeGB) << 30}, Hosts: []string{vm.HostID}}
	room.Follows = true
	request := placement.Request{Tenant: placement.Tenant{ID: p.Occupant()}, Nodes: []placement.Node{room}}
	return k.Ledger.Place(ctx, request, func(places []placement.Placement) error {
		return k.UpdateLedgers(ctx, func(tx *store.Tx) error {
			cl, err := checkCurrent(tx, n)
			if err != nil {
				return err
			}
			cost, err := k.pay(tx, cl, n, loss)
			if err != nil {
				return err
			}
			if err := k.Ledger.TakeCapacity(tx, places); err != nil {
				return err
			}
			if loss.Text != "" {
				if err := history.NoteNode(tx, &vm, vm.Name+" gets an empty data disk: "+loss.Text, k.Now()); err != nil {
					return err
				}
			}
			return add(tx, k.Base, cl, &vm, places[0].Datastore, cost)
		})
	})
}

// checkCurrent returns a node's cluster, unless the node or its disk has changed since it was observed.
func checkCurrent(tx *store.Tx, n node) (*model.Cluster, error) {
	cl, err := store.Clusters.Get(tx, n.vm.ClusterID)
	if err != nil {
		return nil, err
	}
	vm, err := store.Lookup(tx, store.VMs, n.vm.ID, model.CodeVMNotFound)
	if err != nil {
		return nil, err
	}
	d, err := find(tx, vm)
	if err != nil {
		return nil, err
	}
	sameDisk := d == nil && n.disk == nil || d != nil && n.disk != nil && d.ID == n.disk.ID && d.Blank == n.disk.Blank
	if cl.State == model.ClusterPendingDelete || !needsDisk(cl, vm) || !sameDisk {
		return nil, errStale
	}
	return cl, nil
}

// pay finds the quota for a node's new disk. It gives up the node's previous disk, or else charges the project.
func (k *Keeper) pay(tx *store.Tx, cl *model.Cluster, n node, why disks.Reason) ([]model.QuotaLineItem, error) {
	if n.disk == nil {
		cost, err := costOf(tx, n.vm.DataDisk.SizeGB)
		if err != nil {
			return nil, err
		}
		return cost.Lines(), charge(tx, cl.ProjectID, cost)
	}
	old, err := store.Disks.Get(tx, n.disk.ID)
	if err != nil {
		return nil, err
	}
	cost := old.Cost
	old.Cost = []model.QuotaLineItem{}
	return cost, k.gate().GiveUp(tx, cl, old, why)
}

func (k *Keeper) gate() disks.Gate { return disks.Gate{Base: k.Base, Ledger: k.Ledger} }

func charge(tx *store.Tx, projectID string, cost quota.Set) error {
	p, err := store.Projects.Get(tx, projectID)
	if err != nil {
		return err
	}
	if err := ledger.ReserveQuota(p, cost); err != nil {
		return err
	}
	return store.Projects.Put(tx, p)
}

// dismiss gives up a disk whose node is gone. If the node exists, but its role has no disk in the
// cluster's new image, the project keeps the data.
func (k *Keeper) dismiss(tx *store.Tx, was *model.Disk, copies []string) error {
	d, err := store.Lookup(tx, store.Disks, was.ID, model.CodeDiskNotFound)
	if err != nil {
		return err
	}
	cl, err := store.Clusters.Get(tx, was.ClusterID)
	if err != nil {
		return err
	}
	// The deletion of a cluster removes its nodes too, but may keep their disks.
	if cl.State == model.ClusterPendingDelete || d.NodeID != was.NodeID || len(d.VMs) > 0 {
		return errStale
	}
	vm, err := store.VMs.Get(tx, d.NodeID)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return k.gate().GiveUp(tx, cl, d, disks.Reason{Text: "its node was removed", HealthyCopies: copies})
	case err != nil:
		return err
	case vm.DataDisk.SizeGB > 0:
		return errStale
	}
	return disks.LeaveBehind(tx, d, cl)
}
