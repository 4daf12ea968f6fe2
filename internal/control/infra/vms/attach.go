package vms

import (
	"context"
	"errors"
	"path"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// AttachDisk attaches a persistent disk to a VM. A disk on another host is copied to the VM's host,
// unless both hosts share its datastore.
func (s *Service) AttachDisk(ctx context.Context, id string, op model.VMDiskOperation) (*model.Task, error) {
	return s.Attach(ctx, "", id, op)
}

// Attach is like AttachDisk, for a node and a volume of the given cluster.
func (s *Service) Attach(ctx context.Context, clusterID, id string, op model.VMDiskOperation) (task *model.Task, err error) {
	attach := func(places []placement.Placement) error {
		task, err = s.beginFor(ctx, clusterID, id, opAttachDisk, func(tx *store.Tx, v *model.VM) error { return s.prepareAttach(tx, v, op, places) })
		return err
	}
	v, verr := store.VMs.Get(s.Store, id)
	d, derr := store.Disks.Get(s.Store, op.DiskID)
	if verr != nil || derr != nil || slices.Contains(ledger.HostsOf(s.Store, d), v.HostID) || v.ClusterID != clusterID || len(d.VMs) > 0 || d.ProjectID != v.ProjectID {
		err = attach(nil)
		return task, err
	}
	if err := checkHost(s.Store, v, opAttachDisk); err != nil {
		return nil, err
	}
	p, err := store.Lookup(s.Store, store.Projects, v.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return nil, err
	}
	node := placement.Node{Name: d.Name, Resources: d.Reserved(), Hosts: []string{v.HostID}, Follows: d.IsDataDisk() || d.IsScratch()}
	err = s.Ledger.Place(ctx, placement.Request{Tenant: placement.Tenant{ID: p.Occupant()}, Nodes: []placement.Node{node}}, attach)
	return task, err
}

// prepareAttach checks that a disk can be attached to a VM, and reserves it for the VM.
// places is where the disk moves to, if it has to.
func (s *Service) prepareAttach(tx *store.Tx, v *model.VM, op model.VMDiskOperation, places []placement.Placement) error {
	d, err := disks.OwnedFor(tx, v, op.DiskID)
	switch {
	case err != nil:
		return err
	case d.ProjectID != v.ProjectID:
		return model.Errorf(model.CodeDiskNotFound, "the project has no disk %s", model.Clip(op.DiskID)).With("id", model.Clip(op.DiskID))
	case d.State != model.DiskDetached || len(d.VMs) > 0 || d.Deleting:
		return disks.StateError(d, opAttachDisk, "it must be "+string(model.DiskDetached))
	case v.IsNode() && len(VolumesOf(tx, v)) >= model.MaxNodeVolumes:
		return model.Errorf(model.CodeInsufficientCapacity, "node %s already has the maximum of %d volumes", v.Name, model.MaxNodeVolumes).
			WithAction("use another node")
	}
	if err := disks.CheckWritable(tx, d, opAttachDisk); err != nil {
		return err
	}
	if err := disks.TakeBack(tx, d); err != nil {
		return err
	}
	at := model.AttachedDisk{ID: d.ID, Name: d.Name, Kind: model.FlavorPersistentDisk, Flavor: d.Flavor,
		State: model.DiskDetached, CapacityGB: d.CapacityGB, Path: defaultPath(d.Name), Scratch: d.IsScratch()}
	if p := op.Arguments["path"]; p != "" {
		if !diskPath.MatchString(p) || path.Clean(p) != p || len(p) > 255 {
			return model.Errorf(model.CodeInvalidEntity, "arguments.path must be an absolute path of letters, digits, dots, hyphens and underscores, like /var/lib/data (was %q)", model.Clip(p))
		}
		at.Path = p
	}
	for _, other := range v.AttachedDisks {
		if other.Path == at.Path {
			return model.Errorf(model.CodeInvalidEntity, "arguments.path: disk %s is already mounted at %s", other.Name, at.Path).
				WithAction("choose another path")
		}
	}
	if err := checkReleased(tx, d, v); err != nil {
		return err
	}
	if err := ledger.HandOver(tx, d, v.HostID); err != nil {
		return err
	}
	if d.HostID != v.HostID {
		if places == nil {
			return model.Errorf(model.CodeConcurrentTask, "disk %s was moved in the meantime", d.Name).With("id", d.ID).WithAction("try again")
		}
		err := disks.PrepareMove(tx, d, v, func() (string, error) { return places[0].Datastore, s.Ledger.TakeCapacity(tx, places) })
		if err != nil {
			return err
		}
	}
	v.AttachedDisks = append(v.AttachedDisks, at)
	d.VMs = []string{v.ID}
	return store.Disks.Put(tx, d)
}

// checkReleased refuses a shared disk while a deleted VM on another host may still write to it.
// The host of v cannot always see that VM, and two writers would corrupt the disk.
func checkReleased(tx *store.Tx, d *model.Disk, v *model.VM) error {
	if ledger.SharedDatastore(tx, d.HostID, d.Datastore) == nil {
		return nil
	}
	holders, err := ledger.Holders(tx, d.ID)
	for _, other := range holders {
		if other.HostID != v.HostID {
			return disks.StateError(d, opAttachDisk, "the deleted VM "+other.Name+" may still be using it").
				WithAction("wait until host %s has removed that VM; if the host is off for good, ask an administrator to delete the host", other.Host)
		}
	}
	return err
}

// DetachDisk detaches a persistent disk from a VM.
func (s *Service) DetachDisk(ctx context.Context, id string, op model.VMDiskOperation) (*model.Task, error) {
	return s.Detach(ctx, "", id, op.DiskID)
}

// Detach is like DetachDisk, for a node of the given cluster.
func (s *Service) Detach(ctx context.Context, clusterID, id, diskID string) (*model.Task, error) {
	return s.beginFor(ctx, clusterID, id, opDetachDisk, func(tx *store.Tx, v *model.VM) error {
		if _, err := store.Lookup(tx, store.Disks, diskID, model.CodeDiskNotFound); err != nil {
			return err
		}
		at := v.Persistent(diskID)
		if at == nil {
			return model.Errorf(model.CodeInvalidEntity, "diskId: disk %s is not attached to VM %s", model.Clip(diskID), v.Name).With("id", model.Clip(diskID))
		}
		at.State = model.DiskDetached
		return nil
	})
}

// changingDisks returns the persistent disks that a VM's task attaches or detaches.
func changingDisks(v *model.VM) []*model.AttachedDisk {
	var out []*model.AttachedDisk
	for i := range v.AttachedDisks {
		if d := &v.AttachedDisks[i]; d.Kind == model.FlavorPersistentDisk && d.State == model.DiskDetached {
			out = append(out, d)
		}
	}
	return out
}

func attachDisks(ctx context.Context, j *job) error {
	for _, at := range changingDisks(j.vm) {
		disk, err := store.Disks.Get(j.Store, at.ID)
		if err != nil {
			return err
		}
		attach := func(volume string) error {
			err := j.host.AttachDisk(ctx, j.vm.Instance(), hypervisor.DiskAt{DiskSpec: hypervisor.DiskSpec{ID: volume, Name: at.Name}, Path: at.Path})
			if err != nil || !j.vm.IsNode() {
				return err
			}
			return recordSerial(ctx, j, at.ID, volume)
		}
		if disk.Moving != nil {
			err = j.Disks.Move(ctx, j.w, j.host, j.vm, disk, func(progress string) error { return j.report(ctx, progress) }, attach)
		} else {
			err = attach(disk.Volume)
		}
		if errors.Is(err, hypervisor.ErrNotFound) && disk.IsDataDisk() {
			err = errors.Join(j.Disks.Missing(ctx, disk), err) // the host's answer could also mean the VM
		}
		if err != nil {
			return err
		}
		if err := clearNewDisk(ctx, j, disk); err != nil {
			return err
		}
		j.Disks.RemoveLeft(ctx, j.w, at.ID)
	}
	return nil
}

func detachDisks(ctx context.Context, j *job) error {
	for _, at := range changingDisks(j.vm) {
		disk, err := store.Disks.Get(j.Store, at.ID)
		if err != nil {
			return err
		}
		if err := j.host.DetachDisk(ctx, j.vm.Instance(), disk.Volume); err != nil {
			return err
		}
	}
	return nil
}

func endAttach(tx *store.Tx, v *model.VM, cause *model.Error) error {
	return endDiskChange(tx, v, cause == nil)
}

func endDetach(tx *store.Tx, v *model.VM, cause *model.Error) error {
	return endDiskChange(tx, v, cause != nil)
}

// endDiskChange records whether the disks that a task attached or detached are attached now.
func endDiskChange(tx *store.Tx, v *model.VM, attached bool) error {
	to := ""
	if attached {
		to = v.ID
	}
	for _, at := range changingDisks(v) {
		if err := disks.SetAttached(tx, at.ID, to); err != nil {
			return err
		}
		if attached {
			at.State = model.DiskAttached
		}
	}
	v.AttachedDisks = slices.DeleteFunc(v.AttachedDisks, func(d model.AttachedDisk) bool {
		return !attached && d.Kind == model.FlavorPersistentDisk && d.State == model.DiskDetached
	})
	return nil
}
