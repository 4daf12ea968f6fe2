package machine

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
)

var unsupported = []model.Capability{
	model.CapabilityConsoles, model.CapabilityImagesOfVMs, model.CapabilityResize, model.CapabilityStandaloneVMs,
	model.CapabilitySuspend, model.CapabilityVMMoves,
}

const (
	queryTimeout  = 30 * time.Second
	changeTimeout = 10 * time.Minute
	copyTimeout   = 6 * time.Hour
	// rebootTime allows for the firmware of a large server.
	rebootTime = 15 * time.Minute
)

// driver is a session with a machine. It outlasts the machine's connections.
type driver struct {
	hypervisor.Minimal
	connector             *Connector
	host                  driverkit.Host
	fingerprint, identity string
	// floating is the setting, or "" if the machine's addresses decide.
	floating string
}

var _ hypervisor.Addresser = (*driver)(nil)

func (*driver) Close() error { return nil }

// line waits for a connection with a number above after.
func (d *driver) line(ctx context.Context, after int, limit time.Duration) (*line, error) {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	l := d.connector.lines.await(limited, d.host.Address, after)
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case l == nil:
		return nil, model.Errorf(model.CodeHostUnreachable, "no machine named %s is connected", d.host.Address).With("address", d.host.Address).
			WithAction("look for it in 'pleiad machine list', check that it is running, and read 'journalctl --unit pleiad-machine' there")
	case d.fingerprint != "" && !strings.EqualFold(d.fingerprint, l.machine.Fingerprint):
		return nil, model.Errorf(model.CodeHostCertificate, "machine %s has the fingerprint %s, not %s", l.machine.Name, l.machine.Fingerprint, d.fingerprint).
			With("fingerprint", l.machine.Fingerprint).With("expected", d.fingerprint).WithAction("compare it with what the machine printed when it joined")
	}
	return l, nil
}

// request is a call with its deadline. action completes "could not".
type request struct {
	op      link.Op
	action  string
	timeout time.Duration
	args    link.Args
	upload  io.Reader
}

func (d *driver) call(ctx context.Context, r request, result any) error {
	l, err := d.line(ctx, 0, reconnectTime)
	if err != nil {
		return err
	}
	return d.callOn(ctx, l, r, result)
}

func (d *driver) callOn(ctx context.Context, l *line, r request, result any) error {
	send := func(ctx context.Context) error {
		err := l.Call(ctx, r.op, r.args, r.upload, result)
		if refused, ok := errors.AsType[*model.Error](err); ok {
			return d.host.Errorf(refused.Code, "could not %s: %s", r.action, refused.Message).WithAction("%s", refused.Action)
		}
		return err
	}
	return d.host.Call(ctx, r.action, r.timeout, send, func(action string, err error) error {
		return d.host.Errorf(model.CodeHostUnreachable, "did not %s: %v", action, err).WithAction("check that the machine is running")
	})
}

func (d *driver) status(ctx context.Context) (s link.Status, _ error) {
	if err := d.call(ctx, request{op: link.OpStatus, action: "report its state", timeout: queryTimeout}, &s); err != nil {
		return s, err
	}
	if err := s.Inventory.Validate(); err != nil {
		return s, d.host.Failed("report its state", err)
	}
	s.MachineIDs = slices.DeleteFunc(s.MachineIDs[:min(len(s.MachineIDs), model.MaxMachineItems)], func(id string) bool { return len(id) > 64 })
	s.DNS = slices.DeleteFunc(s.DNS[:min(len(s.DNS), 3)], func(server string) bool {
		_, err := netip.ParseAddr(server)
		return err != nil
	})
	return s, nil
}

func (d *driver) Facts(ctx context.Context) (model.HostFacts, error) {
	s, err := d.status(ctx)
	if err != nil {
		return model.HostFacts{}, err
	}
	m := s.Inventory
	f := model.HostFacts{
		Hypervisor: strings.TrimSpace("pleiad-machine " + m.Version), Architecture: m.Architecture, Kernel: m.Kernel, Capacity: m.Resources,
		Identity: d.identity, MachineIDs: s.MachineIDs, AssignsAddresses: true, TenantIsRoot: true,
		Sizes:       []model.MachineSize{{Name: link.SizeName, Resources: m.Resources, Devices: m.Devices, Count: 1}},
		Datastores:  []model.HostDatastore{{Name: link.Datastore, Type: "directory", Capacity: m.Resources.Disk, Free: min(max(s.FreeDisk, 0), m.Resources.Disk)}},
		Unsupported: slices.Clone(unsupported),
	}
	hasSegment := slices.ContainsFunc(m.Interfaces, func(n model.MachineInterface) bool {
		return n.MAC != "" && !strings.HasSuffix(n.Address, "/32")
	})
	if d.floating == "false" || d.floating == "" && !hasSegment {
		f.Unsupported = append(f.Unsupported, model.CapabilityFloatingAddresses)
	}
	for _, n := range m.Interfaces {
		if !slices.Contains(f.Networks, n.Network()) {
			f.Networks = append(f.Networks, n.Network())
		}
	}
	return f, nil
}

func (d *driver) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	unlock, err := d.connector.uploads.Lock(ctx, d.identity+image.ID)
	if err != nil {
		return err
	}
	defer unlock()
	var has bool
	err = d.call(ctx, request{op: link.OpHasImage, action: "look for an image", timeout: queryTimeout, args: link.Args{ID: image.ID}}, &has)
	if err != nil || has {
		return err
	}
	send := func(ctx context.Context, p hypervisor.Payload) error {
		part, ok := p.Parts[imageFormat]
		if !ok {
			return model.Errorf(model.CodeUnsupported, "image %s has no root file system that a machine can use", image.Name).
				WithAction("build it with 'pleiad image build KIND --format lxd'")
		}
		content := driverkit.ReadPart(imageFormat, part)
		return d.upload(ctx, request{op: link.OpPutImage, action: "store an image", args: link.Args{ID: image.ID, Size: part.Size}}, content)
	}
	return d.host.Call(ctx, "store an image", copyTimeout, func(ctx context.Context) error {
		return driverkit.WithPayload(image, open, func(p hypervisor.Payload) error { return send(ctx, p) })
	}, func(_ string, err error) error { return err })
}

// upload sends a request with a stream. An error of the stream's source is the cause of any other.
func (d *driver) upload(ctx context.Context, r request, content io.Reader) error {
	r.timeout = copyTimeout
	return hypervisor.Pipe(
		func(w io.Writer) error { _, err := io.Copy(w, content); return err },
		func(piped io.Reader) error { r.upload = piped; return d.call(ctx, r, nil) })
}

func (d *driver) change(ctx context.Context, op link.Op, action string, args link.Args) error {
	return d.call(ctx, request{op: op, action: action, timeout: changeTimeout, args: args}, nil)
}

func (d *driver) DeleteImage(ctx context.Context, id string) error {
	return d.change(ctx, link.OpDeleteImage, "delete an image", link.Args{ID: id})
}

func (d *driver) AssignAddresses(ctx context.Context, spec hypervisor.VMSpec) (networks []model.VMNetwork, err error) {
	err = d.call(ctx, request{op: link.OpAssignAddresses, action: "take a node", timeout: changeTimeout, args: link.Args{VM: spec}}, &networks)
	for _, n := range networks {
		if _, invalid := net.ParseMAC(n.MACAddress); invalid != nil {
			return nil, d.host.Errorf(model.CodeHypervisorError, "reports the invalid MAC address %q", model.Clip(n.MACAddress))
		}
	}
	return networks, err
}

func (d *driver) CreateVM(ctx context.Context, spec hypervisor.VMSpec) (hypervisor.VM, error) {
	if err := d.change(ctx, link.OpCreateVM, "install a node", link.Args{VM: spec}); err != nil {
		return hypervisor.VM{}, err
	}
	return d.VM(ctx, spec.ID)
}

func (d *driver) VM(ctx context.Context, id string) (hypervisor.VM, error) {
	all, err := d.VMs(ctx)
	if err != nil {
		return hypervisor.VM{}, err
	}
	if len(all) == 0 || all[0].ID != id {
		return hypervisor.VM{}, hypervisor.ErrNotFound
	}
	return all[0], nil
}

func (d *driver) VMs(ctx context.Context) ([]hypervisor.VM, error) {
	var all []hypervisor.VM
	if err := d.call(ctx, request{op: link.OpVMs, action: "report its node", timeout: queryTimeout}, &all); err != nil || len(all) == 0 {
		return nil, err
	}
	vm := all[0]
	if uuid.Validate(vm.ID) != nil {
		return nil, d.host.Errorf(model.CodeHypervisorError, "reports a node with the invalid id %q", model.Clip(vm.ID))
	}
	vm.Name, vm.Stalled, vm.Addresses = model.Clip(vm.Name), "", vm.Addresses[:min(len(vm.Addresses), 8)]
	return []hypervisor.VM{vm}, nil
}

func (d *driver) StartVM(ctx context.Context, id string) error {
	return d.change(ctx, link.OpStartVM, "start its node", link.Args{ID: id})
}

func (d *driver) StopVM(ctx context.Context, id string, graceSeconds int) error {
	return d.change(ctx, link.OpStopVM, "stop its node", link.Args{ID: id, GraceSeconds: graceSeconds})
}

// DeleteVM waits for the reboot that cleans the machine.
func (d *driver) DeleteVM(ctx context.Context, id string) error {
	r := request{op: link.OpDeleteVM, action: "remove its node", timeout: changeTimeout, args: link.Args{ID: id}}
	l, err := d.line(ctx, 0, reconnectTime)
	for deadline := time.Now().Add(rebootTime); err == nil; {
		err = d.callOn(ctx, l, r, nil)
		rebooting := errors.Is(err, model.ErrorOf(model.CodeConcurrentTask)) || errors.Is(err, model.ErrorOf(model.CodeHostUnreachable))
		if !rebooting {
			break
		}
		l, err = d.line(ctx, l.number, time.Until(deadline))
	}
	return err
}
