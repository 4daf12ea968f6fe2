package model

import (
	"cmp"
	"slices"
)

// Capability is something that only some hosts can do.
type Capability string

// Values of Capability.
const (
	CapabilityAllowedSources    Capability = "allowedSources" // see HostFacts.RestrictsSources
	CapabilityConsoles          Capability = "consoles"
	CapabilityDisks             Capability = "disks"
	CapabilityDiskMoves         Capability = "diskMoves"
	CapabilityFloatingAddresses Capability = "floatingAddresses"
	CapabilityImagesOfVMs       Capability = "imagesOfVms"
	CapabilityResize            Capability = "resize"
	CapabilitySeveralNetworks   Capability = "severalNetworks"
	CapabilityStandaloneVMs     Capability = "standaloneVms"
	CapabilitySuspend           Capability = "suspend"
	CapabilityVMMoves           Capability = "vmMoves"
)

// capabilityWords has the name of each capability in messages, and what users can do without it.
var capabilityWords = map[Capability]struct{ name, instead string }{
	CapabilityAllowedSources:    {"allowed sources for VMs", "set up a firewall inside the VM; see /manual/use/access#firewalls on the server"},
	CapabilityConsoles:          {"consoles", "log in to the VM, or use 'pleiad node logs NODE' for a node"},
	CapabilityDisks:             {"disks apart from the root disk", "choose the zone or the subnet of other hosts, or keep the data on the root disk"},
	CapabilityDiskMoves:         {"moving disks between hosts", "attach the disk to a VM on the disk's own host"},
	CapabilityFloatingAddresses: {"floating addresses", "give the cluster a DNS name or a load balancer of your own with --endpoint-host, or create it in a subnet of other hosts, and add a pool on these"},
	CapabilityImagesOfVMs:       {"images of VMs", "upload an image with 'pleiad image create FILE'"},
	CapabilityResize:            {"resizing VMs", "create a VM with the other flavor"},
	CapabilitySeveralNetworks:   {"several network interfaces", "choose only one subnet"},
	CapabilityStandaloneVMs:     {"standalone VMs", "choose the zone or the subnet of other hosts"},
	CapabilitySuspend:           {"suspending VMs", "stop the VM"},
	CapabilityVMMoves:           {"moving VMs between hosts", "create the VM again on another host, and delete this one"},
}

// Title returns the words for a capability, which can follow "does not support".
func (c Capability) Title() string { return cmp.Or(capabilityWords[c].name, string(c)) }

// Instead returns the next action for a user whose request needs a missing capability.
func (c Capability) Instead() string { return capabilityWords[c].instead }

// Refusal returns the error for a request that needs the capability of a host without it.
func (c Capability) Refusal(host string) *Error {
	return Errorf(CodeUnsupported, "%s does not support %s", host, c.Title()).With("capability", string(c)).WithAction("%s", c.Instead())
}

// MachineSize is one of the sizes of a host that cannot make VMs of any size.
type MachineSize struct {
	Name      string   `json:"name" example:"m5.large"`
	Resources Capacity `json:"resources" doc:"CPUs, memory and root disk. Without a disk, the root disk is on a datastore."`
	Count     int      `json:"count,omitempty" doc:"Number of such machines, in use or free. Without it, only the host's capacity is a limit."`
	Devices   Devices  `json:"devices,omitempty" doc:"PCI devices that such a machine has, by their PCI ID."`
}

// Compare orders capacities by their CPUs, then by their memory, and then by their storage.
func (c Capacity) Compare(o Capacity) int {
	return cmp.Or(cmp.Compare(c.MilliCPU, o.MilliCPU), cmp.Compare(c.Memory, o.Memory), cmp.Compare(c.Disk, o.Disk))
}

// Supports reports whether a host has a capability. The facts must be Completed.
func (f HostFacts) Supports(c Capability) bool { return !slices.Contains(f.Unsupported, c) }

// Missing returns all that a host cannot do.
func (f HostFacts) Missing() []Capability {
	if f.RestrictsSources {
		return f.Unsupported
	}
	return append(slices.Clip(f.Unsupported), CapabilityAllowedSources)
}

// Completed returns a driver's facts with the sizes in ascending order, and without the capabilities that
// the other facts rule out.
func (f HostFacts) Completed() HostFacts {
	missing := slices.Clone(f.Unsupported)
	if len(f.Sizes) > 0 {
		missing = append(missing, CapabilityResize, CapabilityVMMoves)
	}
	if f.AssignsAddresses || f.AssignsMACs {
		missing = append(missing, CapabilityVMMoves) // a VM that moves keeps its addresses
	}
	if !f.Supports(CapabilityDisks) {
		missing = append(missing, CapabilityDiskMoves)
	}
	if slices.Contains(missing, CapabilityDiskMoves) {
		missing = append(missing, CapabilityVMMoves)
	}
	slices.Sort(missing)
	f.Unsupported = slices.Compact(missing)
	f.Sizes = slices.SortedFunc(slices.Values(f.Sizes), func(a, b MachineSize) int {
		return cmp.Or(a.Resources.Compare(b.Resources), cmp.Compare(a.Name, b.Name))
	})
	return f
}

// Require returns an error if the host does not have a capability.
func (h *Host) Require(c Capability) error {
	if h.Facts.Supports(c) {
		return nil
	}
	return c.Refusal("host " + h.Title())
}
