package moves

import (
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	opMove = "MOVE_VM"
	// shutdownGrace, in seconds, is longer than that of 'vm stop', because the owner has not prepared the VM.
	shutdownGrace = 120
	// maxFailures is how often the copying may break off before the VM starts again where it was.
	maxFailures = 3
	copyTimeout = 12 * time.Hour
	// roomInterval is how often a move looks whether the spares that have given way to it are gone.
	roomInterval = time.Second
)

// Reconciler begins moves and carries them out.
type Reconciler struct {
	tasks.Base
	Ledger     *ledger.Ledger
	Sessions   *hosts.Sessions
	Connectors hypervisor.Connectors
	VMs        *vms.Reconciler
	Disks      *disks.Reconciler
	// Upgraded reports whether all servers have this release.
	Upgraded func(context.Context) (bool, error)
}

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return "move" }

// Place implements reconcile.Noun. It is not a host, which would change halfway.
func (r *Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() (ids []string, err error) {
	all, _, err := store.VMs.List(r.Store, store.Query{})
	for _, v := range all {
		if isMoving(v) {
			ids = append(ids, v.ID)
		}
	}
	return ids, err
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		switch {
		case e.New == nil || e.New.Deleting:
			if e.Old != nil && isMoving(e.Old) {
				w.Restart(e.ID)
			}
		case isMoving(e.New) && (e.Old == nil || e.Old.TaskID != e.New.TaskID):
			w.Wake(e.ID)
		}
	})
	reconcile.Follow(w, store.Hosts, func(e store.Event[model.Host]) {
		if e.Old != nil && e.New != nil {
			r.followHost(w, e.Old, e.New)
		}
	})
}

// followHost interrupts the copying when a host fails or its evacuation is canceled, and continues
// the moves that wait for a host.
func (r *Reconciler) followHost(w *reconcile.Waker, was, h *model.Host) {
	if was.State == h.State && was.Answers() == h.Answers() {
		return
	}
	all, _ := hosts.Occupants(r.Store, h.ID) // fails only for an unknown index
	for _, v := range all {
		switch m := v.Relocation.Move; {
		case m == nil:
		case !m.Settled && (!h.Answers() || !isOpen(r.Store, m.Evacuation)):
			w.Restart(v.ID)
		default:
			w.Wake(v.ID)
		}
	}
}

// Reconcile carries out the move of a VM, if it has one.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	v, err := store.VMs.Get(r.Store, id)
	if err != nil || !isMoving(v) {
		return 0, store.IgnoreNotFound(err)
	}
	if other := v.OtherCopy(); other.InstanceID == "" && vms.AwaitsRoom(r.Store, other) {
		return roomInterval, nil
	}
	m := &move{Reconciler: r, w: w, vm: v}
	if err = m.run(ctx); err == nil || errors.Is(err, errOver) {
		return 0, nil
	}
	if hosts.Failed(err) {
		for _, hostID := range hostsOf(v) {
			w.Wake(hosts.Noun, hostID)
		}
	}
	if ctx.Err() == nil {
		err = errors.Join(err, m.report(ctx, "trying again: "+r.Explain(err).Message))
	}
	return 0, err
}

func (r *Reconciler) copierOf(h *model.Host) (hypervisor.Copier, error) {
	if copier, ok := r.Connectors[h.Driver].(hypervisor.Copier); ok {
		return copier, nil
	}
	return nil, model.Errorf(model.CodeUnsupported, "driver %s cannot move VMs", h.Driver).WithAction("delete the VM")
}
