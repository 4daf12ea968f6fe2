package moves

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// forOperators is the key of an obstacle's details, which would tell a tenant what others do.
const forOperators = "details"

// begin reserves another host for a VM and creates its task, or returns what keeps the VM where it is.
func (r *Reconciler) begin(ctx context.Context, w tasks.Writer, v *model.VM, evacuation string) error {
	source, err := r.sourceOf(ctx, v)
	if err != nil {
		return err
	}
	requests, err := requestsFor(r.Store, v, source)
	if err != nil {
		return err
	}
	var refusals []string
	for _, request := range requests {
		err := r.Ledger.Place(tasks.ForStaff(ctx), request, func(places []placement.Placement) error {
			booked := booking{Reconciler: r, evacuation: evacuation, place: places[0], networks: request.Nodes[0].Networks}
			return w.UpdateLedgers(ctx, func(tx *store.Tx) error { return booked.record(tx, v) })
		})
		if err == nil || model.AsError(err).Data["hosts"] == "" {
			return err
		}
		refusals = append(refusals, model.AsError(err).Message)
	}
	return model.Errorf(model.CodeInsufficientCapacity, "no other host suits its size, networks and affinities").
		WithAction("an operator must make room, or add a host").With(forOperators, refusals[0])
}

// sourceOf returns the host of a VM that can leave it.
func (r *Reconciler) sourceOf(ctx context.Context, v *model.VM) (*model.Host, error) {
	if err := checkMovable(v); err != nil {
		return nil, err
	}
	source, err := store.Hosts.Get(r.Store, v.HostID)
	if err != nil {
		return nil, err
	}
	if err := source.Require(model.CapabilityVMMoves); err != nil {
		return nil, err
	}
	if _, err := r.copierOf(source); err != nil {
		return nil, err
	}
	if !source.Answers() {
		return nil, model.Errorf(model.CodeHostUnreachable, "its host does not answer").WithAction("it moves when the host is back")
	}
	upgraded, err := r.Upgraded(ctx)
	if err == nil && !upgraded { // they would delete the copy as an orphan
		err = model.Errorf(model.CodeStateError, "servers of an older release are running").WithAction("it moves when all servers are upgraded")
	}
	return source, err
}

func checkMovable(v *model.VM) error {
	stays := func(why string) *model.Error { return model.Errorf(model.CodeInvalidVMState, "%s", why) }
	switch {
	case v.Solo:
		return stays("it is the machine of a container").WithAction("remove the container, and run it again")
	case v.State == model.VMSuspended:
		return stays("it is suspended, and would lose its memory").WithAction("resume or stop it")
	case v.State == model.VMError:
		return stays("its creation has failed").WithAction("delete it")
	case len(v.Devices) > 0:
		return stays("it has PCI devices of its host").WithAction("%s", model.CapabilityVMMoves.Instead())
	case len(v.AttachedISOs) > 0:
		return stays("it has a disc in its drive").WithAction("eject it with 'pleiad vm detach-iso VM'")
	}
	return nil
}

// booking is a host that has room for a VM and its disks.
type booking struct {
	*Reconciler
	evacuation string
	place      placement.Placement
	networks   [][]string
}

func (b booking) record(tx *store.Tx, was *model.VM) error {
	v, err := store.VMs.Get(tx, was.ID)
	if err != nil {
		return err
	}
	changed := v.TaskID != "" || v.HostID != was.HostID || checkMovable(v) != nil
	if changed || !isOpen(tx, b.evacuation) {
		return model.Errorf(model.CodeConcurrentTask, "the VM or its host has just changed")
	}
	target, err := store.Hosts.Get(tx, b.place.HostID)
	if err != nil {
		return err
	}
	other := model.VMPlace{Host: target.Title(), HostID: target.ID, Datastore: b.place.Datastore}
	for _, portGroups := range b.networks {
		other.Networks = append(other.Networks, ledger.SharedNetwork(portGroups, target.Facts.Networks))
	}
	if err := b.reserve(tx, v.At(other)); err != nil {
		return err
	}
	task := b.NewTask(opMove, model.Entity{ID: v.ID, Kind: "vm"}, opMove)
	tasks.SetStep(task, opMove, model.TaskStarted, "its host is being evacuated", nil, b.Now())
	v.TaskID, v.Relocation.Move = task.ID, &model.VMMove{Evacuation: b.evacuation, Other: other}
	setObstacle(v, nil, 0)
	return errors.Join(tasks.SetProject(tx, task, v.ProjectID), store.Tasks.Put(tx, task), store.VMs.Put(tx, v))
}

// reserve takes capacity for a VM, and for those of its disks that the new host does not see.
func (b booking) reserve(tx *store.Tx, moved *model.VM) error {
	for _, d := range vms.VolumesOf(tx, moved) {
		if err := disks.CheckWritable(tx, d, opMove); err != nil {
			return err
		}
		if slices.Contains(ledger.HostsOf(tx, d), moved.HostID) {
			continue
		}
		if err := disks.PrepareMove(tx, d, moved, func() (string, error) { return moved.Datastore, b.take(tx, d.Reserved()) }); err != nil {
			return err
		}
		if err := store.Disks.Put(tx, d); err != nil {
			return err
		}
	}
	return b.take(tx, moved.Reserved)
}

func (b booking) take(tx *store.Tx, resources model.Capacity) error {
	part := b.place
	part.Resources = resources
	return b.Ledger.TakeCapacity(tx, []placement.Placement{part})
}

func isOpen(r store.Reader, taskID string) bool {
	t, err := store.Tasks.Get(r, taskID)
	return err == nil && !t.State.Finished()
}
