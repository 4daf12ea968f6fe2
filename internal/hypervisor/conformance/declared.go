package conformance

import (
	"context"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// capabilityOf has the capability that an optional method belongs to.
var capabilityOf = map[string]model.Capability{
	"ConsoleTail": model.CapabilityConsoles, "SuspendVM": model.CapabilitySuspend, "CreateDisk": model.CapabilityDisks,
	"Disks": model.CapabilityDisks, "AttachDisk": model.CapabilityDisks, "DetachDisk": model.CapabilityDisks, "DeleteDisk": model.CapabilityDisks,
}

// needs skips the case on a host without a capability.
func (s *suite) needs(c model.Capability) {
	if !s.declared.Supports(c) {
		s.Skipf("the host does not support %s", c.Title())
	}
}

// holdsOne reports whether the host is a single machine.
func (s *suite) holdsOne() bool { return len(s.declared.Sizes) == 1 && s.declared.Sizes[0].Count == 1 }

// output returns the end of what a VM has printed.
func (s *suite) output(id string, limit int) (string, error) {
	if s.declared.Supports(model.CapabilityConsoles) {
		return s.Driver.ConsoleTail(s.ctx, id, limit)
	}
	return s.Output(id), nil
}

// addressesOf returns the interfaces of a VM, with the addresses that the host assigns if it does.
func (s *suite) addressesOf(ctx context.Context, d hypervisor.Driver, spec hypervisor.VMSpec) ([]model.VMNetwork, error) {
	addresser, ok := d.(hypervisor.Addresser)
	if !ok || !s.assigns() {
		return spec.Networks, nil
	}
	spec.Networks = slices.Clone(spec.Networks)
	for i := range spec.Networks {
		n := &spec.Networks[i]
		if n.MACAddress, n.HostMAC, n.HostAssigned = "", s.declared.AssignsMACs, s.declared.AssignsAddresses; n.HostAssigned {
			n.IPAddress = ""
		}
	}
	return addresser.AssignAddresses(ctx, spec)
}

// assigns reports whether the host chooses any addresses.
func (s *suite) assigns() bool { return s.declared.AssignsAddresses || s.declared.AssignsMACs }

// createOn creates a VM as the controller does.
func (s *suite) createOn(ctx context.Context, d hypervisor.Driver, spec hypervisor.VMSpec) (_ hypervisor.VM, err error) {
	if spec.Networks, err = s.addressesOf(ctx, d, spec); err != nil {
		return hypervisor.VM{}, err
	}
	return d.CreateVM(ctx, spec)
}

func setSize(spec *hypervisor.VMSpec, size model.MachineSize) {
	spec.Size, spec.Resources.MilliCPU, spec.Resources.Memory = size.Name, size.Resources.MilliCPU, size.Resources.Memory
	if size.Resources.Disk > 0 {
		spec.Resources.Disk = 0
	}
}

// needsDatastore reports whether a host stores anything outside its machines.
func needsDatastore(f model.HostFacts) bool {
	diskless := func(s model.MachineSize) bool { return s.Resources.Disk == 0 }
	return f.Supports(model.CapabilityDisks) || len(f.Sizes) == 0 || slices.ContainsFunc(f.Sizes, diskless)
}

// checkDeclarations checks that the facts agree with each other, and with the driver's interfaces.
func checkDeclarations(s *suite, f model.HostFacts) {
	names := map[string]bool{"": true}
	for _, size := range f.Sizes {
		if names[size.Name] || size.Resources.MilliCPU <= 0 || size.Resources.Memory <= 0 || size.Count < 0 {
			s.Errorf("got size %+v, want a unique name, CPUs and memory", size)
		}
		names[size.Name] = true
	}
	if _, ok := s.Driver.(hypervisor.Addresser); s.assigns() && !ok {
		s.Error("the host assigns addresses, but its driver is no Addresser")
	}
	if _, ok := s.Driver.(hypervisor.Router); (f.RoutesFloating || len(f.ForwardedAddresses) > 0) && !ok {
		s.Error("the host routes floating addresses, but its driver is no Router")
	}
	if f.AssignsAddresses && f.AssignsMACs {
		s.Error("the host claims to assign all addresses, and also only MAC addresses")
	}
	if f.MaxVMs != 0 && !f.CapacityIsQuota {
		s.Errorf("got a limit of %d VMs without a quota, want none", f.MaxVMs)
	}
	for _, c := range f.Unsupported {
		if c.Instead() == "" {
			s.Errorf("got the unknown capability %q", c)
		}
	}
}

func undeclared(s *suite) {
	id := s.spec("absent").ID
	_, consoleErr := s.Driver.ConsoleTail(s.ctx, id, 100)
	calls := map[model.Capability]func() []error{
		model.CapabilityConsoles:    func() []error { return []error{consoleErr} },
		model.CapabilityImagesOfVMs: func() []error { return []error{s.Driver.ExportVM(s.ctx, id, io.Discard)} },
		model.CapabilityResize:      func() []error { return []error{s.Driver.ResizeVM(s.ctx, id, model.Capacity{})} },
		model.CapabilitySuspend:     func() []error { return []error{s.Driver.SuspendVM(s.ctx, id)} },
		model.CapabilityDisks: func() []error {
			disk := s.disk("refused")
			return []error{s.Driver.CreateDisk(s.ctx, disk), s.Driver.GrowDisk(s.ctx, id, disk.Size), s.Driver.AttachDisk(s.ctx, id, diskAt(disk))}
		},
		model.CapabilityDiskMoves: func() []error {
			return []error{s.Driver.ExportDisk(s.ctx, id, io.Discard), s.Driver.ImportDisk(s.ctx, s.disk("refused"), strings.NewReader(""))}
		},
	}
	for _, c := range s.declared.Unsupported {
		if calls[c] == nil {
			continue
		}
		for _, err := range calls[c]() {
			s.code(err, model.CodeUnsupported, c.Title())
		}
	}
}

func fixedSizes(s *suite) {
	sizes := s.declared.Sizes
	if len(sizes) == 0 {
		s.Skip("the host makes VMs of any size")
	}
	for _, size := range sizes[:min(2, len(sizes))] {
		spec := s.spec("fixed")
		setSize(&spec, size)
		s.create(spec)
		hasSize(s, spec.ID, spec.Resources)
		s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete")
	}
	spec := s.spec("odd")
	spec.Size = "nonexistent"
	s.cleanUp(spec.ID)
	_, err := s.createOn(s.ctx, s.Driver, spec)
	s.code(err, model.CodeHypervisorError, "create with an unknown size")
}

func assignedAddresses(s *suite) {
	if !s.assigns() {
		s.Skip("Pleiad chooses the addresses")
	}
	assign := func(d hypervisor.Driver, spec hypervisor.VMSpec) model.VMNetwork {
		s.cleanUp(spec.ID)
		networks, err := s.addressesOf(s.ctx, d, spec)
		s.ok(err, "assign")
		if len(networks) != 1 {
			s.Fatalf("got interfaces %+v, want one", networks)
		}
		_, err = net.ParseMAC(networks[0].MACAddress)
		s.ok(err, "the MAC address")
		_, err = netip.ParseAddr(networks[0].IPAddress)
		s.ok(err, "the IP address")
		return networks[0]
	}
	a, b := s.spec("addressed"), s.spec("neighbor")
	b.Networks[0] = s.Network(1)
	first, again := assign(s.Driver, a), assign(s.Other, a)
	if again.IPAddress != first.IPAddress || again.MACAddress != first.MACAddress {
		s.Errorf("got %+v in another session, want %+v again", again, first)
	}
	if s.holdsOne() {
		_, err := s.addressesOf(s.ctx, s.Driver, b)
		s.code(err, model.CodeHypervisorError, "assign the only machine twice")
	} else if other := assign(s.Driver, b); other.IPAddress == first.IPAddress || other.MACAddress == first.MACAddress {
		s.Errorf("got %+v for two VMs, want different addresses", first)
	}
	if !s.listed(a.ID) {
		s.Error("a VM that has only its addresses is not listed")
	}
	s.ok(s.Driver.DeleteVM(s.ctx, a.ID), "delete a VM that has only its addresses")
	if s.listed(a.ID) {
		s.Error("the deleted VM is still listed")
	}
}

func devices(s *suite) {
	if len(s.declared.Devices) == 0 {
		s.Skip("the host passes no devices through")
	}
	offered := s.declared.Devices[0]
	start := func() (string, error) {
		spec := s.spec("device")
		spec.Devices = model.Devices{offered.ID: 1}
		s.cleanUp(spec.ID)
		if _, err := s.createOn(s.ctx, s.Driver, spec); err != nil {
			return "", err
		}
		return spec.ID, s.Driver.StartVM(s.ctx, spec.ID)
	}
	s.ensureImage()
	var last string
	for range offered.Count {
		var err error
		last, err = start()
		s.ok(err, "start a VM with a device")
	}
	now, err := s.Other.Facts(s.ctx)
	if s.ok(err, "facts"); !slices.Equal(now.Devices, s.declared.Devices) {
		s.Errorf("got the devices %v while VMs have them, want %v as before", now.Devices, s.declared.Devices)
	}
	refused, err := start()
	s.code(err, model.CodeInsufficientCapacity, "start a VM when all devices are in use")
	if refused != "" {
		s.ok(s.Driver.DeleteVM(s.ctx, refused), "delete the VM that could not start")
	}
	s.ok(s.Driver.DeleteVM(s.ctx, last), "delete")
	_, err = start()
	s.ok(err, "start a VM with the device of a deleted one")
}
