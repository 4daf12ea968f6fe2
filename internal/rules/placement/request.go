package placement

import (
	"cmp"

	"github.com/pleiad/pleiad/internal/model"
)

// Request asks for places for nodes that are created together, e.g. those of a cluster.
// Either all nodes get a place or none.
type Request struct {
	Tenant Tenant
	Nodes  []Node
	// Peers are nodes that already have a place. They count for spreading.
	Peers []Peer
	// Spares are all spare VMs on the hosts.
	Spares []Spare
	// Scarce has the IDs of the devices that other requests may ask for.
	Scarce []string
	// Yields is set if the nodes are spares themselves, to which no other spare gives way.
	Yields bool
	// InAdvance is set if nobody waits for the nodes, so that they take no space from what was deleted.
	InAdvance bool
	// Trial is set if only Pleiad uses the nodes. They go where those of the tenant could, but the tenant is not root on them.
	Trial bool
}

// Node is a VM that needs a place. Empty requirements match any host.
type Node struct {
	// Name identifies the node in placements and messages.
	Name      string
	Resources model.Capacity
	// OtherDisks is the part of a VM's Resources.Disk that is not its root disk.
	OtherDisks int64
	Devices    model.Devices
	// Follows is set for a disk that belongs with something already on the host: a node's data disk, or the temporary disk
	// of a backup or a restore. It fits even if the host is suspended by now.
	Follows bool
	// Needs are the capabilities that the host must have, apart from those for the node's disks and networks.
	Needs []model.Capability
	// Networks has an entry for each interface: alternative networks, of which the host
	// must have one.
	Networks [][]string
	Image    Image
	// Zones are the allowed zones, NotZones the forbidden ones.
	Zones, NotZones []string
	// Hosts are the ids of the allowed hosts, NotHosts of the forbidden ones.
	Hosts, NotHosts []string
	// Tags must all be present on the host.
	Tags []string
	// Datastore is the name or the SharedID of the required datastore, if any.
	Datastore string
	// SpreadBy is a label. Nodes with the same label are spread over hosts, then over zones.
	SpreadBy string
	// Apart forbids two nodes with the same label on one machine. Otherwise spreading is only
	// preferred.
	Apart bool
	// Likeness selects the spares that can become this node. It is empty if none may.
	Likeness string
	// MustSpread makes spreading more important than a spare or a smaller machine.
	MustSpread bool
}

// Image describes the image that a node starts from.
type Image struct {
	ID string
	// Architecture is the required architecture of the host, e.g. x86_64.
	Architecture string
	// Formats are the image's payload formats. The host must support one of them.
	Formats []string
}

// RunsOn reports whether a host with an architecture and these formats can run the image. Empty
// values match anything.
func (i Image) RunsOn(architecture string, formats []string) bool {
	return (i.Architecture == "" || architecture == "" || kernelName(i.Architecture) == kernelName(architecture)) &&
		(len(i.Formats) == 0 || len(formats) == 0 || overlap(formats, i.Formats))
}

// kernelName translates Go's and Debian's names of architectures to those of Linux.
func kernelName(architecture string) string {
	switch architecture {
	case "amd64":
		return "x86_64"
	case "arm64":
		return "aarch64"
	}
	return architecture
}

// Peer is a node that already has a place.
type Peer struct {
	SpreadBy string
	HostID   string
}

// Placement is the place chosen for a node.
type Placement struct {
	Node     string
	HostID   string
	TenantID string
	// Datastore is empty only if the host has no datastore and the node needs no storage.
	Datastore string
	// Resources are what the host reserves. On a host with fixed sizes, they are the CPUs and the memory
	// of the machine Size, and leave out a root disk that is part of that machine.
	Resources model.Capacity
	Size      model.MachineSize
	Devices   model.Devices
	// CopyImage reports whether the image must be copied to the host first.
	CopyImage bool
	// SpareID is the spare that becomes the node, if any. It already has most of Resources.
	SpareID string
	// Yields and Trial are those of the request, and Follows that of the node.
	Yields, Trial, Follows bool
	// Purges is set by a caller that found room only with the space of deleted objects.
	Purges bool
}

// IsVM distinguishes a VM from a separate disk, which needs no memory.
func (p Placement) IsVM() bool { return isVM(p.Resources) }

func isVM(r model.Capacity) bool { return r.Memory > 0 }

// Host is what placement needs to know about a host.
type Host struct {
	ID    string
	Zone  string
	Tags  []string
	State model.HostState
	// Silent is set if the host did not answer the last request. VMs placed there would
	// have to wait.
	Silent bool
	// Architecture and Formats are what the host can run. Empty values match any image.
	Architecture string
	Formats      []string
	Networks     []string
	// Images are the ids of the images that the host has.
	Images []string
	// Capacity is the host's capacity before overcommitment, Used the reserved part.
	// Storage is counted by datastore, so Capacity.Disk is ignored.
	Capacity, Used model.Capacity
	Datastores     []Datastore
	// CPUOvercommit replaces that of the policy, unless it is 0.
	CPUOvercommit float64
	// Sizes are the only ones that VMs can have, the smallest first. Without any, all sizes are possible.
	// SizesUsed has the number of VMs of each, by name.
	Sizes     []model.MachineSize
	SizesUsed map[string]int
	// Devices are those that the host passes through, and DevicesUsed those that VMs have.
	Devices     []model.HostDevice
	DevicesUsed model.Devices
	// Quota is set if Capacity and MaxVMs are what a provider allows.
	Quota bool
	// Unsupported is what the host cannot do.
	Unsupported []model.Capability
	// MaxVMs is the number of VMs that the host's kernel limits or its quota allow, or 0 if unlimited.
	// Limit names the kernel limit for messages, e.g. "fs.inotify.max_user_instances 128".
	MaxVMs int
	Limit  string
	// VMs is the number of VMs on the host.
	VMs int
	// Machines is the number of physical machines that the host consists of; 0 means 1.
	Machines int
	// LargestVM limits the CPUs and the memory of one VM, unless they are 0.
	LargestVM model.Capacity
	// DedicatedTo is the only tenant that may use the host, if any. Occupant is the tenant of all
	// its VMs, or empty if there may be several.
	DedicatedTo, Occupant string
	// TenantIsRoot is set if a node controls the whole host. UsedBy is then the only tenant that may
	// use it, once there has been one.
	TenantIsRoot bool
	UsedBy       string
	// SharedKernel is set if VMs are system containers, and RunsServer if one of our servers uses
	// that kernel too.
	SharedKernel, RunsServer bool
}

// VirtualMilliCPU returns the CPU that VMs can reserve on the host, or 0 without CPUOvercommit.
func (h *Host) VirtualMilliCPU() int64 { return int64(float64(h.Capacity.MilliCPU) * h.CPUOvercommit) }

// Cap reduces CPUs and memory to what a single VM can have on the host.
func (h *Host) Cap(c model.Capacity) model.Capacity {
	c.MilliCPU = min(c.MilliCPU, cmp.Or(h.LargestVM.MilliCPU, h.Capacity.MilliCPU), h.Capacity.MilliCPU)
	c.Memory = min(c.Memory, cmp.Or(h.LargestVM.Memory, h.Capacity.Memory))
	return c
}

// Datastore is storage of a host, in bytes.
type Datastore struct {
	Name string
	// Capacity is the total, Used the reserved part.
	Capacity, Used int64
	// SharedID is the same on all hosts that share the datastore. Used then counts all of them.
	SharedID string
}

// allows reports whether the node may use a datastore.
func (n *Node) allows(s Datastore) bool {
	return n.Datastore == "" || n.Datastore == s.Name || n.Datastore == s.SharedID
}

// Policy controls how hosts are used.
type Policy struct {
	// CPUOvercommit is the number of virtual CPUs that can be reserved for each CPU of a
	// host, at least 1.
	CPUOvercommit float64
	// ImagePrice is the penalty for copying an image, 0 to 1: a host without the image is
	// preferred only if its free share is larger by this amount.
	ImagePrice float64
}

// DefaultPolicy overcommits CPU by a factor of 4, because cluster nodes are idle most of
// the time, and sharing a CPU, unlike memory, does not make anything fail.
var DefaultPolicy = Policy{CPUOvercommit: model.DefaultCPUOvercommit, ImagePrice: 0.1}
