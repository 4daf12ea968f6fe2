package vms

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/images"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// Only some hypervisors provide optical drives and screens. These operations are synchronous,
// because an ISO is streamed to the host instead of being stored here.

// AttachISO inserts a disc, read from body, into a VM's drive.
func (s *Service) AttachISO(ctx context.Context, vmID, name string, body io.Reader) (*model.Task, error) {
	const operation = "ATTACH_ISO"
	if err := images.ValidateName(name); err != nil {
		return nil, err
	}
	v, drive, err := device[hypervisor.Discs](ctx, s, vmID, "its VMs have no optical drive", "attach a persistent disk with the contents instead")
	switch {
	case err != nil:
		return nil, err
	case v.State != model.VMStarted && v.State != model.VMStopped:
		return nil, stateError(v, operation, "it must be STARTED or STOPPED")
	case v.Relocation.Move != nil:
		return nil, errBusy(v)
	case len(v.AttachedISOs) > 0:
		return nil, model.Errorf(model.CodeISOAlreadyAttached, "disc %s is in the drive of VM %s", v.AttachedISOs[0].Name, v.Name).With("id", vmID).
			WithAction("detach it first")
	}
	disc, err := imagefile.OpenDisc(ctx, body)
	if err != nil {
		return nil, err
	}
	defer disc.Close()
	iso := model.ISO{ID: tasks.NewID(), Kind: "iso", Name: name}
	if err := drive.AttachISO(ctx, v.Instance(), iso, disc); err != nil {
		return nil, cmp.Or(disc.Err(), err)
	}
	iso.Size = disc.Size()
	return s.change(ctx, vmID, operation, func(v *model.VM) error {
		v.AttachedISOs = []model.ISO{iso}
		return nil
	})
}

// DetachISO ejects the disc from a VM's drive.
func (s *Service) DetachISO(ctx context.Context, vmID string) (*model.Task, error) {
	v, err := store.Lookup(s.Store, store.VMs, vmID, model.CodeVMNotFound)
	if err != nil {
		return nil, err
	}
	if len(v.AttachedISOs) == 0 {
		return nil, model.Errorf(model.CodeNoISOAttached, "there is no disc in the drive of VM %s", v.Name).With("id", vmID)
	}
	_, drive, err := device[hypervisor.Discs](ctx, s, vmID, "its VMs have no optical drive", "there is nothing to detach")
	if err != nil {
		return nil, err
	}
	if err := drive.DetachISO(ctx, v.Instance()); err != nil {
		return nil, err
	}
	return s.change(ctx, vmID, "DETACH_ISO", func(v *model.VM) error {
		v.AttachedISOs = nil
		return nil
	})
}

// ConsoleTicket returns a completed task with a ticket for a VM's screen.
func (s *Service) ConsoleTicket(ctx context.Context, vmID string) (*model.Task, error) {
	v, screen, err := device[hypervisor.Screens](ctx, s, vmID, "its VMs have no screen", "read the VM's console on its host, or log in to it")
	if err != nil {
		return nil, err
	}
	if v.State != model.VMStarted {
		return nil, model.Errorf(model.CodeInvalidVMState, "VM %s is %s", v.Name, v.State).With("id", vmID).WithAction("start it first")
	}
	ticket, err := screen.ConsoleTicket(ctx, v.Instance())
	if err != nil {
		return nil, err
	}
	task := s.CompletedTask(model.GetMKSTicket, model.Entity{ID: v.ID, Kind: "vm"})
	task.ResourceProperties = ticket
	return task, s.Update(ctx, func(tx *store.Tx) error {
		return errors.Join(tasks.SetProject(tx, task, v.ProjectID), store.Tasks.Put(tx, task))
	})
}

// device returns a VM and its host's driver as the optional interface T. If the driver does not
// implement T, the error uses missing as its reason and instead as its action.
func device[T any](ctx context.Context, s *Service, vmID, missing, instead string) (v *model.VM, part T, err error) {
	if v, err = store.Lookup(s.Store, store.VMs, vmID, model.CodeVMNotFound); err != nil {
		return v, part, err
	}
	if v.Spare {
		return v, part, errSpare(v)
	}
	if v.ClusterID != "" {
		return v, part, model.Errorf(model.CodeInvalidOperation, "VM %s is a node of cluster %s", v.Name, v.ClusterID).With("id", vmID)
	}
	h, err := store.Hosts.Get(s.Store, v.HostID)
	if errors.Is(err, store.ErrNotFound) {
		err = model.Errorf(model.CodeHostNotFound, "the host of VM %s is gone", v.Name).With("id", v.HostID)
	}
	if err != nil {
		return v, part, err
	}
	d, err := s.Sessions.Reach(ctx, h)
	if err != nil {
		return v, part, err
	}
	part, ok := d.(T)
	if !ok {
		return v, part, model.Errorf(model.CodeUnsupported, "host %s (%s) cannot do that: %s", h.Title(), h.Driver, missing).WithAction("%s", instead)
	}
	return v, part, nil
}

// Options of the step that creates an image of a VM.
const (
	optionName        = "name"
	optionReplication = "replicationType"
)

// ImageOfVM creates an image of a stopped VM's root disk. The image exists when the task is
// completed; it is copied to the hosts like any other.
func (s *Service) ImageOfVM(ctx context.Context, vmID string, spec model.ImageCreateSpec) (*model.Task, error) {
	if err := images.ValidateSpec(spec.Name, spec.ReplicationType); err != nil {
		return nil, err
	}
	task := s.NewTask(opCreateImage, model.Entity{ID: tasks.NewID(), Kind: "image"}, opCreateImage)
	task.Steps[0].Options = map[string]string{optionName: spec.Name, optionReplication: spec.ReplicationType}
	return task, s.beginTask(ctx, task, "", vmID, func(_ *store.Tx, v *model.VM) error {
		if v.Solo {
			return model.Errorf(model.CodeInvalidOperation, "VM %s runs a node image, and its disk has the node's keys", v.Name).With("id", vmID).
				WithAction("copy the files that you need out of it")
		}
		return nil
	})
}

func createImage(ctx context.Context, j *job) error {
	options := j.task.Steps[0].Options
	return j.Images.Files.Create(ctx, j.w, j.task.Entity.ID, j.vm.ProjectID, options[optionName], options[optionReplication], func(save func(io.Reader) error) error {
		return hypervisor.Pipe(func(w io.Writer) error { return j.host.ExportVM(ctx, j.vm.Instance(), w) }, save)
	})
}
