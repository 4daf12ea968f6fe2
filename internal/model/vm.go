package model

import (
	"cmp"
	"slices"
	"time"
)

// VMState is the state of a VM.
type VMState string

// States of a VM, as in Photon's API.
const (
	VMCreating  VMState = "CREATING"
	VMStarted   VMState = "STARTED"
	VMSuspended VMState = "SUSPENDED"
	VMStopped   VMState = "STOPPED"
	VMError     VMState = "ERROR"
)

// VM is a virtual machine or a system container. A VM with a ClusterID is a node of that cluster.
type VM struct {
	Meta
	State         VMState           `json:"state"`
	Flavor        string            `json:"flavor"`
	Cost          []QuotaLineItem   `json:"cost"`
	ProjectID     string            `json:"projectId"`
	SourceImageID string            `json:"sourceImageId"`
	Host          string            `json:"host,omitempty" doc:"Name of the host, or its address if it has no name."`
	HostID        string            `json:"hostId,omitempty"`
	Datastore     string            `json:"datastore,omitempty"`
	AttachedDisks []AttachedDisk    `json:"attachedDisks"`
	AttachedISOs  []ISO             `json:"attachedIsos,omitempty"`
	Metadata      map[string]string `json:"metadata,omitempty"`
	Networks      []VMNetwork       `json:"networks,omitempty"`
	// Environment and UserData are what the VM was created with. They may contain secrets,
	// so the API does not return them.
	Environment map[string]string `json:"environment,omitempty" client:"-"`
	UserData    string            `json:"userData,omitempty" client:"-"`
	// Reserved is the host capacity that the VM uses.
	Reserved  Capacity `json:"reserved"`
	ClusterID string   `json:"clusterId,omitempty"`
	Role      string   `json:"role,omitempty" doc:"Role of a node in its cluster."`
	Duty      string   `json:"duty,omitempty" doc:"What a node does in its cluster at present, such as primary or standby."`
	Pool      string   `json:"pool,omitempty" doc:"Pool of a worker node; 'etcd' for a dedicated etcd node."`
	Number    int      `json:"number,omitempty" client:"-" doc:"Number of a node in its group."`
	Workload  Workload `json:"workload,omitempty" client:"-" enum:"programs,containers,pods" doc:"What a node runs. It determines the privileges of a system container."`
	// DataDisk is zero unless the VM is a node whose role has one.
	DataDisk NodeDataDisk `json:"dataDisk,omitzero" doc:"Data disk that a node needs. It is among attachedDisks once the node has it."`
	// Size is set on a host with fixed sizes. Reserved is then the machine's, and Requested what the VM's flavors ask for.
	Size      string   `json:"size,omitempty" doc:"Size of the machine, if the host has fixed sizes."`
	Requested Capacity `json:"requested,omitzero" client:"-"`
	// Devices stay reserved while the VM is stopped.
	Devices Devices `json:"devices,omitempty" doc:"PCI devices of the VM's flavor, by their PCI ID."`
	// Spare is set while the VM is a spare node of the warm pool whose id is ProjectID.
	Spare bool `json:"spare,omitempty" doc:"Whether the VM is a spare node, which belongs to a warm pool until a cluster takes it."`
	// Solo is set in a node that belongs to no cluster, and in a spare that waits to become one.
	Solo           bool   `json:"solo,omitempty" doc:"Whether the VM runs a node image without belonging to a cluster, like the machine of a container."`
	ContainerImage string `json:"containerImage,omitempty" doc:"Image of the container that the VM runs."`
	// WasSpare is set in a node that booted as a spare, with another name.
	WasSpare bool `json:"wasSpare,omitempty" client:"-"`
	// GaveWay is set in a spare that is being deleted, and whose capacity is already someone else's.
	GaveWay bool `json:"gaveWay,omitempty" client:"-"`

	AllowedSources string `json:"allowedSources,omitempty" doc:"List of the only ones that may connect. Omitted if everybody may."`

	DeletionProtection bool `json:"deletionProtection,omitempty" doc:"Refuse to delete the VM."`
	// Deleting is set when the VM must be deleted, whatever its state.
	Deleting bool `json:"deleting,omitempty"`
	Undo     Undo `json:"undo,omitzero" client:"-"`
	// Loading is set until a restore has put the VM on its host.
	Loading        bool          `json:"loading,omitempty" client:"-"`
	BackupSchedule DataSchedule  `json:"backupSchedule,omitzero"`
	LastBackup     BackupOutcome `json:"lastBackup,omitzero"`
	// Lineage is the Identity of the deleted VM in whose place a restore has created this one.
	Lineage string `json:"lineage,omitempty" client:"-"`
	// GuestID is the id that a restored VM had when it first booted.
	GuestID string `json:"guestId,omitempty" client:"-"`
	// Hardened and Benchmark are the values that the cluster had when the node was created.
	Hardened  bool      `json:"hardened,omitempty" client:"-"`
	Benchmark Benchmark `json:"benchmark,omitempty" client:"-"`
	// Leaving is set when a node must be replaced by another one on another host.
	Leaving bool `json:"leaving,omitempty" client:"-"`
	// PowerOff is set when a node must not run any more because another one replaces it.
	PowerOff bool `json:"powerOff,omitempty" client:"-"`
	// HostTask is the hypervisor's reference to the task that is creating the VM.
	HostTask string `json:"hostTask,omitempty" client:"-"`
	// RestartedTime is when the node last got time to boot: at a user's restart, or at its first start during a silence.
	RestartedTime int64 `json:"restartedTime,omitempty" client:"-"`
	// InstanceID is new for each copy, so that a late request for an earlier one cannot affect it.
	InstanceID string `json:"instanceId,omitempty" doc:"Id of the VM on its host, once it has moved."`
	// Relocation is not returned by the API.
	Relocation Relocation `json:"relocation,omitzero" client:"-"`
	// TaskID is the running task, if any.
	TaskID       string        `json:"taskId,omitempty"`
	Error        *Error        `json:"error,omitempty"`
	Conditions   []Condition   `json:"conditions,omitempty"`
	RoleBindings []RoleBinding `json:"roleBindings,omitempty"`
	// Health is computed for each answer.
	Health *Health `json:"health,omitempty" doc:"Whether its host runs it. Omitted if it is not meant to run, and has no problem."`
}

// NodeDataDisk describes the persistent disk that a node needs.
type NodeDataDisk struct {
	SizeGB int    `json:"sizeGb"`
	Path   string `json:"path" doc:"Where the node has the disk's file system."`
}

// Workload is what a node runs. A host that shares its kernel with the node grants only
// the privileges that the workload needs.
type Workload string

// Values of Workload. Each includes the ones before it.
const (
	WorkloadPrograms   Workload = "programs"
	WorkloadContainers Workload = "containers"
	WorkloadPods       Workload = "pods"
)

// VMNetwork is a VM's connection to a subnet.
type VMNetwork struct {
	SubnetID   string   `json:"subnetId,omitempty"`
	Network    string   `json:"network" doc:"Name of the network on the host."`
	MACAddress string   `json:"macAddress"`
	IPAddress  string   `json:"ipAddress,omitempty"`
	Prefix     int      `json:"prefix,omitempty" doc:"Length of the network prefix."`
	Gateway    string   `json:"gateway,omitempty"`
	DNS        []string `json:"dns,omitempty"`
	Filtered   bool     `json:"filtered,omitempty" doc:"Whether the host should drop packets from addresses that are not the VM's."`
	Floating   []string `json:"floating,omitempty" doc:"Further addresses that pass the filter. They move between VMs."`
	// MTU and DockerCIDR are those that the subnet had when the VM was created.
	MTU        int    `json:"mtu,omitempty"`
	DockerCIDR string `json:"dockerCidr,omitempty" doc:"Addresses of Docker's bridges in a node."`

	HostAssigned bool `json:"hostAssigned,omitempty" doc:"Whether the host chooses the addresses. They are empty until it has."`
	HostMAC      bool `json:"hostMac,omitempty" doc:"Whether the host chooses only the MAC address. It is empty until it has."`
	NoFloating   bool `json:"noFloating,omitempty" doc:"Whether a node cannot hold the addresses of its cluster's load balancers, because of its host or its subnet."`
	Routed       bool `json:"routed,omitempty" doc:"Whether the VM receives packets for floating addresses only after Pleiad has told its host so."`

	Restricted bool     `json:"restricted,omitempty" doc:"Whether the host should accept connections to the VM only from sources."`
	Sources    []string `json:"sources,omitempty" doc:"Ranges that the VM's allowed sources stand for."`
}

// Lease returns the lease of the interface's address, without a tenant.
func (n VMNetwork) Lease(vmID string) Lease {
	return Lease{SubnetID: n.SubnetID, Address: n.IPAddress, OwnerID: vmID, HostAssigned: n.HostAssigned}
}

// ProposeMAC sets the MAC address, unless the host chooses it.
func (n *VMNetwork) ProposeMAC(address string) {
	if !n.HostMAC {
		n.MACAddress = address
	}
}

// AwaitsAddresses reports whether the VM's host has yet to choose its addresses.
func (v *VM) AwaitsAddresses() bool {
	return slices.ContainsFunc(v.Networks, func(n VMNetwork) bool { return (n.HostAssigned || n.HostMAC) && n.MACAddress == "" })
}

// AttachedDisk is a disk of a VM: created with the VM, or persistent.
type AttachedDisk struct {
	ID     string `json:"id,omitempty"`
	Name   string `json:"name"`
	Kind   string `json:"kind"`
	Flavor string `json:"flavor"`
	// State is set for persistent disks only, and is ATTACHED once the VM can use the disk.
	State      DiskState `json:"state,omitempty"`
	CapacityGB int       `json:"capacityGb"`
	BootDisk   bool      `json:"bootDisk"`
	Path       string    `json:"path,omitempty" doc:"Mount point in a system container."`
	Serial     string    `json:"serial,omitempty" doc:"End of the serial number by which a node with its own kernel finds a volume."`
	Scratch    bool      `json:"scratch,omitempty" doc:"Whether a node has the disk only for a backup or a restore."`
}

// ISO is a disc image attached to a VM.
type ISO struct {
	ID   string `json:"id"`
	Kind string `json:"kind"`
	Name string `json:"name"`
	Size int64  `json:"size" doc:"Bytes."`
}

// Identity returns an id that stays the same if the VM is deleted and restored.
func (v *VM) Identity() string { return cmp.Or(v.Lineage, v.GuestID, v.ID) }

// IsNode reports whether the VM has an agent that takes plans from the controller.
func (v *VM) IsNode() bool { return v.Solo || !v.IsStandalone() }

// IsStandalone reports whether the VM belongs to neither a cluster nor a warm pool. It then holds its own
// quota, and users can change it.
func (v *VM) IsStandalone() bool { return v.ClusterID == "" && !v.Spare }

// Boot returns the boot disk, or nil if the VM has none (for example, an unknown VM found on a host).
func (v *VM) Boot() *AttachedDisk {
	for i := range v.AttachedDisks {
		if v.AttachedDisks[i].BootDisk {
			return &v.AttachedDisks[i]
		}
	}
	return nil
}

// Persistent returns the persistent disk with this id, even while it is being attached or
// detached, or nil if there is none.
func (v *VM) Persistent(id string) *AttachedDisk {
	for i := range v.AttachedDisks {
		if d := &v.AttachedDisks[i]; d.ID == id && d.Kind == FlavorPersistentDisk {
			return d
		}
	}
	return nil
}

// VMCreateSpec creates a VM.
type VMCreateSpec struct {
	Name          string                   `json:"name"`
	Kind          string                   `json:"kind,omitempty" enum:"vm"`
	Flavor        string                   `json:"flavor"`
	SourceImageID string                   `json:"sourceImageId"`
	AttachedDisks []AttachedDiskCreateSpec `json:"attachedDisks" minItems:"1" maxItems:"16" doc:"One of them must have bootDisk true."`
	Tags          []string                 `json:"tags,omitempty" maxItems:"100"`
	Metadata      map[string]string        `json:"metadata,omitempty"`
	Environment   map[string]string        `json:"environment,omitempty" doc:"Environment variables of the init process. Not returned."`
	Affinities    []LocalitySpec           `json:"affinities,omitempty" maxItems:"100" doc:"Place the VM with this disk, datastore, host, availabilityZone or portGroup."`
	Subnets       []string                 `json:"subnets,omitempty" maxItems:"8" doc:"Ids of subnets, one for each interface. Default: the default subnet."`
	// Networks is what Photon 0.9 calls Subnets.
	Networks []string `json:"networks,omitempty" maxItems:"8" deprecated:"true"`

	AntiAffinities []LocalitySpec `json:"antiAffinities,omitempty" maxItems:"100" doc:"Do not place the VM on the host of this vm, on this host, or in this availabilityZone."`
	UserData       string         `json:"userData,omitempty" maxLength:"65536" doc:"User data for cloud-init in the image, as text or as gzip in base64, or public SSH keys. Not returned."`

	AllowedSources string `json:"allowedSources,omitempty" maxLength:"4096" doc:"List of the only ones that may connect, such as 10.1.0.0/16,cluster:web,vm:jump, or none."`

	DeletionProtection bool `json:"deletionProtection,omitempty" doc:"Refuse to delete the VM."`
}

// AttachedDiskCreateSpec is a disk that is created and deleted with its VM.
type AttachedDiskCreateSpec struct {
	Name       string `json:"name"`
	Kind       string `json:"kind" enum:"ephemeral-disk,ephemeral"`
	Flavor     string `json:"flavor"`
	CapacityGB int    `json:"capacityGb,omitempty" minimum:"1" maximum:"65536" doc:"Size. Required except for the boot disk."`
	BootDisk   bool   `json:"bootDisk"`
	// ID and State are accepted because clients send back what the server returned. They
	// are ignored.
	ID    string `json:"id,omitempty" deprecated:"true"`
	State string `json:"state,omitempty" deprecated:"true"`
}

// LocalitySpec names an object that a VM or disk must be placed with, or apart from.
type LocalitySpec struct {
	Kind string `json:"kind" enum:"vm,disk,host,datastore,portGroup,availabilityZone"`
	ID   string `json:"id" minLength:"1" maxLength:"255"`
}

// VMDiskOperation attaches or detaches a persistent disk.
type VMDiskOperation struct {
	DiskID    string            `json:"diskId" minLength:"1"`
	Arguments map[string]string `json:"arguments,omitempty" doc:"path: mount point in a system container. Default: /mnt/NAME."`
}

// VMResizeOperation changes the flavor of a VM.
type VMResizeOperation struct {
	Flavor string `json:"flavor" minLength:"1" maxLength:"63"`
}

// VMMetadata replaces a VM's metadata.
type VMMetadata struct {
	Metadata map[string]string `json:"metadata"`
}

// Tag is a tag to add to a VM.
type Tag struct {
	Value string `json:"value" minLength:"1" maxLength:"64"`
}

// GetMKSTicket is the operation whose task returns a ConsoleTicket. The task returns it for
// TicketLife, because clients fetch the task again after it has completed.
const (
	GetMKSTicket = "GET_MKS_TICKET"
	TicketLife   = time.Minute
)

// ConsoleTicket is the result of a GET_MKS_TICKET task: the address of a VM's console, and
// a ticket that opens it once.
type ConsoleTicket struct {
	Host   string `json:"host"`
	Port   int    `json:"port"`
	Ticket string `json:"ticket"`
}

// NetworksTaskPrefix and the id of a VM form the id of its GET_NETWORKS task. The task is not
// stored; the server answers the question again when a client polls it.
const NetworksTaskPrefix = "networks-"

// VMNetworks is the result of a GET_NETWORKS task.
type VMNetworks struct {
	NetworkConnections []NetworkConnection `json:"networkConnections"`
}

// NetworkConnection is an interface of a VM.
type NetworkConnection struct {
	Network     string `json:"network" doc:"Id of the subnet."`
	MACAddress  string `json:"macAddress"`
	IPAddress   string `json:"ipAddress,omitempty"`
	Netmask     string `json:"netmask,omitempty"`
	IsConnected string `json:"isConnected" enum:"True,False,Unknown"`
}
