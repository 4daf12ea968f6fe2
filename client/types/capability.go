// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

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

// MachineSize is one of the sizes of a host that cannot make VMs of any size.
type MachineSize struct {
	Name string `json:"name"`
	// CPUs, memory and root disk. Without a disk, the root disk is on a datastore.
	Resources Capacity `json:"resources"`
	// Number of such machines, in use or free. Without it, only the host's capacity is a limit.
	Count int `json:"count,omitempty"`
	// PCI devices that such a machine has, by their PCI ID.
	Devices Devices `json:"devices,omitempty"`
}
