package ledger

import (
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A disk on a shared datastore is recorded under one host, whose ledger reserves its space. The
// usage of the datastore is the sum over the ledgers of all hosts that have it.

// SharedDatastore returns the shared datastore that a host knows by a name, or nil.
func SharedDatastore(r store.Reader, hostID, name string) *model.Datastore {
	all, _, _ := store.Datastores.List(r, store.Query{Index: "hostId", Value: hostID}) // fails only for an unknown index
	for _, d := range all {
		if slices.Contains(d.Mounts, model.Mount{HostID: hostID, Name: name}) {
			return d
		}
	}
	return nil
}

// sharedUsage returns the bytes that all hosts have reserved on a shared datastore.
func sharedUsage(r store.Reader, sharedID string) (used int64) {
	d, err := store.Datastores.Find(r, "shared", store.Key(sharedID))
	if err != nil {
		return 0 // no registered host has it
	}
	for _, m := range d.Mounts {
		if u, err := HostUsages.Get(r, m.HostID); err == nil {
			used += u.Datastores[m.Name]
		}
	}
	return used
}

// HostsOf returns the ids of the hosts that can attach a disk without a copy.
func HostsOf(r store.Reader, d *model.Disk) []string {
	shared := SharedDatastore(r, d.HostID, d.Datastore)
	if shared == nil {
		return []string{d.HostID}
	}
	return slices.DeleteFunc(shared.HostIDs(), func(id string) bool { return id != d.HostID && placeOn(r, d, id) == nil })
}

// placeOn returns where another host sees a disk, or nil if it does not.
func placeOn(r store.Reader, d *model.Disk, hostID string) *model.DiskPlace {
	shared := SharedDatastore(r, d.HostID, d.Datastore)
	from, err1 := store.Hosts.Get(r, d.HostID)
	to, err2 := store.Hosts.Get(r, hostID)
	if shared == nil || err1 != nil || err2 != nil || from.Driver != to.Driver {
		return nil
	}
	for _, s := range to.Facts.Datastores {
		if s.SharedID == shared.SharedID {
			return &model.DiskPlace{Host: to.Title(), HostID: to.ID, Datastore: s.Name, Volume: d.Volume}
		}
	}
	return nil
}

// HandOver records a detached disk and its reservation under another host. It does nothing if
// that host does not share the disk's datastore. The caller stores the disk.
func HandOver(tx *store.Tx, d *model.Disk, hostID string) error {
	if d.HostID == hostID {
		return nil
	}
	to := placeOn(tx, d, hostID)
	if to == nil {
		return nil
	}
	if err := ReturnDisk(tx, d, d.Place()); err != nil {
		return err
	}
	d.SetPlace(*to)
	return changeUsage(tx, hostID, func(u *model.HostUsage) { add(u, d.Datastore, d.Reserved()) })
}

// Holders returns the VMs on any host whose records list a disk, including orphans.
func Holders(r store.Reader, diskID string) ([]*model.VM, error) {
	with := store.Query{Index: "disk", Value: diskID}
	vms, _, err1 := store.VMs.List(r, with)
	orphans, _, err2 := store.Orphans.List(r, with) // second, because a VM can become an orphan
	for _, o := range orphans {
		vms = append(vms, o.VM)
	}
	return vms, errors.Join(err1, err2)
}
