package moves

import (
	"context"
	"errors"
	"fmt"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// move is one run of the reconciler. Its vm and volumes are those of its last transaction.
type move struct {
	*Reconciler
	w       *reconcile.Writer
	vm      *model.VM
	volumes []*model.Disk
}

func (m *move) run(ctx context.Context) error {
	// Behind the fence, no copy that we learn of can be that of the shard's next owner.
	if err := m.load(ctx); err != nil {
		return err
	}
	if m.onlyOtherExists(ctx) {
		if err := m.change(ctx, switchPlaces(nil)); err != nil {
			return err
		}
	}
	copiedNow := false
	if !m.vm.Relocation.Move.Settled {
		if err := m.settle(ctx); err != nil {
			return err
		}
		copiedNow = m.vm.Relocation.Move.Error == nil
	}
	err := m.resume(ctx)
	if copiedNow && isRefusal(err) { // after an earlier run, the copy might have newer data
		if err := m.turnBack(ctx, m.Explain(err)); err != nil {
			return err
		}
		err = m.resume(ctx)
	}
	if err != nil && !isRefusal(err) {
		return err
	}
	return m.finish(ctx, err)
}

func isRefusal(err error) bool { return err != nil && hosts.IsRefused(err) }

// onlyOtherExists reports whether the records are behind the hosts, as after the restore of a backup.
func (m *move) onlyOtherExists(ctx context.Context) bool {
	other := m.vm.OtherCopy()
	return other.InstanceID != "" && errors.Is(m.lookUp(ctx, m.vm), hypervisor.ErrNotFound) && m.lookUp(ctx, other) == nil
}

func (m *move) lookUp(ctx context.Context, v *model.VM) error {
	return m.Sessions.Do(ctx, v.HostID, func(d hypervisor.Driver) error {
		_, err := d.VM(ctx, v.Instance())
		return err
	})
}

// settle copies the VM, and records whether it switches to the copy or stays. An error asks for another attempt.
func (m *move) settle(ctx context.Context) error {
	err := m.lookUp(ctx, m.vm)
	if hosts.Failed(err) { // giving up needs this host too
		return err
	}
	if err == nil {
		err = m.copyAll(ctx)
	}
	switch {
	case err == nil:
		return m.change(ctx, switchPlaces(nil))
	case errors.Is(err, errOver):
		return err
	case ctx.Err() != nil:
		if err = m.outage(); err == nil {
			return ctx.Err()
		}
		ctx = context.WithoutCancel(ctx) // it counts, because the copying may be what brings a host down
	}
	if isRefusal(err) || m.vm.Relocation.Move.Failures+1 >= maxFailures {
		m.Log.Warn("a VM stays on its host", "vm", m.vm.ID, "host", m.vm.Host, "error", err)
		return m.change(ctx, giveUp(m.explain(err)))
	}
	return errors.Join(err, m.change(ctx, countFailure))
}

// outage returns an error if one of the two hosts does not answer.
func (m *move) outage() error {
	for _, id := range hostsOf(m.vm) {
		if h, err := store.Hosts.Get(m.Store, id); err == nil && h.Unreachable() != nil {
			return h.Unreachable()
		}
	}
	return nil
}

func (m *move) copyAll(ctx context.Context) error {
	if !isOpen(m.Store, m.vm.Relocation.Move.Evacuation) {
		return model.Errorf(model.CodeConcurrentTask, "the host was returned to service")
	}
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	if err := m.startOver(ctx); err != nil {
		return err
	}
	other := m.vm.Relocation.Move.Other
	from, err1 := m.reach(ctx, m.vm)
	to, err2 := m.reach(ctx, m.vm.At(other))
	if err := errors.Join(err1, err2, m.report(ctx, fmt.Sprintf("stopping it and copying it to host %s", other.Host))); err != nil {
		return err
	}
	if err := m.vacate(ctx); err != nil {
		return err
	}
	err := to.CopyVM(ctx, from.Instance, to.Instance)
	for _, d := range m.volumes {
		if err == nil && d.Moving != nil {
			err = m.Disks.Copy(ctx, from.Host, to.Host, d, *d.Moving)
		}
	}
	return err
}

// startOver removes the copies of the previous attempt, and records the ids of the next ones.
func (m *move) startOver(ctx context.Context) error {
	if err := m.purgeOther(ctx); err != nil {
		return err
	}
	return m.change(ctx, renameCopies)
}

// site is a VM on a host that answers.
type site struct {
	hypervisor.Instance
	hypervisor.Copier
}

func (m *move) reach(ctx context.Context, v *model.VM) (s site, err error) {
	h, err := store.Lookup(m.Store, store.Hosts, v.HostID, model.CodeHostNotFound)
	if err != nil {
		return s, err
	}
	if s.Copier, err = m.copierOf(h); err != nil {
		return s, err
	}
	if s.Spec, err = m.VMs.Describe(v); err != nil {
		return s, err
	}
	s.Host, err = m.Sessions.Reach(ctx, h)
	return s, err
}

// vacate stops the VM and detaches its persistent disks.
func (m *move) vacate(ctx context.Context) error {
	return m.Sessions.Do(ctx, m.vm.HostID, func(host hypervisor.Driver) error {
		err := host.StopVM(ctx, m.vm.Instance(), shutdownGrace)
		for _, d := range m.volumes {
			if err == nil {
				err = host.DetachDisk(ctx, m.vm.Instance(), d.Volume)
			}
		}
		return err
	})
}

// resume undoes vacate, on the host that the records now name.
func (m *move) resume(ctx context.Context) error {
	return m.Sessions.Do(ctx, m.vm.HostID, func(host hypervisor.Driver) error {
		for _, d := range m.volumes {
			at := hypervisor.DiskAt{DiskSpec: hypervisor.DiskSpec{ID: d.Volume, Name: d.Name}, Path: m.vm.Persistent(d.ID).Path}
			if err := host.AttachDisk(ctx, m.vm.Instance(), at); err != nil {
				return err
			}
		}
		if m.vm.State != model.VMStarted {
			return nil
		}
		return host.StartVM(ctx, m.vm.Instance())
	})
}

// turnBack returns to the original, because the copy does not start.
func (m *move) turnBack(ctx context.Context, cause *model.Error) error {
	if err := m.vacate(ctx); err != nil {
		return err
	}
	return m.change(ctx, switchPlaces(cause))
}

// purgeOther deletes what the VM has on its second host.
func (m *move) purgeOther(ctx context.Context) error {
	other := m.vm.OtherCopy()
	if other.InstanceID == "" {
		return nil
	}
	at, err := m.reach(ctx, other)
	if err == nil {
		err = at.PurgeVM(ctx, at.Instance)
	}
	for _, d := range m.volumes {
		if err == nil && d.Moving != nil {
			err = at.Host.DeleteDisk(ctx, d.Moving.Volume)
		}
	}
	return err
}

// finish ends the task. refusal is why the VM could not be resumed, if so.
func (m *move) finish(ctx context.Context, refusal error) error {
	end := ending{now: m.Now(), cause: m.vm.Relocation.Move.Error}
	if refusal == nil {
		refusal = m.lookUp(ctx, m.vm) // a stopped VM has not shown yet that it exists
	}
	switch {
	case isRefusal(refusal):
		end.cause, end.broken = m.explain(refusal), true
	case refusal != nil:
		return refusal
	default:
		err := m.purgeOther(ctx)
		if end.purged = err == nil; !end.purged {
			m.Log.Warn("cannot remove the other copy of a VM; it becomes an orphan", "vm", m.vm.ID, "error", err)
		}
	}
	return m.change(ctx, end.record)
}

func (m *move) explain(err error) *model.Error {
	if errors.Is(err, hypervisor.ErrNotFound) {
		return model.Errorf(model.CodeVMNotFound, "host %s no longer has VM %s, or one of its disks", m.vm.Host, m.vm.Name).
			WithAction("check the host; if the VM or disk is gone, delete it in Pleiad too")
	}
	return m.Explain(err)
}
