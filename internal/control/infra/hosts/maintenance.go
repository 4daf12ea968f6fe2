package hosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Photon's operations on a host that has VMs.
const (
	opSuspendHost      = "SUSPEND_HOST"
	opResumeHost       = "RESUME_HOST"
	opEnterMaintenance = "ENTER_MAINTENANCE_MODE"
	opExitMaintenance  = "EXIT_MAINTENANCE_MODE"
	stepEvacuate       = "EVACUATE_HOST"
)

// SuspendHost stops placing VMs on a host. Existing VMs are not affected.
func (s *Service) SuspendHost(ctx context.Context, id string) (*model.Task, error) {
	return s.setState(ctx, id, opSuspendHost, model.HostSuspended, model.HostReady)
}

// ResumeHost allows placing VMs on a suspended host again. It cancels an evacuation.
func (s *Service) ResumeHost(ctx context.Context, id string) (*model.Task, error) {
	return s.setState(ctx, id, opResumeHost, model.HostReady, model.HostSuspended)
}

// ExitMaintenance allows placing VMs on a host that was evacuated, or is being evacuated.
func (s *Service) ExitMaintenance(ctx context.Context, id string) (*model.Task, error) {
	return s.setState(ctx, id, opExitMaintenance, model.HostReady, model.HostMaintenance, model.HostSuspended)
}

// setState moves a host to a new state, provided that it is in one of the from states.
func (s *Service) setState(ctx context.Context, id, operation string, to model.HostState, from ...model.HostState) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: "host"})
	err := s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		h, err := hostInState(tx, id, operation, from...)
		if err != nil {
			return err
		}
		h.State = to
		err = s.EndOpen(tx, id, opEnterMaintenance, model.Errorf(model.CodeConcurrentTask, "the host was returned to service").With("task", task.ID))
		return errors.Join(err, ledger.CloseHost(tx, id, to != model.HostReady), store.Hosts.Put(tx, h), store.Tasks.Put(tx, task))
	})
	if err != nil {
		return nil, err
	}
	// The next health check would do this too, but more nodes would have left by then.
	if err := setLeaving(ctx, s.Store, s.Writer, id, false); err != nil {
		s.Log.Warn("nodes are still leaving a host that is in service again", "host", id, "error", err)
	}
	return task, nil
}

// hostInState returns a host, or an error if it is not in one of the given states.
func hostInState(tx *store.Tx, id, operation string, states ...model.HostState) (*model.Host, error) {
	h, err := store.Lookup(tx, store.Hosts, id, model.CodeHostNotFound)
	if err != nil || slices.Contains(states, h.State) {
		return h, err
	}
	return nil, model.Errorf(model.CodeStateError, "host %s is %s; for %s it must be %v", h.Title(), h.State, operation, states).
		With("id", id).With("kind", "host").With("operation", operation).With("state", string(h.State)).
		WithAction("see 'pleiad host show HOST' for its state")
}

// EnterMaintenance evacuates a host: no VM is placed on it any more, and its cluster nodes
// are replaced by nodes on other hosts, one at a time in each cluster. Its other VMs move.
// The task ends when the host is empty.
func (s *Service) EnterMaintenance(ctx context.Context, id string) (*model.Task, error) {
	task := s.NewTask(opEnterMaintenance, model.Entity{ID: id, Kind: "host"}, stepEvacuate)
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		h, err := hostInState(tx, id, opEnterMaintenance, model.HostReady, model.HostSuspended)
		if err != nil {
			return err
		}
		open := false
		if err := s.ChangeOpen(tx, id, opEnterMaintenance, func(*model.Task) { open = true }); err != nil {
			return err
		}
		if open {
			return model.Errorf(model.CodeConcurrentTask, "host %s is already being evacuated", h.Title()).
				With("id", id).WithAction("follow its task, see 'pleiad host tasks HOST'")
		}
		h.State = model.HostSuspended
		// Request a check, because an already suspended host has no state change to wake it.
		return errors.Join(ledger.CloseHost(tx, id, true), store.Hosts.Put(tx, h), requestCheck(tx, id), store.Tasks.Put(tx, task))
	})
}

// setLeaving marks the cluster nodes on a host as leaving, so that their clusters replace
// them, or clears the mark.
func setLeaving(ctx context.Context, r store.Reader, w tasks.Writer, hostID string, leaving bool) error {
	vms, _, err := store.VMs.List(r, store.Query{Index: "hostId", Value: hostID})
	if err != nil {
		return err
	}
	vms = slices.DeleteFunc(vms, func(v *model.VM) bool { return v.IsStandalone() || v.Leaving == leaving || v.Deleting })
	return tasks.InBatches(vms, func(batch []*model.VM) error {
		return w.Update(ctx, func(tx *store.Tx) error {
			if h, err := store.Hosts.Get(tx, hostID); err != nil || leaving && h.State == model.HostReady {
				return store.IgnoreNotFound(err) // the evacuation has just been canceled
			}
			for _, v := range batch {
				v, err := store.VMs.Get(tx, v.ID)
				if errors.Is(err, store.ErrNotFound) {
					continue
				} else if err != nil {
					return err
				}
				v.Leaving = leaving
				if err := store.VMs.Put(tx, v); err != nil {
					return err
				}
			}
			return nil
		})
	})
}

// evacuate moves the VMs off a host that has an open maintenance task, and reports
// whether it has one. The task shows the progress and ends when the host is empty.
func (r *Reconciler) evacuate(ctx context.Context, w tasks.Writer, id string) (evacuating bool, err error) {
	open, _, err := store.Tasks.List(r.Store, store.Query{Index: "open", Value: id})
	if err != nil {
		return false, err
	}
	var evacuation string
	if i := slices.IndexFunc(open, func(t *model.Task) bool { return t.Operation == opEnterMaintenance }); i >= 0 {
		evacuating, evacuation = true, open[i].ID
	}
	standalone, err := r.MoveVMs(ctx, w, id, evacuation)
	if err := errors.Join(err, setLeaving(ctx, r.Store, w, id, evacuating)); err != nil || !evacuating {
		return evacuating, err
	}
	if err := handOverDisks(ctx, r.Store, w, id); err != nil {
		return true, err
	}
	on := store.Query{Index: "hostId", Value: id}
	vms, err1 := Occupants(r.Store, id)
	disks, err2 := ledger.DisksInUse(r.Store, on)
	left, _, err3 := store.Disks.List(r.Store, store.Query{Index: "left", Value: id})
	orphans, err4 := store.Orphans.Count(r.Store, on)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return true, err
	}
	progress := r.remaining(vms, append(disks, left...), orphans, standalone)
	return true, w.Update(ctx, func(tx *store.Tx) error {
		h, err := store.Hosts.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		vms, err1 := countOccupants(tx, id)
		orphans, err2 := store.Orphans.Count(tx, on)
		disks, err3 := ledger.DisksInUse(tx, on)
		left, err4 := store.Disks.Count(tx, store.Query{Index: "left", Value: id})
		if err := errors.Join(err1, err2, err3, err4); err != nil {
			return err
		}
		if vms+orphans+len(disks)+left > 0 {
			return r.ChangeOpen(tx, id, opEnterMaintenance, func(t *model.Task) {
				tasks.SetStep(t, stepEvacuate, model.TaskStarted, progress, nil, r.Now())
			})
		}
		ended := false // it stays false if the evacuation has just been canceled
		err = r.ChangeOpen(tx, id, opEnterMaintenance, func(t *model.Task) {
			tasks.SetStep(t, stepEvacuate, model.TaskCompleted, "the host is empty", nil, r.Now())
			tasks.Finish(t, r.Now())
			ended = true
		})
		if err != nil || !ended {
			return err
		}
		h.State = model.HostMaintenance
		return store.Hosts.Put(tx, h)
	})
}

// Occupants returns the VMs of a host, and those that are moving to or from it.
func Occupants(r store.Reader, hostID string) ([]*model.VM, error) {
	here, _, err1 := store.VMs.List(r, store.Query{Index: "hostId", Value: hostID})
	moving, _, err2 := store.VMs.List(r, store.Query{Index: "otherHost", Value: hostID})
	return slices.Concat(here, moving), errors.Join(err1, err2)
}

func countOccupants(r store.Reader, hostID string) (int, error) {
	here, err1 := store.VMs.Count(r, store.Query{Index: "hostId", Value: hostID})
	moving, err2 := store.VMs.Count(r, store.Query{Index: "otherHost", Value: hostID})
	return here + moving, errors.Join(err1, err2)
}

// remaining describes what is left on a host, and what keeps the VMs there.
func (r *Reconciler) remaining(vms []*model.VM, disks []*model.Disk, orphans int, standalone map[string]string) string {
	progress := model.Count(len(vms)+orphans, "VM") + " left"
	if len(disks) > 0 {
		progress = fmt.Sprintf("%s and %s left", model.Count(len(vms)+orphans, "VM"), model.Count(len(disks), "persistent disk"))
	}
	if orphans > 0 {
		progress += fmt.Sprintf(", %d of them orphans, see 'orphans list'", orphans)
	}
	const most = 10
	var reasons []string
	for _, v := range vms {
		if why := cmp.Or(standalone[v.ID], r.whyItStays(v)); why != "" && !slices.Contains(reasons, why) && len(reasons) < most {
			reasons = append(reasons, why)
			progress += "; " + why
		}
	}
	if len(vms) == 0 && len(disks) > 0 {
		progress += fmt.Sprintf("; disk %s stays until it is deleted, or attached to a VM on another host", disks[0].Name)
	}
	return progress
}

// whyItStays says what keeps a node on a host that is being evacuated, or returns "".
func (r *Reconciler) whyItStays(v *model.VM) string {
	cl, err := store.Clusters.Get(r.Store, v.ClusterID)
	if err != nil {
		return ""
	}
	if cond := model.ConditionOf(cl.Conditions, model.ConditionNodesReplaced); cond.Status == "False" {
		return fmt.Sprintf("in cluster %s %s", cl.Name, cond.Message)
	}
	if cl.State != model.ClusterReady {
		why := fmt.Sprintf("node %s waits for cluster %s, which is %s", v.Name, cl.Name, cl.State)
		if cl.State == model.ClusterRecoverableError {
			why += " and must be resumed or deleted"
		}
		return why
	}
	for _, cond := range cl.Conditions {
		if cond.Status != "True" || strings.Contains(cond.Message, "; ") { // the message describes work in progress
			return fmt.Sprintf("in cluster %s: %s", cl.Name, cond.Message)
		}
	}
	return ""
}
