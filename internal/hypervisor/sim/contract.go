package sim

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// CloudFacts returns the facts of a cloud's project with this quota. It has the sizes small (1 CPU, 2 GiB),
// medium (2, 4) and large (8, 16), assigns the addresses, and carries no floating ones.
func CloudFacts(cpus, memory, disk int64) model.HostFacts {
	f := DefaultFacts(cpus, memory, disk)
	f.CapacityIsQuota, f.AssignsAddresses, f.Machines, f.Isolation = true, true, 100, model.IsolationVM
	f.Sizes = []model.MachineSize{sizeNamed("large", 8, 16), sizeNamed("small", 1, 2), sizeNamed("medium", 2, 4)}
	f.Unsupported = []model.Capability{model.CapabilityDiskMoves, model.CapabilityFloatingAddresses, model.CapabilityImagesOfVMs, model.CapabilitySuspend}
	return f
}

// RackFacts returns the facts of physical machines of the sizes "pizza" (4 CPUs, 8 GiB) and "tower" (32, 128).
// They have their own root disks of 100 GiB, keep their addresses, and can only be cluster nodes.
func RackFacts(pizzas, towers int) model.HostFacts {
	f := DefaultFacts(int64(4*pizzas+32*towers), int64(8*pizzas+128*towers)<<30, 0)
	f.Datastores, f.AssignsAddresses, f.Machines, f.Isolation = nil, true, pizzas+towers, model.IsolationVM
	f.Sizes = []model.MachineSize{sizeNamed("pizza", 4, 8), sizeNamed("tower", 32, 128)}
	for i, count := range []int{pizzas, towers} {
		f.Sizes[i].Count, f.Sizes[i].Resources.Disk = count, 100<<30
	}
	f.Sizes = slices.DeleteFunc(f.Sizes, func(s model.MachineSize) bool { return s.Count == 0 })
	f.Unsupported = []model.Capability{
		model.CapabilityConsoles, model.CapabilityDisks, model.CapabilityImagesOfVMs, model.CapabilitySeveralNetworks,
		model.CapabilityStandaloneVMs, model.CapabilitySuspend,
	}
	return f
}

func sizeNamed(name string, cpus, gibibytes int64) model.MachineSize {
	return model.MachineSize{Name: name, Resources: model.Capacity{MilliCPU: cpus * 1000, Memory: gibibytes << 30}}
}

// capabilityOf has the capability that a call needs, by its Op.
var capabilityOf = map[string]model.Capability{
	"ResizeVM": model.CapabilityResize, "SuspendVM": model.CapabilitySuspend, "ExportVM": model.CapabilityImagesOfVMs,
	"ConsoleTail": model.CapabilityConsoles, "SetFloating": model.CapabilityFloatingAddresses, "CopyVM": model.CapabilityVMMoves,
	"CreateDisk": model.CapabilityDisks, "GrowDisk": model.CapabilityDisks, "AttachDisk": model.CapabilityDisks,
	"ExportDisk": model.CapabilityDiskMoves, "ImportDisk": model.CapabilityDiskMoves,
}

// provider is the part of a Host that keeps to what its facts declare. The host's lock guards it.
type provider struct {
	host         *Host
	firstAddress map[string]netip.Addr        // by network
	assigned     map[string]hypervisor.VMSpec // with the addresses that the host has chosen
	routes       map[netip.Addr]string        // the VM that receives a floating address
	cards        int                          // the number of MAC addresses that it has chosen on their own
}

// checkDeclared returns an error if a VM needs more than the facts offer. It must be called with the lock held.
func (p *provider) checkDeclared(spec hypervisor.VMSpec) error {
	h := p.host
	for c, needed := range map[model.Capability]bool{
		model.CapabilityDisks:             len(spec.Disks) > 0,
		model.CapabilityStandaloneVMs:     !spec.Node,
		model.CapabilitySeveralNetworks:   len(spec.Networks) > 1,
		model.CapabilityFloatingAddresses: len(spec.Networks) > 0 && len(spec.Networks[0].Floating) > 0,
	} {
		if needed && !h.facts.Supports(c) {
			return c.Refusal("host " + h.Name)
		}
	}
	if h.facts.MaxVMs > 0 && len(h.vms) >= h.facts.MaxVMs {
		return model.Errorf(model.CodeInsufficientCapacity, "the quota of host %s allows only %d VMs", h.Name, h.facts.MaxVMs)
	}
	sameAddress := func(a, b model.VMNetwork) bool { return a.MACAddress == b.MACAddress }
	if (h.facts.AssignsAddresses || h.facts.AssignsMACs) && !slices.EqualFunc(spec.Networks, p.assigned[spec.ID].Networks, sameAddress) {
		return h.errorf("VM %s does not have the addresses that were assigned to it", spec.ID)
	}
	return p.checkSize(spec)
}

func (p *provider) checkSize(spec hypervisor.VMSpec) error {
	h := p.host
	if len(h.facts.Sizes) == 0 && spec.Size == "" {
		return p.checkDevices(spec)
	}
	i := slices.IndexFunc(h.facts.Sizes, func(s model.MachineSize) bool { return s.Name == spec.Size })
	if i < 0 {
		return h.errorf("size %q not found", spec.Size)
	}
	size, inUse := h.facts.Sizes[i], 0
	if spec.Resources.MilliCPU != size.Resources.MilliCPU || spec.Resources.Memory != size.Resources.Memory {
		return h.errorf("size %s does not have the resources %+v", size.Name, spec.Resources)
	}
	if !size.Devices.Covers(spec.Devices) {
		return h.errorf("size %s does not have the devices %s", size.Name, spec.Devices)
	}
	for _, v := range h.vms {
		if v.spec.Size == size.Name {
			inUse++
		}
	}
	if size.Count > 0 && inUse >= size.Count {
		return model.Errorf(model.CodeInsufficientCapacity, "host %s has no free machine of size %s", h.Name, size.Name)
	}
	return nil
}

func (p *provider) checkDevices(spec hypervisor.VMSpec) error {
	h := p.host
	if len(spec.Devices) == 0 {
		return nil
	}
	free := model.CountDevices(h.facts.Devices)
	for _, v := range h.vms {
		free = free.Sub(v.spec.Devices)
	}
	if !free.Covers(spec.Devices) {
		return model.Errorf(model.CodeInsufficientCapacity, "host %s does not have %s free", h.Name, spec.Devices)
	}
	return nil
}

// AssignFrom sets the first address that a host with the fact AssignsAddresses uses in a network.
func (p *provider) AssignFrom(network, first string) {
	h := p.host
	h.mu.Lock()
	defer h.mu.Unlock()
	if p.firstAddress == nil {
		p.firstAddress = map[string]netip.Addr{}
	}
	p.firstAddress[network] = netip.MustParseAddr(first)
}

// Assigned returns the number of VMs that hold addresses of the host, whether they were created or not.
func (p *provider) Assigned() int {
	h := p.host
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(p.assigned)
}

// addresser is the part of a session that assigns and routes addresses.
type addresser struct{ from *provider }

var _ hypervisor.Addresser = (*driver)(nil)

// AssignAddresses implements hypervisor.Addresser. It takes the lowest free addresses.
func (a addresser) AssignAddresses(ctx context.Context, spec hypervisor.VMSpec) (networks []model.VMNetwork, err error) {
	err = a.from.host.call(ctx, "AssignAddresses", spec.ID, func() error {
		if _, ok := a.from.assigned[spec.ID]; !ok {
			if err := a.from.assign(spec); err != nil {
				return err
			}
		}
		networks = slices.Clone(a.from.assigned[spec.ID].Networks)
		return nil
	})
	return networks, err
}

var _ hypervisor.Router = (*driver)(nil)

// RouteFloating implements hypervisor.Router.
func (a addresser) RouteFloating(ctx context.Context, vmID string, address netip.Addr) error {
	return a.from.host.onVM(ctx, "RouteFloating", vmID, func(*vm) {
		if a.from.routes == nil {
			a.from.routes = map[netip.Addr]string{}
		}
		a.from.routes[address] = vmID
	})
}

// Receiver returns the ID of the VM that a floating address was last routed to.
func (p *provider) Receiver(address string) string {
	h := p.host
	h.mu.Lock()
	defer h.mu.Unlock()
	return p.routes[netip.MustParseAddr(address)]
}

// assign must be called with the lock held.
func (p *provider) assign(spec hypervisor.VMSpec) error {
	h := p.host
	if !idPattern.MatchString(spec.ID) {
		return h.errorf("invalid ID %q", spec.ID)
	}
	taken := map[string]bool{}
	for _, other := range p.assigned {
		for _, n := range other.Networks {
			taken[n.IPAddress] = true
		}
	}
	networks := slices.Clone(spec.Networks)
	for i := range networks {
		if h.facts.AssignsMACs {
			p.cards++
			networks[i].MACAddress = fmt.Sprintf("0e:00:00:00:%02x:%02x", p.cards>>8, p.cards&0xff)
			continue
		}
		a, ok := p.firstAddress[networks[i].Network]
		if !ok {
			return h.errorf("network %s not found", networks[i].Network)
		}
		for taken[a.String()] {
			a = a.Next()
		}
		b := a.As4()
		networks[i].IPAddress, networks[i].MACAddress = a.String(), fmt.Sprintf("0a:00:%02x:%02x:%02x:%02x", b[0], b[1], b[2], b[3])
		taken[a.String()] = true
	}
	if p.assigned == nil {
		p.assigned = map[string]hypervisor.VMSpec{}
	}
	p.assigned[spec.ID] = hypervisor.VMSpec{ID: spec.ID, Name: spec.Name, Owner: spec.Owner, Networks: networks}
	return nil
}

// unbuilt returns the VMs that have only their addresses. It must be called with the lock held.
func (p *provider) unbuilt() (list []hypervisor.VM) {
	h := p.host
	for id, spec := range p.assigned {
		if h.vms[id] == nil {
			list = append(list, (&vm{spec: spec, power: hypervisor.Stopped}).view())
		}
	}
	return list
}

// Output returns what a VM has printed, even on a host without consoles.
func (p *provider) Output(id string) string {
	h := p.host
	h.mu.Lock()
	defer h.mu.Unlock()
	if v := h.vms[id]; v != nil {
		return v.console
	}
	return ""
}
