// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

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
	State         VMState         `json:"state"`
	Flavor        string          `json:"flavor"`
	Cost          []QuotaLineItem `json:"cost"`
	ProjectID     string          `json:"projectId"`
	SourceImageID string          `json:"sourceImageId"`
	// Name of the host, or its address if it has no name.
	Host          string            `json:"host,omitempty"`
	HostID        string            `json:"hostId,omitempty"`
	Datastore     string            `json:"datastore,omitempty"`
	AttachedDisks []AttachedDisk    `json:"attachedDisks"`
	AttachedISOs  []ISO             `json:"attachedIsos,omitempty"`
	Metadata      map[string]string `json:"metadata,omitempty"`
	Networks      []VMNetwork       `json:"networks,omitempty"`
	// Reserved is the host capacity that the VM uses.
	Reserved  Capacity `json:"reserved"`
	ClusterID string   `json:"clusterId,omitempty"`
	// Role of a node in its cluster.
	Role string `json:"role,omitempty"`
	// What a node does in its cluster at present, such as primary or standby.
	Duty string `json:"duty,omitempty"`
	// Pool of a worker node; 'etcd' for a dedicated etcd node.
	Pool string `json:"pool,omitempty"`
	// Data disk that a node needs. It is among attachedDisks once the node has it.
	DataDisk NodeDataDisk `json:"dataDisk,omitzero"`
	// Size of the machine, if the host has fixed sizes.
	Size string `json:"size,omitempty"`
	// PCI devices of the VM's flavor, by their PCI ID.
	Devices Devices `json:"devices,omitempty"`
	// Whether the VM is a spare node, which belongs to a warm pool until a cluster takes it.
	Spare bool `json:"spare,omitempty"`
	// Whether the VM runs a node image without belonging to a cluster, like the machine of a container.
	Solo bool `json:"solo,omitempty"`
	// Image of the container that the VM runs.
	ContainerImage string `json:"containerImage,omitempty"`
	// List of the only ones that may connect. Omitted if everybody may.
	AllowedSources string `json:"allowedSources,omitempty"`
	// Refuse to delete the VM.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
	// Deleting is set when the VM must be deleted, whatever its state.
	Deleting       bool          `json:"deleting,omitempty"`
	BackupSchedule DataSchedule  `json:"backupSchedule,omitzero"`
	LastBackup     BackupOutcome `json:"lastBackup,omitzero"`
	// Id of the VM on its host, once it has moved.
	InstanceID string `json:"instanceId,omitempty"`
	// TaskID is the running task, if any.
	TaskID       string        `json:"taskId,omitempty"`
	Error        *Error        `json:"error,omitempty"`
	Conditions   []Condition   `json:"conditions,omitempty"`
	RoleBindings []RoleBinding `json:"roleBindings,omitempty"`
	// Whether its host runs it. Omitted if it is not meant to run, and has no problem.
	Health *Health `json:"health,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *VM) UnmarshalJSON(data []byte) error {
	type plain VM
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v VM) MarshalJSON() ([]byte, error) {
	type plain VM
	return v.others.marshal(plain(v))
}

// NodeDataDisk describes the persistent disk that a node needs.
type NodeDataDisk struct {
	SizeGB int `json:"sizeGb"`
	// Where the node has the disk's file system.
	Path string `json:"path"`
}

// VMNetwork is a VM's connection to a subnet.
type VMNetwork struct {
	SubnetID string `json:"subnetId,omitempty"`
	// Name of the network on the host.
	Network    string `json:"network"`
	MACAddress string `json:"macAddress"`
	IPAddress  string `json:"ipAddress,omitempty"`
	// Length of the network prefix.
	Prefix  int      `json:"prefix,omitempty"`
	Gateway string   `json:"gateway,omitempty"`
	DNS     []string `json:"dns,omitempty"`
	// Whether the host should drop packets from addresses that are not the VM's.
	Filtered bool `json:"filtered,omitempty"`
	// Further addresses that pass the filter. They move between VMs.
	Floating []string `json:"floating,omitempty"`
	// MTU and DockerCIDR are those that the subnet had when the VM was created.
	MTU int `json:"mtu,omitempty"`
	// Addresses of Docker's bridges in a node.
	DockerCIDR string `json:"dockerCidr,omitempty"`
	// Whether the host chooses the addresses. They are empty until it has.
	HostAssigned bool `json:"hostAssigned,omitempty"`
	// Whether the host chooses only the MAC address. It is empty until it has.
	HostMAC bool `json:"hostMac,omitempty"`
	// Whether a node cannot hold the addresses of its cluster's load balancers, because of its host or its subnet.
	NoFloating bool `json:"noFloating,omitempty"`
	// Whether the VM receives packets for floating addresses only after Pleiad has told its host so.
	Routed bool `json:"routed,omitempty"`
	// Whether the host should accept connections to the VM only from sources.
	Restricted bool `json:"restricted,omitempty"`
	// Ranges that the VM's allowed sources stand for.
	Sources []string `json:"sources,omitempty"`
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
	// Mount point in a system container.
	Path string `json:"path,omitempty"`
	// End of the serial number by which a node with its own kernel finds a volume.
	Serial string `json:"serial,omitempty"`
	// Whether a node has the disk only for a backup or a restore.
	Scratch bool `json:"scratch,omitempty"`
}

// ISO is a disc image attached to a VM.
type ISO struct {
	ID   string `json:"id"`
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Bytes.
	Size int64 `json:"size"`
}

// VMCreateSpec creates a VM.
type VMCreateSpec struct {
	Name string `json:"name"`
	// Values: vm.
	Kind          string `json:"kind,omitempty"`
	Flavor        string `json:"flavor"`
	SourceImageID string `json:"sourceImageId"`
	// One of them must have bootDisk true.
	AttachedDisks []AttachedDiskCreateSpec `json:"attachedDisks"`
	Tags          []string                 `json:"tags,omitempty"`
	Metadata      map[string]string        `json:"metadata,omitempty"`
	// Environment variables of the init process. Not returned.
	Environment map[string]string `json:"environment,omitempty"`
	// Place the VM with this disk, datastore, host, availabilityZone or portGroup.
	Affinities []LocalitySpec `json:"affinities,omitempty"`
	// Ids of subnets, one for each interface. Default: the default subnet.
	Subnets []string `json:"subnets,omitempty"`
	// Networks is what Photon 0.9 calls Subnets.
	Networks []string `json:"networks,omitempty"`
	// Do not place the VM on the host of this vm, on this host, or in this availabilityZone.
	AntiAffinities []LocalitySpec `json:"antiAffinities,omitempty"`
	// User data for cloud-init in the image, as text or as gzip in base64, or public SSH keys. Not returned.
	UserData string `json:"userData,omitempty"`
	// List of the only ones that may connect, such as 10.1.0.0/16,cluster:web,vm:jump, or none.
	AllowedSources string `json:"allowedSources,omitempty"`
	// Refuse to delete the VM.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
}

// AttachedDiskCreateSpec is a disk that is created and deleted with its VM.
type AttachedDiskCreateSpec struct {
	Name string `json:"name"`
	// Values: ephemeral-disk, ephemeral.
	Kind   string `json:"kind"`
	Flavor string `json:"flavor"`
	// Size. Required except for the boot disk.
	CapacityGB int  `json:"capacityGb,omitempty"`
	BootDisk   bool `json:"bootDisk"`
	// ID and State are accepted because clients send back what the server returned. They
	// are ignored.
	ID    string `json:"id,omitempty"`
	State string `json:"state,omitempty"`
}

// LocalitySpec names an object that a VM or disk must be placed with, or apart from.
type LocalitySpec struct {
	// Values: vm, disk, host, datastore, portGroup, availabilityZone.
	Kind string `json:"kind"`
	ID   string `json:"id"`
}

// VMDiskOperation attaches or detaches a persistent disk.
type VMDiskOperation struct {
	DiskID string `json:"diskId"`
	// path: mount point in a system container. Default: /mnt/NAME.
	Arguments map[string]string `json:"arguments,omitempty"`
}

// VMResizeOperation changes the flavor of a VM.
type VMResizeOperation struct {
	Flavor string `json:"flavor"`
}

// VMMetadata replaces a VM's metadata.
type VMMetadata struct {
	Metadata map[string]string `json:"metadata"`
}

// Tag is a tag to add to a VM.
type Tag struct {
	Value string `json:"value"`
}

// ConsoleTicket is the result of a GET_MKS_TICKET task: the address of a VM's console, and
// a ticket that opens it once.
type ConsoleTicket struct {
	Host   string `json:"host"`
	Port   int    `json:"port"`
	Ticket string `json:"ticket"`
}

// VMNetworks is the result of a GET_NETWORKS task.
type VMNetworks struct {
	NetworkConnections []NetworkConnection `json:"networkConnections"`
}

// NetworkConnection is an interface of a VM.
type NetworkConnection struct {
	// Id of the subnet.
	Network    string `json:"network"`
	MACAddress string `json:"macAddress"`
	IPAddress  string `json:"ipAddress,omitempty"`
	Netmask    string `json:"netmask,omitempty"`
	// Values: True, False, Unknown.
	IsConnected string `json:"isConnected"`
}
