package vms_test

import (
	"bytes"
	"context"
	"io"
	"testing"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// ISOs and console tickets work if the hypervisor supports them, and are rejected immediately if not.
func TestVMDevices(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	ctx := context.Background()
	id := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "box")))
	disc := func() io.Reader { return bytes.NewReader(controltest.EmptyDisc()) }
	_, err := s.VMs.DetachISO(ctx, id)
	controltest.Refused(t, err, model.CodeNoISOAttached)
	w.Done(s.VMs.AttachISO(ctx, id, "tools.iso", disc()))
	if v := controltest.GetVM(w, id); len(v.AttachedISOs) != 1 || v.AttachedISOs[0].Name != "tools.iso" ||
		v.AttachedISOs[0].Size != controltest.DiscSize || w.Fleet.Host("h1").Disc(id) != "tools.iso (40960 bytes)" {
		t.Errorf("got ISOs %+v and %q on the host, want tools.iso (40960 bytes)", v.AttachedISOs, w.Fleet.Host("h1").Disc(id))
	}
	_, err = s.VMs.AttachISO(ctx, id, "more.iso", disc())
	controltest.Refused(t, err, model.CodeISOAlreadyAttached)
	w.Done(s.VMs.DetachISO(ctx, id))
	if v := controltest.GetVM(w, id); len(v.AttachedISOs) != 0 || w.Fleet.Host("h1").Disc(id) != "" {
		t.Errorf("got ISOs %+v, want none in the store or on the host", v.AttachedISOs)
	}
	_, err = s.VMs.ConsoleTicket(ctx, id)
	controltest.Refused(t, err, model.CodeInvalidVMState)
	w.Done(s.VMs.StartVM(ctx, id))
	task, err := s.VMs.ConsoleTicket(ctx, id)
	if err != nil || task.ResourceProperties.(model.ConsoleTicket).Ticket == "" {
		t.Errorf("got task %+v, %v; want a console ticket", task, err)
	}

	w.Stop()
	plain := w.Config("a")
	plain.Connectors = hypervisor.Connectors{"sim": containersOnly{w.Fleet}}
	s = controltest.Run(control.New(plain))
	w.Serve(s)
	for _, do := range []func() (*model.Task, error){
		func() (*model.Task, error) { return s.VMs.AttachISO(ctx, id, "tools.iso", disc()) },
		func() (*model.Task, error) { return s.VMs.ConsoleTicket(ctx, id) },
	} {
		_, err := do()
		controltest.Refused(t, err, model.CodeUnsupported)
	}
}

// containersOnly hides a driver's support for ISOs and consoles.
type containersOnly struct{ hypervisor.Connector }

func (c containersOnly) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	d, fingerprint, err := c.Connector.Connect(ctx, t)
	return struct{ hypervisor.Driver }{d}, fingerprint, err
}
