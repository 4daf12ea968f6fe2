package hosts

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// setFacts records a host's facts and its datastores.
func setFacts(base tasks.Base, tx *store.Tx, h *model.Host, facts model.HostFacts) error {
	h.Facts, h.EsxVersion = facts.Completed(), facts.Hypervisor
	sharedIDs := map[string]string{} // by name
	for i, d := range facts.Datastores {
		// Free space changes all the time. Rounded down to a gigabyte, it never promises too
		// much and does not cause a new revision every minute.
		facts.Datastores[i].Free = d.Free >> 30 << 30
		sharedIDs[d.Name] = d.SharedID
		if err := mount(base, tx, h.ID, d); err != nil {
			return err
		}
	}
	err := unmount(tx, h.ID, func(d *model.Datastore, name string) bool {
		if id, listed := sharedIDs[name]; listed {
			return id != d.SharedID
		}
		// VMs and disks still refer to a datastore that was renamed or is unavailable.
		usage, err := ledger.HostUsages.Get(tx, h.ID)
		return err == nil && usage.Datastores[name] == 0
	})
	return errors.Join(err, store.Hosts.Put(tx, h))
}

// mount records that a host has a datastore.
func mount(base tasks.Base, tx *store.Tx, hostID string, found model.HostDatastore) error {
	unique, key := "name", store.Key(hostID, found.Name)
	if found.SharedID != "" {
		unique, key = "shared", store.Key(found.SharedID)
	}
	d, err := store.Datastores.Find(tx, unique, key)
	if errors.Is(err, store.ErrNotFound) {
		d = &model.Datastore{Meta: base.NewMeta("datastore", found.Name), SharedID: found.SharedID}
	} else if err != nil {
		return err
	}
	m := model.Mount{HostID: hostID, Name: found.Name}
	if d.SharedID == "" {
		d.HostID = hostID
	} else if !slices.Contains(d.Mounts, m) {
		d.Mounts = append(d.Mounts, m)
	}
	if d.HostIDs()[0] == hostID { // hosts may disagree, so only one describes the datastore
		d.Name, d.Type, d.Capacity = found.Name, found.Type, found.Capacity
	}
	return store.Datastores.Put(tx, d)
}

// unmount removes a host from the datastores for which gone returns true, given their name on
// that host. It deletes the datastores that no host has any more.
func unmount(tx *store.Tx, hostID string, gone func(d *model.Datastore, name string) bool) error {
	all, _, err := store.Datastores.List(tx, store.Query{Index: "hostId", Value: hostID})
	for _, d := range all {
		d.Mounts = slices.DeleteFunc(d.Mounts, func(m model.Mount) bool { return m.HostID == hostID && gone(d, m.Name) })
		switch {
		case len(d.Mounts) > 0:
			err = errors.Join(err, store.Datastores.Put(tx, d))
		case d.SharedID != "" || gone(d, d.Name):
			err = errors.Join(err, store.Datastores.Delete(tx, d.ID))
		}
	}
	return err
}

// handOverDisks assigns a host's detached disks on shared datastores to other hosts that are in
// service.
func handOverDisks(ctx context.Context, r store.Reader, w tasks.Writer, hostID string) error {
	disks, _, err := store.Disks.List(r, store.Query{Index: "hostId", Value: hostID})
	if err != nil {
		return err
	}
	for _, d := range disks {
		to := successor(r, d)
		if to == "" {
			continue
		}
		err := w.UpdateLedgers(ctx, func(tx *store.Tx) error {
			d, err := store.Disks.Get(tx, d.ID)
			if err != nil || d.HostID != hostID || d.State != model.DiskDetached || len(d.VMs) > 0 || d.Deleting {
				return store.IgnoreNotFound(err)
			}
			if err := ledger.HandOver(tx, d, to); err != nil {
				return err
			}

			return store.Disks.Put(tx, d)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// successor returns the id of another host that can take over a disk, or "".
func successor(r store.Reader, d *model.Disk) string {
	for _, id := range ledger.HostsOf(r, d) {
		if h, err := store.Hosts.Get(r, id); err == nil && id != d.HostID && h.State == model.HostReady && h.Answers() {
			return id
		}
	}
	return ""
}
