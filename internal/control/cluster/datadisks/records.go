package datadisks

import (
	"errors"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// costOf returns the quota that a new data disk takes.
func costOf(r store.Reader, sizeGB int) (quota.Set, error) {
	spec := disks.VolumeFlavor()
	f, err := store.Flavors.Find(r, "name", store.Key(spec.Kind, spec.Name))
	if err == nil {
		spec.Cost = f.Cost
	} else if !errors.Is(err, store.ErrNotFound) {
		return nil, err
	}
	return quota.DiskCost(spec.Kind, spec.Name, spec.Cost, sizeGB)
}

// add stores a blank disk for a node, on the node's host. The caller has reserved its cost and its space.
func add(tx *store.Tx, b tasks.Base, cl *model.Cluster, node *model.VM, datastore string, cost []model.QuotaLineItem) error {
	flavor := disks.VolumeFlavor()
	_, err := store.Flavors.Find(tx, "name", store.Key(flavor.Kind, flavor.Name))
	if errors.Is(err, store.ErrNotFound) {
		err = store.Flavors.Put(tx, tenancy.NewFlavor(flavor, b.Now()))
	}
	if err != nil {
		return err
	}
	d := &model.Disk{
		Meta: b.NewMeta(disks.Kind, ""), State: model.DiskCreating, Blank: true, Data: model.DiskData{Empty: true}, VMs: []string{},
		Flavor: flavor.Name, Cost: cost, CapacityGB: node.DataDisk.SizeGB,
		ProjectID: cl.ProjectID, ClusterID: cl.ID, ClusterName: cl.Name, NodeID: node.ID, Claim: claim(cl, node),
	}
	d.Name = fmt.Sprintf("%s-data-%s", node.Role, d.ID[len(d.ID)-8:]) // ids differ most at their end
	d.SetPlace(model.DiskPlace{Host: node.Host, HostID: node.HostID, Datastore: datastore, Volume: d.ID})
	return store.Disks.Put(tx, d)
}

// claim tells users which node had a disk, even after the cluster is deleted.
func claim(cl *model.Cluster, node *model.VM) string { return cl.Name + "/" + node.Name }

// ofCluster returns the data disks of a cluster, including those that are being deleted.
func ofCluster(r store.Reader, clusterID string) ([]*model.Disk, error) {
	all, _, err := store.Disks.List(r, store.Query{Index: "clusterId", Value: clusterID})
	return slices.DeleteFunc(slices.Clone(all), func(d *model.Disk) bool { return !d.IsDataDisk() }), err
}

// find returns the disk that a node has or is waiting for, or nil.
func find(r store.Reader, node *model.VM) (*model.Disk, error) {
	all, err := ofCluster(r, node.ClusterID)
	return diskOf(all, node), err
}

func diskOf(all []*model.Disk, node *model.VM) *model.Disk {
	for _, d := range all {
		if d.NodeID == node.ID && !d.Deleting {
			return d
		}
	}
	return nil
}

// HandOver promises a node's disk, if it has one, to its successor. The disk stays attached until the
// node is deleted.
func HandOver(tx *store.Tx, cl *model.Cluster, from, to *model.VM) error {
	d, err := find(tx, from)
	if d == nil || err != nil {
		return err
	}
	promised := *d
	promised.NodeID, promised.Claim = to.ID, claim(cl, to)
	return store.Disks.Put(tx, &promised)
}

// adopt makes a disk that has a deleted cluster's data the data disk of a new node.
func adopt(tx *store.Tx, cl *model.Cluster, node *model.VM, diskID string) error {
	d, err := store.Disks.Get(tx, diskID)
	if err != nil {
		return err
	}

	d.SetCluster(cl)
	d.NodeID, d.Claim, d.Data = node.ID, claim(cl, node), model.DiskData{Group: node.Pool}
	return store.Disks.Put(tx, d)
}

// Transfer moves the data disks of a claimed warm cluster, and their quota, to its new project. The
// caller stores the projects.
func Transfer(tx *store.Tx, l *ledger.Ledger, cl *model.Cluster, from, to *model.Project) error {
	all, err := ofCluster(tx, cl.ID)
	if err != nil {
		return err
	}
	for _, d := range all {
		cost, err := quota.Parse("cost", d.Cost)
		if err != nil {
			return err
		}
		if err := ledger.ReserveQuota(to, cost); err != nil {
			return err
		}
		if err := l.ReturnQuota(from, d.Cost); err != nil {
			return err
		}
		moved := *d
		moved.ProjectID = to.ID
		moved.SetCluster(cl)
		if err := store.Disks.Put(tx, &moved); err != nil {
			return err
		}
	}
	return nil
}
