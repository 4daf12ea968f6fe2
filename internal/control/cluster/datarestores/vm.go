package datarestores

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// shutdownGrace is how many seconds the original has to shut down before its last backup.
const shutdownGrace = 120

var errVMDeleted = model.Errorf(model.CodeConcurrentTask, "the VM is being deleted")

// vmJob is the restore of a VM.
type vmJob struct{ *job }

// restoreVM cannot load the VM next to the original, because one host may refuse the same address twice. So it reads the
// VM's own disks once only to verify them.
func (j vmJob) restoreVM(ctx context.Context) error {
	if !j.r.Replacing && !j.r.Loaded {
		if err := j.prepareVM(ctx); err != nil {
			return err
		}
	}

	if !j.r.Loaded {
		if err := j.load(ctx); err != nil {
			return err
		}
	}
	return j.equip(ctx)
}

// vm returns the VM, as long as the restore is its task.
func (j vmJob) vm(from store.Reader) (*model.VM, error) {
	v, err := store.VMs.Get(from, j.r.VMID)
	if errors.Is(err, store.ErrNotFound) || err == nil && v.TaskID != j.r.ID {
		return nil, errVMDeleted
	}
	return v, err
}

func (j vmJob) changeVM(ctx context.Context, edit func(*store.Tx, *model.DataRestore, *model.VM) error) error {
	return j.change(ctx, func(tx *store.Tx, r *model.DataRestore) error {
		v, err := j.vm(tx)
		if err != nil {
			return err
		}

		if err := edit(tx, r, v); err != nil {
			return err
		}
		return store.VMs.Put(tx, v)
	})
}

// ownParts returns the root disk and the ephemeral disks.
func (j vmJob) ownParts() []model.BackupPart {
	return slices.DeleteFunc(j.backup.Saved(), func(p model.BackupPart) bool { return p.Role == model.PartPersistent })
}

func (j vmJob) prepareVM(ctx context.Context) error {
	v, err := j.vm(j.Store)
	if err != nil {
		return err
	}

	if err := j.chooseHost(ctx, v); err != nil {
		return err
	}
	if err := j.fetch(ctx, j.importDisk); err != nil || j.r.NewVM {
		return err
	}

	for _, part := range j.ownParts() {
		if err := j.dump(ctx, model.StepFetchData, part, io.Discard); err != nil {
			return err
		}
	}
	if err := j.show(ctx, model.StepFetchData, model.TaskCompleted, ""); err != nil {
		return err
	}

	if err := j.retire(ctx, v); err != nil {
		return err
	}
	return j.takeOver(ctx, v)
}

// chooseHost reserves nothing. It only lets the persistent disks arrive where the VM will be.
func (j vmJob) chooseHost(ctx context.Context, v *model.VM) error {
	if j.r.HostID != "" {
		return nil
	}

	record := func(hostID string) error {
		return j.change(ctx, func(_ *store.Tx, r *model.DataRestore) error {
			r.HostID = hostID
			return nil
		})
	}
	if j.r.NewVM {
		return record(v.HostID)
	}

	request, err := j.placeVM(v, j.r, j.details.Platform)
	if err != nil {
		return err
	}
	if request == nil {
		return record(v.HostID)
	}
	return j.Ledger.Place(ctx, *request, func(places []placement.Placement) error { return record(places[0].HostID) })
}

// retire stops the original, backs it up, and takes its persistent disks from it. releaseVM can undo all of that.
func (j vmJob) retire(ctx context.Context, v *model.VM) error {
	if !j.answers(v.HostID) {
		return j.backUpFirst(ctx, nil)
	}

	err := j.VMs.Sessions.Do(ctx, v.HostID, func(host hypervisor.Driver) error { return host.StopVM(ctx, v.Instance(), shutdownGrace) })
	if errors.Is(err, hypervisor.ErrNotFound) || v.State == model.VMError {
		return j.backUpFirst(ctx, nil)
	}
	if err != nil {
		return err
	}

	if err := j.backUpFirst(ctx, j.New(v.ProjectID, v.Meta, v.Name)); err != nil {
		return err
	}

	return j.VMs.Sessions.Do(ctx, v.HostID, func(host hypervisor.Driver) (err error) {
		for _, d := range vms.VolumesOf(j.Store, v) {
			err = errors.Join(err, host.DetachDisk(ctx, v.Instance(), d.Volume))
		}
		return err
	})
}

// takeOver is the step after which the original is gone. It reserves the new host, if the VM leaves its own.
func (j vmJob) takeOver(ctx context.Context, was *model.VM) error {
	policy, err := undo.Now(ctx, j.Base)
	if err != nil {
		return err
	}

	commit := func(places []placement.Placement) error {
		return j.changeVM(ctx, func(tx *store.Tx, r *model.DataRestore, v *model.VM) error {
			left := *v
			if err := j.replaceDisks(tx, r, v, policy); err != nil {
				return err
			}

			r.Replacing, v.Loading, v.State = true, true, model.VMCreating
			v.AttachedISOs, v.Conditions, v.Error = nil, nil, nil
			if len(places) == 0 {
				return nil
			}
			return j.relocate(tx, v, &left, places)
		})
	}

	request, err := j.placeVM(was, j.r, j.details.Platform)
	if err != nil {
		return err
	}
	if request == nil {
		return commit(nil)
	}
	return j.Ledger.Place(ctx, *request, commit)
}

// replaceDisks detaches all persistent disks, puts those of the backup in place, and notes which ones the VM gets.
func (j vmJob) replaceDisks(tx *store.Tx, r *model.DataRestore, v *model.VM, policy undo.Policy) error {
	r.Attach = nil
	for _, d := range vms.VolumesOf(tx, v) {
		if !replaces(r, d.ID) {
			r.Attach = append(r.Attach, *v.Persistent(d.ID))
		}
		if err := disks.SetAttached(tx, d.ID, ""); err != nil {
			return err
		}
	}

	isPersistent := func(d model.AttachedDisk) bool { return d.Kind == model.FlavorPersistentDisk }
	v.AttachedDisks = slices.DeleteFunc(slices.Clone(v.AttachedDisks), isPersistent)

	for i := range r.Parts {
		part := &r.Parts[i]
		if err := j.putInPlace(tx, r, part, policy); err != nil {
			return err
		}

		at := *j.details.VM.Persistent(part.DiskID)
		at.ID = cmp.Or(part.Replaces, part.FilledID)
		r.Attach = slices.Insert(r.Attach, i, at)
	}
	return nil
}

func replaces(r *model.DataRestore, diskID string) bool {
	return slices.ContainsFunc(r.Parts, func(p model.RestoredPart) bool { return p.Replaces == diskID })
}

// relocate makes an orphan of what a VM leaves behind. Without a last backup, that has the only newer data, and is held for an operator.
func (j vmJob) relocate(tx *store.Tx, v, left *model.VM, places []placement.Placement) error {
	if err := j.Ledger.TakeCapacity(tx, places); err != nil {
		return err
	}

	host, err := store.Lookup(tx, store.Hosts, places[0].HostID, model.CodeHostNotFound)
	if err != nil {
		return err
	}

	place := model.VMPlace{Host: host.Title(), HostID: host.ID, Datastore: places[0].Datastore}
	for _, n := range v.Networks {
		subnet, err := store.Lookup(tx, store.Subnets, n.SubnetID, model.CodeNetworkNotFound)
		if err != nil {
			return err
		}
		place.Networks = append(place.Networks, ledger.SharedNetwork(subnet.PortGroups.Names, host.Facts.Networks))
	}
	*v = *renamed(v.At(place))

	remnant := &model.VM{
		Meta: left.Meta, State: model.VMStopped, ProjectID: left.ProjectID, Reserved: left.Reserved, Devices: left.Devices,
		Host: left.Host, HostID: left.HostID, Datastore: left.Datastore, InstanceID: left.Instance(),
		AttachedDisks: slices.DeleteFunc(slices.Clone(left.AttachedDisks), func(d model.AttachedDisk) bool { return replaces(j.r, d.ID) }),
	}
	return store.Orphans.Put(tx, &model.Orphan{
		Meta:   model.Meta{ID: left.Instance(), Kind: "orphan", Name: left.Name, CreatedTime: j.Now()},
		HostID: left.HostID, Host: left.Host, Cause: model.OrphanReplaced, Since: j.Now(), RemoveAfter: j.Now(),
		Held: !j.answers(left.HostID), VM: remnant,
	})
}

// renamed gives a VM and its own disks new ids on their host, so that a late request of an earlier attempt cannot affect them.
func renamed(v *model.VM) *model.VM {
	place := v.Place()
	place.InstanceID = tasks.NewID()
	for i := range place.Disks {
		place.Disks[i] = tasks.NewID()
	}
	return v.At(place)
}

// purge deletes what the VM has on its host.
func (j vmJob) purge(ctx context.Context, v *model.VM) error {
	spec, err := j.VMs.Describe(v)
	if err != nil {
		return err
	}
	h, err := store.Hosts.Get(j.Store, v.HostID)
	if err != nil {
		return err
	}

	copier, ok := j.Connectors[h.Driver].(hypervisor.Copier)
	if !ok {
		return model.CapabilityVMMoves.Refusal("host " + h.Title())
	}
	return j.VMs.Sessions.Do(ctx, h.ID, func(host hypervisor.Driver) error {
		return copier.PurgeVM(ctx, hypervisor.Instance{Host: host, Spec: spec})
	})
}

func (j vmJob) load(ctx context.Context) error {
	v, err := j.vm(j.Store)
	if err != nil {
		return err
	}
	if err := j.purge(ctx, v); err != nil {
		return err
	}

	err = j.changeVM(ctx, func(_ *store.Tx, _ *model.DataRestore, now *model.VM) error {
		*now = *renamed(now)
		v = now
		return nil
	})
	if err != nil {
		return err
	}

	for vms.AwaitsRoom(j.Store, v) && retry.Pause(ctx, ledger.RoomInterval) {
	}
	if err := j.loadOnHost(ctx, v); err != nil {
		return err
	}

	return j.changeVM(ctx, func(tx *store.Tx, r *model.DataRestore, v *model.VM) error {
		r.Replacing, r.Loaded = true, true
		v.Loading, v.State, v.TaskID = false, model.VMStopped, ""
		if r.NewVM {
			return j.replaceDisks(tx, r, v, undo.Policy{})
		}
		return nil
	})
}

func (j vmJob) loadOnHost(ctx context.Context, v *model.VM) error {
	spec, err := j.VMs.Describe(v)
	if err != nil {
		return err
	}

	step := model.StepReplaceData
	if j.r.NewVM {
		step = model.StepFetchData
	}

	var ownErr error
	original, parts := j.details.VM, j.ownParts()
	saved := hypervisor.SavedVM{Notes: j.details.Notes, Copy: spec.GuestID != cmp.Or(original.GuestID, original.ID)}
	saved.Write = func(index int, w io.Writer) error {
		ownErr = j.dump(ctx, step, parts[index], w)
		return ownErr
	}

	err = j.VMs.Sessions.Do(ctx, v.HostID, func(host hypervisor.Driver) error {
		archiver, err := databackups.ArchiverOf(host)
		if err != nil {
			return err
		}
		return archiver.LoadVM(ctx, spec, saved)
	})
	if err != nil {
		return preferOwn(ownErr, err)
	}
	return j.show(ctx, model.StepFetchData, model.TaskCompleted, "")
}

// equip attaches the VM's disks and starts it, with the ordinary operations. A VM without one of its disks stays stopped.
func (j vmJob) equip(ctx context.Context) error {
	service := &vms.Service{Base: j.Base, Writer: j.w, Ledger: j.Ledger}
	unless := func(isDone func(*model.VM) bool, begin func() (*model.Task, error)) error {
		hasEnded := func() bool {
			v, err := store.VMs.Get(j.Store, j.r.VMID)
			return err == nil && v.TaskID == "" && isDone(v)
		}

		return tasks.Run(ctx, j.Store, func() (*model.Task, error) {
			if hasEnded() {
				return nil, nil
			}

			task, err := begin()
			if err != nil && hasEnded() { // the task from before a restart of the server has just done it
				return nil, nil
			}
			return task, err
		})
	}

	start := j.r.Start
	for _, at := range j.r.Attach {
		op := model.VMDiskOperation{DiskID: at.ID, Arguments: map[string]string{"path": at.Path}}
		failure := unless(func(v *model.VM) bool { return v.Persistent(at.ID) != nil },
			func() (*model.Task, error) { return service.AttachDisk(ctx, j.r.VMID, op) })
		if failure == nil {
			continue
		}

		start = false
		warning := model.Errorf(model.CodeStateError, "the VM is stopped, because disk %s could not be attached: %s", at.Name, j.Explain(failure).Message).
			WithAction("run 'pleiad vm attach-disk %s --disk %s', and start it", j.r.VMID, at.ID)
		if err := j.warn(ctx, warning); err != nil {
			return err
		}
	}

	return unless(func(v *model.VM) bool { return !start || v.State != model.VMStopped },
		func() (*model.Task, error) { return service.StartVM(ctx, j.r.VMID) })
}

// releaseVM follows a restore that has failed. An original that it has not replaced runs again, and a new VM is deleted.
func (j vmJob) releaseVM(ctx context.Context) error {
	v, err := j.vm(j.Store)
	if errors.Is(err, errVMDeleted) {
		return nil
	} else if err != nil {
		return err
	}

	if v.Loading {
		err = j.purge(ctx, v)
	} else {
		err = j.resume(ctx, v)
	}
	if err != nil && ctx.Err() == nil { // the sweep of its host finds what is left, and starts the VM
		j.Log.Warn("cannot clean up after the restore of a VM", "vm", v.ID, "error", err)
	}

	return j.w.Update(ctx, func(tx *store.Tx) error {
		v, err := j.vm(tx)
		if err != nil {
			return err
		}

		if v.Loading {
			v.State, v.Deleting = model.VMError, j.r.NewVM
			v.Error = model.Errorf(j.r.Error.Code, "its restore has failed: %s", j.r.Error.Message).WithAction("restore it again, from this backup or another one")
		}
		v.Loading, v.TaskID = false, ""
		return store.VMs.Put(tx, v)
	})
}

func (j vmJob) resume(ctx context.Context, v *model.VM) error {
	return j.VMs.Sessions.Do(ctx, v.HostID, func(host hypervisor.Driver) error {
		for _, d := range vms.VolumesOf(j.Store, v) {
			at := hypervisor.DiskAt{DiskSpec: hypervisor.DiskSpec{ID: d.Volume, Name: d.Name}, Path: v.Persistent(d.ID).Path}
			if err := host.AttachDisk(ctx, v.Instance(), at); err != nil {
				return err
			}
		}

		if v.State != model.VMStarted {
			return nil
		}
		return host.StartVM(ctx, v.Instance())
	})
}
