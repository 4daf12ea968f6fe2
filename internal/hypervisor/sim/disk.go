package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

func (d *driver) CreateDisk(ctx context.Context, spec hypervisor.DiskSpec) error {
	return d.host.call(ctx, "CreateDisk", spec.ID, func() error {
		h := d.host
		if known, ok := h.visibleDisks()[spec.ID]; ok {
			if known.spec.Owner != spec.Owner {
				return d.host.errorf("disk %s belongs to installation %q", spec.ID, known.spec.Owner)
			}
			return nil
		}
		if !idPattern.MatchString(spec.ID) {
			return d.host.errorf("invalid ID %q", spec.ID)
		}
		if spec.Datastore != "" && !slices.ContainsFunc(h.facts.Datastores, func(s model.HostDatastore) bool { return s.Name == spec.Datastore }) {
			return d.host.errorf("datastore %s not found", spec.Datastore)
		}
		seen, data := 0, ""
		if spec.Source != "" {
			source := h.visibleDisks()[spec.Source]
			if source == nil {
				return hypervisor.ErrNotFound
			}
			spec.Size, seen, data = source.spec.Size, source.seen, source.data
		}
		for _, s := range h.facts.Datastores {
			if s.Name == spec.Datastore && s.SharedID != "" {
				h.fleet.shared[spec.ID] = &disk{spec: spec, seen: seen, data: data, at: map[string]string{}, sharedID: s.SharedID}
				return nil
			}
		}
		if after := h.used.Disk + spec.Size; after > h.facts.Capacity.Disk {
			return model.Errorf(model.CodeInsufficientCapacity, "host %s does not have enough space for disk %s", h.Name, spec.ID)
		}
		if h.disks == nil {
			h.disks = map[string]*disk{}
		}
		h.disks[spec.ID] = &disk{spec: spec, seen: seen, data: data, at: map[string]string{}}
		h.used.Disk += spec.Size
		return nil
	})
}

func (d *driver) GrowDisk(ctx context.Context, id string, size int64) error {
	return d.host.call(ctx, "GrowDisk", id, func() error {
		k := d.host.visibleDisks()[id]
		if k == nil {
			return hypervisor.ErrNotFound
		}
		if grow, err := driverkit.MustGrow(k.spec.Size, size); !grow {
			return err
		}
		if k.sharedID == "" {
			d.host.used.Disk += size - k.spec.Size
		}
		k.spec.Size = size
		return nil
	})
}

func (d *driver) Disks(ctx context.Context) ([]hypervisor.Disk, error) {
	var list []hypervisor.Disk
	err := d.host.call(ctx, "Disks", "", func() error {
		for id, k := range d.host.visibleDisks() {
			found := hypervisor.Disk{ID: id, Owner: k.spec.Owner, VMs: slices.Sorted(maps.Keys(k.at))}
			if d.host.facts.NoisyDisks { // only block devices can be
				found.Serial = id
			}
			list = append(list, found)
		}
		return nil
	})
	return list, err
}

func (d *driver) AttachDisk(ctx context.Context, vmID string, at hypervisor.DiskAt) error {
	return d.host.call(ctx, "AttachDisk", at.ID, func() error {
		k := d.host.visibleDisks()[at.ID]
		if k == nil || d.host.vms[vmID] == nil {
			return hypervisor.ErrNotFound
		}
		if _, attached := k.at[vmID]; !attached && len(k.at) > 0 {
			return d.host.errorf("disk %s is attached to another VM", at.ID)
		}
		k.at[vmID] = at.Path
		return nil
	})
}

func (d *driver) DetachDisk(ctx context.Context, vmID, diskID string) error {
	return d.host.call(ctx, "DetachDisk", diskID, func() error {
		if k := d.host.visibleDisks()[diskID]; k != nil {
			delete(k.at, vmID)
		}
		return nil
	})
}

func (d *driver) DeleteDisk(ctx context.Context, id string) error {
	return d.host.call(ctx, "DeleteDisk", id, func() error {
		k := d.host.visibleDisks()[id]
		if k == nil {
			return nil
		}
		if len(k.at) > 0 {
			return d.host.errorf("disk %s is attached to %d VMs", id, len(k.at))
		}
		d.host.removeDisk(k)
		return nil
	})
}

// mountDisks returns what a starting VM prints about its disks. It must be called with the lock held.
func (h *Host) mountDisks(v *vm) (text string) {
	for _, at := range v.spec.Disks {
		text += fmt.Sprintf("sim: disk %s seen %d times before\n", at.Path, v.boots)
	}
	v.boots++
	for _, k := range h.visibleDisks() {
		if path, attached := k.at[v.spec.ID]; attached {
			text += fmt.Sprintf("sim: disk %s seen %d times before\n", path, k.seen)
			k.seen++
		}
	}
	return text
}

func (d *driver) ExportDisk(ctx context.Context, id string, w io.Writer) error {
	return d.host.call(ctx, "ExportDisk", id, func() error {
		k := d.host.visibleDisks()[id]
		if k == nil {
			return hypervisor.ErrNotFound
		}
		if len(k.at) > 0 {
			return d.host.errorf("disk %s is attached to a VM", id)
		}
		return json.NewEncoder(w).Encode(exported{k.seen, k.data})
	})
}

// exported is the content of a disk.
type exported struct {
	Seen int
	Data string `json:",omitempty"`
}

func (d *driver) ImportDisk(ctx context.Context, spec hypervisor.DiskSpec, r io.Reader) error {
	if !d.host.facts.Supports(model.CapabilityDiskMoves) {
		return model.CapabilityDiskMoves.Refusal("host " + d.host.Name)
	}
	var e exported
	if err := e.read(r); err != nil {
		return fmt.Errorf("read the exported disk: %w", err)
	}
	if err := d.CreateDisk(ctx, spec); err != nil {
		return err
	}
	return d.host.call(ctx, "ImportDisk", spec.ID, func() error {
		k := d.host.visibleDisks()[spec.ID]
		k.seen, k.data = e.Seen, e.Data
		return nil
	})
}

// DiskSeen returns how many times VMs have started with a disk, or -1 if the disk does not exist.
func (h *Host) DiskSeen(id string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	if k := h.visibleDisks()[id]; k != nil {
		return k.seen
	}
	return -1
}

// RemoveDisk deletes a disk without the controller's knowledge.
func (h *Host) RemoveDisk(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if k := h.visibleDisks()[id]; k != nil {
		h.removeDisk(k)
	}
}

// removeDisk must be called with the lock held.
func (h *Host) removeDisk(k *disk) {
	if k.sharedID != "" {
		delete(h.fleet.shared, k.spec.ID)
		return
	}
	h.used.Disk -= k.spec.Size
	delete(h.disks, k.spec.ID)
}

// visibleDisks returns the disks on all datastores of the host. It must be called with the lock held.
func (h *Host) visibleDisks() map[string]*disk {
	if h.mu != &h.fleet.sharedMu {
		return h.disks
	}
	all := maps.Clone(h.fleet.shared)
	maps.DeleteFunc(all, func(_ string, k *disk) bool {
		return !slices.ContainsFunc(h.facts.Datastores, func(s model.HostDatastore) bool { return s.SharedID == k.sharedID })
	})
	maps.Copy(all, h.disks)
	return all
}
