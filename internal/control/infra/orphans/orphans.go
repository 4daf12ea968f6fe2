package orphans

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// Grace is how long an unknown VM or disk is kept, in case an operator is restoring a backup.
	Grace = 10 * time.Minute
	// sweepTimeout bounds one sweep of a host.
	sweepTimeout = 2 * time.Minute
)

// Service carries out operations on orphans.
type Service struct {
	tasks.Base
	tasks.Writer
}

// RemoveOrphan allows removing an orphan, even one that is held. The next sweep of its host
// removes it.
func (s *Service) RemoveOrphan(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("RELEASE_ORPHAN", model.Entity{ID: id, Kind: "orphan"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		o, err := store.Lookup(tx, store.Orphans, id, model.CodeOrphanNotFound)
		if err != nil {
			return err
		}
		o.Held, o.RemoveAfter = false, min(o.RemoveAfter, s.Now())
		return errors.Join(store.Orphans.Put(tx, o), store.Tasks.Put(tx, task))
	})
}

// Sweeper sweeps hosts after their health checks.
type Sweeper struct {
	tasks.Base
	Ledger   *ledger.Ledger
	Sessions *hosts.Sessions
	VMs      *vms.Reconciler
	Disks    *disks.Reconciler
	Owner    string // id of this installation
}

// sweep is one sweep of a host.
type sweep struct {
	*Sweeper
	w      *reconcile.Writer
	host   *model.Host
	driver hypervisor.Driver
}

// Sweep compares the VMs and disks on a host with the store. It records new orphans, removes
// expired ones, and restarts VMs that stopped unexpectedly, for example in a host reboot.
func (r *Sweeper) Sweep(ctx context.Context, w *reconcile.Writer, hostID string) error {
	h, err := store.Hosts.Get(r.Store, hostID)
	if err != nil || !h.Answers() {
		return store.IgnoreNotFound(err)
	}
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	d, err := r.Sessions.Driver(ctx, h)
	if err != nil {
		return err
	}
	s := &sweep{Sweeper: r, w: w, host: h, driver: d}
	here, err := s.vms(ctx)
	if here == nil {
		return err
	}
	found, derr := s.disks(ctx) // after the VMs, since an orphan may still have disks
	err = errors.Join(err, derr)
	if found == nil {
		return err
	}
	maps.Copy(here, found)
	orphans, _, lerr := store.Orphans.List(r.Store, store.Query{Index: "hostId", Value: hostID})
	err = errors.Join(err, lerr)
	for _, o := range orphans {
		if !here[o.ID] && (o.VM != nil || s.seesAllDisks()) {
			err = errors.Join(err, w.UpdateLedgers(ctx, func(tx *store.Tx) error { return ledger.ForgetOrphan(tx, o.ID) }))
		}
	}
	return err
}

// vms sweeps the host's VMs. It returns the ids of those that this installation owns, or nil if
// listing fails.
func (s *sweep) vms(ctx context.Context) (here map[string]bool, err error) {
	// Read the store first, so that a VM created in between is not reported as missing.
	known, _, err := store.VMs.List(s.Store, store.Query{Index: "hostId", Value: s.host.ID})
	if err != nil {
		return nil, err
	}
	found, err := s.driver.VMs(ctx)
	if err != nil {
		return nil, err
	}
	var errs []error
	here = map[string]bool{}
	for _, vm := range found {
		if vm.Owner == "" && vm.Power == hypervisor.Other {
			here[vm.ID] = true // it exists, but its host cannot read its tags
		}
		if vm.Owner != s.Owner {
			continue
		}
		here[vm.ID] = true
		v, err := store.VMWithInstance(s.Store, vm.ID) // read again, so that a new VM is not mistaken for an orphan
		if err == nil && v.Relocation.Move != nil {
			continue
		}
		switch {
		case errors.Is(err, store.ErrNotFound):
			errs = append(errs, s.unknownVM(ctx, vm))
		case err != nil:
			errs = append(errs, err)
		case v.HostID != s.host.ID:
			s.Log.Warn("a VM was moved to another host; move it back so that Pleiad can manage it", "vm", v.ID, "from", v.Host, "to", s.host.Title())
		default:
			errs = append(errs, s.VMs.Sighted(ctx, s.w, s.driver, v, vm))
		}
	}
	return here, errors.Join(append(errs, s.setPresent(ctx, known, here))...)
}

func isReplaced(r store.Reader, id string) bool {
	o, err := store.Orphans.Get(r, id)
	return err == nil && o.Cause == model.OrphanReplaced
}

// unknownVM sweeps a VM that has no record of its own. One that is kept after its deletion has no CPUs or memory, so it must not run.
func (s *sweep) unknownVM(ctx context.Context, vm hypervisor.VM) error {
	kept, err := remainsOf(s.Store, vm.ID)
	switch {
	case err != nil:
		return err
	case vm.Power == hypervisor.Running && isReplaced(s.Store, vm.ID):
		return s.driver.StopVM(ctx, vm.ID, 0) // its successor has its addresses
	case kept == nil:
		return s.orphan(ctx, "VM", vm, func() error { return vms.Remove(ctx, s.driver, vm.ID) })
	case vm.Power == hypervisor.Running && !ledger.IsFromBackup(s.Store, kept.Undo.Since):
		return s.driver.StopVM(ctx, vm.ID, 0) // a start was under way when it was deleted
	}
	return nil
}

// remainsOf returns the deleted object that a VM or a disk on a host belongs to, or nil.
func remainsOf(r store.Reader, id string) (*model.Remains, error) {
	all, _, err := store.Remains.List(r, store.Query{Index: "onHost", Value: id})
	if len(all) == 0 {
		return nil, err
	}
	return all[0], err
}

// setPresent records whether each started VM is present on its host.
func (s *sweep) setPresent(ctx context.Context, known []*model.VM, here map[string]bool) error {
	for _, v := range known {
		present := model.Condition{Type: vms.ConditionPresent, Status: "True", Time: s.Now()}
		if !here[v.Instance()] {
			present.Status, present.Reason, present.Message = "False", "NotOnHost", "the host has no such VM"
		}
		was := model.ConditionOf(v.Conditions, vms.ConditionPresent).Status
		unchanged := cmp.Or(was, "True") == present.Status
		if v.State != model.VMStarted || v.Deleting || v.Relocation.Move != nil || unchanged {
			continue
		}
		s.Log.Warn("a VM disappeared from its host, or is back", "vm", v.ID, "name", v.Name, "host", v.Host, "present", present.Status)
		err := vms.Change(ctx, s.w, v.ID, func(now *model.VM) {
			if now.Instance() == v.Instance() {
				now.Conditions = model.SetCondition(now.Conditions, present)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// disks sweeps the host's disks. It returns the ids of those that this installation owns, or
// nil if listing fails.
func (s *sweep) disks(ctx context.Context) (map[string]bool, error) {
	found, err := s.driver.Disks(ctx)
	if err != nil {
		return nil, err
	}
	here := map[string]bool{}
	var errs []error
	for _, d := range found {
		if d.Owner != s.Owner {
			continue
		}
		here[d.ID] = true
		errs = append(errs, s.disk(ctx, d))
	}
	left, _, err := store.Disks.List(s.Store, store.Query{Index: "left", Value: s.host.ID})
	errs = append(errs, err)
	for _, d := range left {
		if !here[d.Left.Volume] && s.seesAllDisks() {
			errs = append(errs, s.Disks.ForgetLeft(ctx, s.w, d))
		}
	}
	return here, errors.Join(errs...)
}

// seesAllDisks reports whether a disk that the host does not list is gone.
func (s *sweep) seesAllDisks() bool {
	return !slices.ContainsFunc(s.host.Facts.Datastores, func(d model.HostDatastore) bool { return d.Unavailable })
}

// isEphemeral reports whether a disk was created with a VM, which has its only record.
func isEphemeral(r store.Reader, id string) (bool, error) {
	holders, err := ledger.Holders(r, id)
	return slices.ContainsFunc(holders, func(v *model.VM) bool { return v.Persistent(id) == nil }), err
}

// disk sweeps one disk, or a copy of one. A disk on a shared datastore can be recorded under any
// host, so no lookup may be limited to this one.
func (s *sweep) disk(ctx context.Context, found hypervisor.Disk) error {
	if ephemeral, err := isEphemeral(s.Store, found.ID); ephemeral || err != nil {
		return err
	}
	known, _, err := store.Disks.List(s.Store, store.Query{Index: "volume", Value: found.ID})
	if err != nil {
		return err
	}
	if len(known) == 0 {
		if kept, err := remainsOf(s.Store, found.ID); kept != nil || err != nil {
			return err
		}
		return s.orphan(ctx, "disk", hypervisor.VM{ID: found.ID}, func() error {
			for _, vm := range found.VMs {
				if err := s.driver.DetachDisk(ctx, vm, found.ID); err != nil {
					return err
				}
			}
			return s.driver.DeleteDisk(ctx, found.ID)
		})
	}
	d := known[0]
	switch {
	case d.Left != nil && d.Left.Volume == found.ID:
		if err := s.driver.DeleteDisk(ctx, found.ID); err != nil {
			return err
		}
		return s.Disks.ForgetLeft(ctx, s.w, d)
	case d.Volume != found.ID: // it is being copied
		return nil
	}
	// After a lost response, a disk may be attached on the host but not in the store. Only the
	// owner of the VM's host can tell, because other replicas may not have seen the request yet.
	var errs []error
	for _, vm := range found.VMs {
		v, err := store.VMWithInstance(s.Store, vm)
		if err == nil && v.HostID == s.host.ID && v.TaskID == "" && v.Persistent(d.ID) == nil && !slices.Contains(d.VMs, v.ID) {
			s.Log.Warn("detaching a disk from a VM that should not have it", "vm", vm, "disk", d.ID, "host", s.host.Title())
			errs = append(errs, s.driver.DetachDisk(ctx, vm, found.ID))
		}
	}
	return errors.Join(errs...)
}

// orphan records an unknown VM or disk, or removes it once its grace period has ended. If
// several hosts see it, the first one that records it removes it.
func (s *sweep) orphan(ctx context.Context, what string, vm hypervisor.VM, remove func() error) error {
	o, err := store.Orphans.Get(s.Store, vm.ID)
	if errors.Is(err, store.ErrNotFound) {
		return s.w.UpdateLedgers(ctx, func(tx *store.Tx) error { return s.record(tx, what, vm) })
	}
	if err != nil || o.HostID != s.host.ID || o.Held || s.Now() < o.RemoveAfter {
		return err
	}
	if paused, err := deployment.BackgroundPaused(s.Store); err != nil || paused {
		return err
	}
	if err := remove(); err != nil {
		cause := s.Explain(err)
		return errors.Join(err, s.w.Update(ctx, func(tx *store.Tx) error {
			o, err := store.Orphans.Get(tx, vm.ID)
			if err != nil {
				return store.IgnoreNotFound(err)
			}
			o.Error = cause
			return store.Orphans.Put(tx, o)
		}))
	}
	s.Log.Info("removed an orphan", "what", what, "id", vm.ID, "name", vm.Name, "host", s.host.Title())
	return s.w.UpdateLedgers(ctx, func(tx *store.Tx) error { return ledger.ForgetOrphan(tx, vm.ID) })
}

// record stores a new orphan. An orphan created between a backup and its restore may still be
// in use, so it is held, along with its addresses, until an operator releases it.
func (s *sweep) record(tx *store.Tx, what string, vm hypervisor.VM) error {
	if _, err := store.VMWithInstance(tx, vm.ID); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	if known, err := store.Disks.Count(tx, store.Query{Index: "volume", Value: vm.ID}); known > 0 || err != nil {
		return err
	}
	if ephemeral, err := isEphemeral(tx, vm.ID); ephemeral || err != nil {
		return err
	}
	if kept, err := remainsOf(tx, vm.ID); kept != nil || err != nil {
		return err
	}
	if _, err := store.Orphans.Get(tx, vm.ID); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	o := &model.Orphan{
		Meta:   model.Meta{ID: vm.ID, Kind: "orphan", Name: vm.Name, CreatedTime: s.Now()},
		HostID: s.host.ID, Host: s.host.Title(), Cause: model.OrphanUnknown, Since: s.Now(),
		RemoveAfter: s.Now() + Grace.Milliseconds(),
	}
	restores, _, err := store.Restores.List(tx, store.Query{})
	if err != nil {
		return err
	}
	o.Held = slices.ContainsFunc(restores, func(r *model.Restore) bool { return r.MayHaveForgotten(vm.ID) })
	if o.Held && what == "VM" {
		if o.VM, err = s.Ledger.HoldVM(tx, s.host, vm.ID, vm.Name, vm.Addresses); err != nil {
			return err
		}
	}
	s.Log.Warn("found an orphan that is not in the store; it will be removed unless it is held",
		"what", what, "id", vm.ID, "name", vm.Name, "host", s.host.Title(), "after", Grace, "held", o.Held)
	return store.Orphans.Put(tx, o)
}
