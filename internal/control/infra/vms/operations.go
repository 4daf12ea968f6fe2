package vms

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// StartVM starts a stopped VM.
func (s *Service) StartVM(ctx context.Context, id string) (*model.Task, error) {
	return s.begin(ctx, id, OpStart, nil)
}

// StopVM shuts a VM down, and powers it off if that takes too long.
func (s *Service) StopVM(ctx context.Context, id string) (*model.Task, error) {
	return s.begin(ctx, id, opStop, nil)
}

// RestartVM shuts a VM down and starts it again.
func (s *Service) RestartVM(ctx context.Context, id string) (*model.Task, error) {
	return s.begin(ctx, id, opRestart, nil)
}

// SuspendVM suspends a VM. Its memory is kept.
func (s *Service) SuspendVM(ctx context.Context, id string) (*model.Task, error) {
	return s.begin(ctx, id, opSuspend, func(_ *store.Tx, v *model.VM) error {
		if len(v.Devices) > 0 {
			return model.Errorf(model.CodeUnsupported, "VM %s has PCI devices, which cannot be suspended", v.Name).WithAction("stop the VM")
		}
		return nil
	})
}

// ResumeVM resumes a suspended VM.
func (s *Service) ResumeVM(ctx context.Context, id string) (*model.Task, error) {
	return s.begin(ctx, id, opResume, nil)
}

// begin starts an operation on a VM. prepare, if any, is part of the transaction.
func (s *Service) begin(ctx context.Context, id, operation string, prepare func(tx *store.Tx, v *model.VM) error) (*model.Task, error) {
	return s.beginFor(ctx, "", id, operation, prepare)
}

// beginFor is like begin, for a node of the given cluster.
func (s *Service) beginFor(ctx context.Context, clusterID, id, operation string, prepare func(tx *store.Tx, v *model.VM) error) (*model.Task, error) {
	task := s.NewTask(operation, model.Entity{ID: id, Kind: "vm"}, operation)
	return task, s.beginTask(ctx, task, clusterID, id, prepare)
}

// beginTask makes a task the current one of a VM.
func (s *Service) beginTask(ctx context.Context, task *model.Task, clusterID, id string, prepare func(tx *store.Tx, v *model.VM) error) error {
	operation := task.Operation
	return s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		v, err := idleVM(tx, s.Store, clusterID, id, operation)
		if err != nil {
			return err
		}
		if prepare != nil {
			if err := prepare(tx, v); err != nil {
				return err
			}
		}
		if err := tasks.SetProject(tx, task, v.ProjectID); err != nil {
			return err
		}
		v.TaskID = task.ID
		return errors.Join(store.VMs.Put(tx, v), store.Tasks.Put(tx, task))
	})
}

// idleVM is like ownedVM, for a VM that has no task and whose host and state allow an operation.
func idleVM(tx *store.Tx, cache store.Reader, clusterID, id, operation string) (*model.VM, error) {
	v, err := ownedVM(tx, clusterID, id, operation)
	if err != nil {
		return nil, err
	}
	if err := checkHost(cache, v, operation); err != nil {
		return nil, err
	}
	if v.TaskID != "" {
		return nil, errBusy(v)
	}
	if from := operations[operation].from; !slices.Contains(from, v.State) {
		return nil, stateError(v, operation, "it must be "+oneOf(from))
	}
	return v, nil
}

// checkHost refuses an operation that the VM's host cannot do. It reads the cache, so that a transaction
// does not conflict with the host's health checks.
func checkHost(cache store.Reader, v *model.VM, operation string) error {
	h, err := store.Hosts.Get(cache, v.HostID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	return h.Require(operations[operation].needs)
}

func errBusy(v *model.VM) error {
	return model.Errorf(model.CodeConcurrentTask, "VM %s is busy with another task", v.Name).With("task", v.TaskID).
		WithAction("wait with 'pleiad task monitor %s'", v.TaskID)
}

func oneOf(states []model.VMState) string {
	names := make([]string, len(states))
	for i, s := range states {
		names[i] = string(s)
	}
	return strings.Join(names, " or ")
}

// ownedVM returns a node of the cluster or, if clusterID is empty, a VM that users may operate on.
func ownedVM(tx *store.Tx, clusterID, id, operation string) (*model.VM, error) {
	v, err := store.Lookup(tx, store.VMs, id, model.CodeVMNotFound)
	switch {
	case err != nil:
		return nil, err
	case v.Spare:
		return nil, errSpare(v)
	case v.ClusterID != clusterID:
		return nil, model.Errorf(model.CodeInvalidOperation, "VM %s is a node of cluster %s, which manages its nodes itself", v.Name, v.ClusterID).
			With("id", id).With("clusterId", v.ClusterID).
			WithAction("use 'pleiad node restart NODE' or 'pleiad node replace NODE'; to remove this node, shrink the cluster with 'pleiad cluster resize CLUSTER --role ROLE=COUNT --node NODE'")
	case v.Deleting:
		return nil, stateError(v, operation, "it is being deleted")
	}
	return v, nil
}

func stateError(v *model.VM, operation, why string) *model.Error {
	return model.Errorf(model.CodeStateError, "VM %s is %s: %s", v.Name, v.State, why).
		With("id", v.ID).With("kind", "vm").With("operation", operation).With("state", string(v.State))
}

// DeleteVM deletes a stopped VM. As in Photon, the task fails if the VM is running. A VM that
// is missing from its host, or whose host is unreachable, can be deleted in any state; in the
// second case it remains an orphan until the host is back.
func (s *Service) DeleteVM(ctx context.Context, id string) (*model.Task, error) {
	policy, err := undo.Now(ctx, s.Base)
	if err != nil {
		return nil, err
	}

	task := s.NewTask(opDelete, model.Entity{ID: id, Kind: "vm"}, opDelete)
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		tx.Frees()
		v, err := ownedVM(tx, "", id, opDelete)
		if err != nil {
			return err
		}
		if v.DeletionProtection {
			return model.DeletionProtected("VM", "'pleiad vm unprotect %s'", v.Meta)
		}
		if err := tasks.SetProject(tx, task, v.ProjectID); err != nil {
			return err
		}
		h, err := store.Hosts.Get(s.Store, v.HostID)
		present := err == nil && h.Answers() && model.ConditionOf(v.Conditions, ConditionPresent).Status != "False"
		for i := range v.AttachedDisks {
			if d := v.AttachedDisks[i]; d.Kind == model.FlavorPersistentDisk && present {
				return model.Errorf(model.CodePersistentDiskAttached, "disk %s is attached to VM %s", d.Name, v.Name).
					With("id", id).With("diskId", d.ID).WithAction("detach it first")
			}
		}
		if present && (v.State == model.VMStarted || v.State == model.VMSuspended) {
			tasks.Fail(task, opDelete, model.Errorf(model.CodeInvalidVMState, "VM %s is %s", v.Name, v.State).WithAction("stop it first"), s.Now())
			return store.Tasks.Put(tx, task)
		}
		if err := tasks.EndByID(tx, v.TaskID, model.Errorf(model.CodeConcurrentTask, "the VM is being deleted").With("task", task.ID), s.Now()); err != nil {
			return err
		}
		for i := range v.AttachedDisks { // persistent disks remain only if the VM is not present
			if err := disks.SetAttached(tx, v.AttachedDisks[i].ID, ""); err != nil {
				return err
			}
		}
		if err := ledger.AbandonOtherCopy(tx, v, s.Now(), false); err != nil {
			return err
		}

		v.Deleting, v.TaskID, v.Undo = true, task.ID, policy.ForVM(s.Store, v)
		undo.Offer(task, v.Undo)
		return errors.Join(store.VMs.Put(tx, v), store.Tasks.Put(tx, task))
	})
}

// ResizeVM changes the flavor of a stopped VM, if the project's quota and the VM's host have
// room. It takes the new resources and returns the old ones at once.
func (s *Service) ResizeVM(ctx context.Context, id string, op model.VMResizeOperation) (*model.Task, error) {
	return s.begin(ctx, id, opResize, func(tx *store.Tx, v *model.VM) error {
		before, err := flavorCost(tx, v, v.Flavor)
		if err != nil {
			return err
		}
		after, err := flavorCost(tx, v, op.Flavor)
		if err != nil {
			return err
		}
		p, err := store.Lookup(tx, store.Projects, v.ProjectID, model.CodeProjectNotFound)
		if err != nil {
			return err
		}
		if err := s.Ledger.ReturnQuota(p, before.Lines()); err != nil {
			return err
		}
		if err := ledger.ReserveQuota(p, after); err != nil {
			return err
		}
		if err := s.Ledger.Return(nil, &v.Cost, before.Lines(), v.ID); err != nil {
			return err
		}
		if v.Cost, err = ledger.Sum(v.Cost, after.Lines()); err != nil {
			return err
		}
		reserved, size := v.Reserved, quota.Capacity(after)
		reserved.MilliCPU, reserved.Memory = size.MilliCPU, size.Memory
		if err := s.Ledger.Resize(tx, v, reserved); err != nil {
			return err
		}
		v.Flavor, v.Reserved = op.Flavor, reserved
		return store.Projects.Put(tx, p)
	})
}

// flavorCost returns what a VM costs with a flavor, without its disks.
func flavorCost(tx *store.Tx, v *model.VM, name string) (quota.Set, error) {
	f, err := tenancy.FlavorNamed(tx, model.FlavorVM, name, "flavor")
	if err != nil {
		return nil, err
	}
	if !maps.Equal(f.Devices, v.Devices) {
		return nil, model.Errorf(model.CodeUnsupported, "flavor %s has other PCI devices than VM %s, and a resize cannot change them", f.Name, v.Name).
			WithAction("create a VM with that flavor, and attach the persistent disks to it")
	}
	return quota.VMCost(f)
}

// SetMetadata replaces a VM's metadata.
func (s *Service) SetMetadata(ctx context.Context, id string, spec model.VMMetadata) (*model.Task, error) {
	if err := validateMetadata(spec.Metadata); err != nil {
		return nil, err
	}
	return s.change(ctx, id, "SET_METADATA", func(v *model.VM) error {
		v.Metadata = spec.Metadata
		return nil
	})
}

// AddTag adds a tag to a VM, unless the VM already has it.
func (s *Service) AddTag(ctx context.Context, id string, tag model.Tag) (*model.Task, error) {
	if err := model.ValidateTags([]string{tag.Value}); err != nil {
		return nil, err
	}
	return s.change(ctx, id, "ADD_TAG", func(v *model.VM) error {
		switch {
		case slices.Contains(v.Tags, tag.Value):
		case len(v.Tags) >= model.MaxTags:
			return model.Errorf(model.CodeInvalidEntity, "VM %s already has the maximum of %d tags", v.Name, model.MaxTags)
		default:
			v.Tags = append(v.Tags, tag.Value)
		}
		return nil
	})
}

// change changes a VM's record without involving its host.
func (s *Service) change(ctx context.Context, id, operation string, change func(*model.VM) error) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: "vm"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		v, err := store.Lookup(tx, store.VMs, id, model.CodeVMNotFound)
		if err != nil {
			return err
		}
		if err := change(v); err != nil {
			return err
		}
		return errors.Join(tasks.SetProject(tx, task, v.ProjectID), store.VMs.Put(tx, v), store.Tasks.Put(tx, task))
	})
}

// queryTimeout limits a query to a VM's host while the user waits.
const queryTimeout = 10 * time.Second

// VMNetworks returns a completed task with the network connections of a VM. Addresses that
// were assigned by DHCP are read from the host. The task is not stored.
func (s *Service) VMNetworks(ctx context.Context, id string) (*model.Task, error) {
	v, err := store.Lookup(s.Store, store.VMs, id, model.CodeVMNotFound)
	if err != nil {
		return nil, err
	}
	out := model.VMNetworks{NetworkConnections: []model.NetworkConnection{}}
	connected := "False"
	if v.State == model.VMStarted {
		connected = "True"
	}
	for i, n := range v.Networks {
		conn := model.NetworkConnection{Network: n.SubnetID, MACAddress: n.MACAddress, IPAddress: n.IPAddress, IsConnected: connected}
		if n.IPAddress == "" && v.State == model.VMStarted && len(v.Networks) == 1 {
			conn.IPAddress = s.dhcpAddress(ctx, v)
		}
		if a, err := netip.ParseAddr(conn.IPAddress); err == nil && a.Is4() && v.Networks[i].Prefix > 0 {
			conn.Netmask = net.IP(net.CIDRMask(v.Networks[i].Prefix, 32)).String()
		}
		out.NetworkConnections = append(out.NetworkConnections, conn)
	}
	task := s.CompletedTask("GET_NETWORKS", model.Entity{ID: id, Kind: "vm"})
	task.ID, task.ResourceProperties = model.NetworksTaskPrefix+id, out
	return task, tasks.SetProject(s.Store, task, v.ProjectID)
}

// dhcpAddress returns the address that the host reports for a VM, "" if it reports none.
func (s *Service) dhcpAddress(ctx context.Context, v *model.VM) string {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	h, err := store.Hosts.Get(s.Store, v.HostID)
	if err != nil {
		return ""
	}
	d, err := s.Sessions.Driver(ctx, h)
	if err != nil {
		return ""
	}
	seen, err := d.VM(ctx, v.Instance())
	if err != nil || len(seen.Addresses) == 0 {
		return ""
	}
	return seen.Addresses[0]
}
