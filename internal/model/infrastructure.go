package model

import (
	"cmp"
	"slices"
)

// Values of Flavor.Kind.
const (
	FlavorVM             = "vm"
	FlavorEphemeralDisk  = "ephemeral-disk"
	FlavorPersistentDisk = "persistent-disk"
)

// State of a flavor, image, availability zone, subnet or deployment.
type State string

// States shared by several types.
const (
	StateCreating      State = "CREATING"
	StateReady         State = "READY"
	StatePendingDelete State = "PENDING_DELETE"
	StateError         State = "ERROR"

	// States of a deployment only.
	StatePaused           State = "PAUSED"            // changes are refused
	StateBackgroundPaused State = "BACKGROUND_PAUSED" // cleanup, automatic restores and scaling are suspended
)

// Flavor is a size of VM or disk, and what it costs. Its Kind is one of FlavorVM,
// FlavorEphemeralDisk and FlavorPersistentDisk, not the object type as in Meta, which is
// why Flavor does not embed Meta.
type Flavor struct {
	ID          string          `json:"id"`
	Name        string          `json:"name"`
	Kind        string          `json:"kind" enum:"vm,ephemeral-disk,persistent-disk"`
	SelfLink    string          `json:"selfLink,omitempty"`
	Tags        []string        `json:"tags,omitempty"`
	CreatedTime int64           `json:"createdTime,omitempty"`
	State       State           `json:"state"`
	Cost        []QuotaLineItem `json:"cost"`
	Devices     Devices         `json:"devices,omitempty" doc:"PCI devices that each VM gets, by their PCI ID."`
	Automatic   bool            `json:"automatic,omitempty" doc:"Whether Pleiad created the flavor by itself. While nothing uses it, a new flavor with its name replaces it."`
	Warnings    []string        `json:"warnings,omitempty" doc:"What is wrong with the object, and what to do about it."`
}

// AllWarnings implements Warned.
func (f Flavor) AllWarnings() []string { return f.Warnings }

// Image is a disk or node image, uploaded once and replicated to hosts.
type Image struct {
	Meta
	State           State  `json:"state"`
	Size            int64  `json:"size" doc:"Bytes of the uploaded file."`
	ReplicationType string `json:"replicationType" enum:"EAGER,ON_DEMAND"`
	// ReplicationProgress is the percentage of hosts that have the image, e.g. "50%".
	ReplicationProgress string         `json:"replicationProgress"`
	SeedingProgress     string         `json:"seedingProgress"`
	Settings            []ImageSetting `json:"settings"`
	// SHA256 is the checksum of the uploaded file, in hexadecimal.
	SHA256 string `json:"sha256,omitempty"`
	// Node describes a node image. It is nil for other images.
	Node *NodeImage `json:"nodeImage,omitempty"`
	// Formats are the payload formats in the file, e.g. "lxd".
	Formats []string `json:"formats,omitempty"`
	HasSBOM bool     `json:"hasSbom,omitempty" doc:"Whether the file has a list of its software."`
	// NewerImage is computed for each answer.
	NewerImage *NewerImage `json:"newerImage,omitempty" doc:"Newest image that supersedes this one. Omitted unless this one is outdated."`
	// Hosts is the state of the image's copy on each host, by host id.
	Hosts map[string]ImageCopy `json:"hosts,omitempty"`
	// Replicas are the sorted ids of the servers that have the uploaded file.
	Replicas     []string      `json:"replicas,omitempty"`
	Conditions   []Condition   `json:"conditions,omitempty"`
	RoleBindings []RoleBinding `json:"roleBindings,omitempty"`
	ProjectID    string        `json:"projectId,omitempty" doc:"Project of the VM that the image was made from. All users share the images without one."`
	// Cost is what the image takes from the quota of its project.
	Cost []QuotaLineItem `json:"cost,omitempty"`
}

// ImageCopy is the state of an image on one host.
type ImageCopy struct {
	State State  `json:"state"`
	Error *Error `json:"error,omitempty"`
}

// NodeImage is the manifest of a node image.
type NodeImage struct {
	ClusterType  string `json:"clusterType" example:"KUBERNETES"`
	Version      string `json:"version" example:"v1.37.1"`
	Architecture string `json:"architecture" example:"x86_64"`
	// Components are the versions of the included software, by short name.
	Components map[string]string `json:"components,omitempty"`
	// ContainerImages are the container images in the node image, by short name.
	ContainerImages map[string]string `json:"containerImages,omitempty"`
	// AddOns are the add-ons that clusters of this image can enable.
	AddOns []AddOn `json:"addOns,omitempty"`
	// Definition is the kind that the image carries: kind.yaml, its scripts and its templates, by path.
	// It is empty if the server itself has the kind. The API does not show it.
	Definition map[string]string `json:"definition,omitempty" hidden:"true"`
}

// NodeRevision rises when a release changes Pleiad's own part of node images in a way that servers
// or users must know about. Each agent reports it; those of v0.4.0 and earlier have revision 0. From
// revision 1, the agent runs the lanes of a plan side by side, and nodes have safe defaults. From
// revision 2, it streams backups, and relays the requests of scripts for them. From revision 3, it
// takes its host name from its plan, as a spare node must. From revision 4, it answers calls for logs
// and shells. From revision 5, calls also reach Unix sockets.
const NodeRevision = 5

// ImageSetting is a setting of an image with its default value.
type ImageSetting struct {
	Name         string `json:"name"`
	DefaultValue string `json:"defaultValue"`
}

// Zone is an availability zone: a set of hosts that may fail together.
type Zone struct {
	Meta
	State State `json:"state"`
}

// HostState is the state of a host.
type HostState string

// States of a host, as in Photon's API.
const (
	HostCreating    HostState = "CREATING"
	HostReady       HostState = "READY"
	HostMaintenance HostState = "MAINTENANCE"
	HostSuspended   HostState = "SUSPENDED"
)

// Usage tags of a host.
const (
	UsageCloud = "CLOUD"
	UsageMgmt  = "MGMT"
	UsageImage = "IMAGE"
)

// Host is a hypervisor that runs VMs. Its credentials are in a Secret.
type Host struct {
	Meta
	Address string `json:"address" doc:"Host name or IP address with optional port, unix:PATH, or a URI that the driver understands."`
	// Driver is the name of the hypervisor driver, e.g. lxd.
	Driver               string            `json:"driver" doc:"Type of hypervisor, e.g. lxd."`
	Username             string            `json:"username,omitempty"`
	AvailabilityZone     string            `json:"availabilityZone,omitempty"`
	UsageTags            []string          `json:"usageTags"`
	Metadata             map[string]string `json:"metadata,omitempty"`
	Scope                string            `json:"scope,omitempty" doc:"Settings that distinguish the host from others with the same address."`
	PresentedFingerprint string            `json:"presentedFingerprint,omitempty" doc:"SHA-256 of the certificate that the host presents, if it is not the trusted one."`
	// Fingerprint is the SHA-256 of the host's certificate, in hexadecimal. It is pinned
	// when the host is created.
	Fingerprint string      `json:"fingerprint,omitempty"`
	EsxVersion  string      `json:"esxVersion,omitempty" doc:"Version of the hypervisor."`
	State       HostState   `json:"state"`
	Facts       HostFacts   `json:"facts,omitzero"`
	Conditions  []Condition `json:"conditions,omitempty"`
	// Health is computed for each answer.
	Health   *Health `json:"health,omitempty" doc:"Whether anything is wrong. Omitted until the host is registered."`
	TenantID string  `json:"tenantId,omitempty" doc:"Tenant that the host is dedicated to."`

	Labels map[string]string `json:"labels,omitempty" doc:"Labels by which pools select the host."`
	UsedBy string            `json:"usedBy,omitempty" doc:"Tenant that has been root on the host. No other gets it until an operator releases it."`

	CPUOvercommit float64 `json:"cpuOvercommit,omitempty" doc:"Virtual CPUs for each CPU, if the host has a setting of its own."`
	// EffectiveCPUOvercommit is set only in answers.
	EffectiveCPUOvercommit float64 `json:"effectiveCpuOvercommit,omitempty" doc:"The host's setting, or else the deployment's, or else 4."`
}

// Capacity is an amount of CPU, memory and storage.
type Capacity struct {
	MilliCPU int64 `json:"milliCpu" doc:"Thousandths of a virtual CPU."`
	Memory   int64 `json:"memory" doc:"Bytes."`
	Disk     int64 `json:"disk" doc:"Bytes, over all datastores."`
}

// Add returns c plus o.
func (c Capacity) Add(o Capacity) Capacity {
	return Capacity{c.MilliCPU + o.MilliCPU, c.Memory + o.Memory, c.Disk + o.Disk}
}

// Sub returns c minus o.
func (c Capacity) Sub(o Capacity) Capacity {
	return Capacity{c.MilliCPU - o.MilliCPU, c.Memory - o.Memory, c.Disk - o.Disk}
}

// HostFacts is what a hypervisor reports about itself.
type HostFacts struct {
	Hypervisor   string   `json:"hypervisor" example:"lxd 5.0.2"`
	Architecture string   `json:"architecture,omitempty"`
	Kernel       string   `json:"kernel,omitempty"`
	Capacity     Capacity `json:"capacity" doc:"Total capacity for VMs."`
	// Networks are the names of the networks and bridges that VMs can be attached to.
	Networks   []string        `json:"networks,omitempty"`
	Datastores []HostDatastore `json:"datastores,omitempty"`
	// Limits are kernel limits that restrict the number of nodes, by sysctl name, e.g.
	// fs.inotify.max_user_instances.
	Limits map[string]int64 `json:"limits,omitempty"`
	// Identity is the same for every address and spelling that leads to this host.
	Identity string `json:"identity,omitempty"`
	// FirstIdentity is set if Identity has changed, and the host still marks its VMs with this one.
	FirstIdentity string    `json:"firstIdentity,omitempty" client:"-"`
	Isolation     Isolation `json:"isolation,omitempty" enum:"container,vm" doc:"Whether VMs share the host's kernel or have their own."`
	// ImageFormats narrows the payload formats of the host's driver, if it is set.
	ImageFormats []string `json:"imageFormats,omitempty"`
	Machines     int      `json:"machines,omitempty" doc:"Number of physical machines over which the hypervisor spreads VMs, if it has several. With capacityIsQuota, it is an assumption."`
	LargestVM    Capacity `json:"largestVm,omitzero" doc:"CPUs and memory of the largest VM that the host can run. Zero means no limit but its capacity."`
	RestartsVMs  bool     `json:"restartsVms,omitempty" doc:"Whether the hypervisor restarts the VMs of a failed machine on another one."`
	Notes        []string `json:"notes,omitempty" doc:"Limitations that the operator should know about."`
	// MachineIDs identify the machine whose kernel the VMs share. VMs with their own kernel have none.
	MachineIDs      []string `json:"machineIds,omitempty" client:"-"`
	CreatesNetworks bool     `json:"createsNetworks,omitempty" doc:"Whether Pleiad can create the network of a subnet on the host."`
	Tunnels         bool     `json:"tunnels,omitempty" doc:"Whether tunnels extend such networks between this host and others."`

	RestrictsSources bool `json:"restrictsSources,omitempty" doc:"Whether the host can enforce the allowed sources of a VM."`

	// NoisyDisks is set if a new disk may not read as zeros. The first node that gets it then clears its start.
	NoisyDisks bool `json:"noisyDisks,omitempty" client:"-"`

	ForwardedAddresses []string `json:"forwardedAddresses,omitempty" doc:"Outside addresses that the host can forward to a node. Each can be the endpointHost of one cluster."`

	Devices []HostDevice `json:"devices,omitempty" doc:"PCI devices that the host passes through to VMs. Fixed sizes list their own."`

	// Without these, a host makes VMs of any size on its own hardware, and has all capabilities.
	Sizes            []MachineSize `json:"sizes,omitempty" doc:"The only sizes that VMs can have, the smallest first."`
	CapacityIsQuota  bool          `json:"capacityIsQuota,omitempty" doc:"Whether the capacity is what a provider allows, rather than hardware."`
	MaxVMs           int           `json:"maxVms,omitempty" doc:"Number of VMs that such a quota allows, if it has a limit."`
	AssignsAddresses bool          `json:"assignsAddresses,omitempty" doc:"Whether the host chooses the addresses of VMs."`
	AssignsMACs      bool          `json:"assignsMacs,omitempty" doc:"Whether the host chooses only the MAC addresses of VMs."`
	RoutesFloating   bool          `json:"routesFloating,omitempty" doc:"Whether Pleiad must tell the host which VM has a floating address, because its networks carry no VRRP."`
	BootsSlowly      bool          `json:"bootsSlowly,omitempty" doc:"Whether a VM can take many minutes to boot, as a physical server does."`
	TenantIsRoot     bool          `json:"tenantIsRoot,omitempty" doc:"Whether the tenant of a node controls the whole host."`
	Unsupported      []Capability  `json:"unsupported,omitempty" enum:"consoles,disks,diskMoves,floatingAddresses,imagesOfVms,resize,severalNetworks,standaloneVms,suspend,vmMoves" doc:"What the host cannot do."`
}

// Isolation is what separates a VM from its host.
type Isolation string

// Values of Isolation.
const (
	IsolationContainer Isolation = "container"
	IsolationVM        Isolation = "vm"
)

// HostDatastore is a datastore as one host sees it.
type HostDatastore struct {
	Name     string `json:"name"`
	Type     string `json:"type" example:"btrfs"`
	Capacity int64  `json:"capacity" doc:"Bytes."`
	Free     int64  `json:"free" doc:"Bytes."`
	// SharedID is the same on all hosts that have this storage, and empty for local storage.
	SharedID    string `json:"sharedId,omitempty"`
	Unavailable bool   `json:"unavailable,omitempty" doc:"Whether the host cannot use the datastore now, or list the disks on it."`
}

// Datastore is storage on one host, or storage that hosts share.
type Datastore struct {
	Meta
	Type     string `json:"type"`
	HostID   string `json:"hostId,omitempty"`
	Capacity int64  `json:"capacity,omitempty" doc:"Bytes."`
	// A shared datastore has SharedID and Mounts instead of HostID.
	SharedID string  `json:"sharedId,omitempty"`
	Mounts   []Mount `json:"mounts,omitempty" doc:"Hosts that share the datastore."`
}

// Mount is the name of a datastore on one host.
type Mount struct {
	HostID string `json:"hostId"`
	Name   string `json:"name"`
}

// HostIDs returns the ids of the hosts that have the datastore, sorted.
func (d *Datastore) HostIDs() []string {
	if d.SharedID == "" {
		return []string{d.HostID}
	}
	var ids []string
	for _, m := range d.Mounts {
		ids = append(ids, m.HostID)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// PortGroups are networks on the hosts, in the form of Photon 1.2.
type PortGroups struct {
	Names []string `json:"names" minItems:"1" maxItems:"100" doc:"Names of networks on the hosts."`
}

// Subnet is a network for VMs: the port groups (networks on the hosts) to attach them to,
// and the addresses that Pleiad assigns.
type Subnet struct {
	Meta
	Description string     `json:"description,omitempty"`
	State       State      `json:"state"`
	PortGroups  PortGroups `json:"portGroups"`
	IsDefault   bool       `json:"isDefault"`
	// CIDR is the subnet's address range. Without it, nodes use DHCP and Pleiad assigns no
	// addresses.
	CIDR    string   `json:"privateIpCidr,omitempty" example:"100.64.10.0/24"`
	Gateway string   `json:"gateway,omitempty"`
	DNS     []string `json:"dnsServerAddresses,omitempty"`
	// RangeStart and RangeEnd are the first and last address that Pleiad assigns.
	RangeStart string `json:"lowIpStatic,omitempty"`
	RangeEnd   string `json:"highIpStatic,omitempty"`

	TenantID   string `json:"tenantId,omitempty" doc:"Tenant that the subnet or its project belongs to. Without one, all tenants share the subnet."`
	ProjectID  string `json:"projectId,omitempty" doc:"The only project that can use the subnet."`
	HostID     string `json:"hostId,omitempty" doc:"Host that is the gateway, if Pleiad has created the subnet's network."`
	Unfiltered bool   `json:"unfiltered,omitempty" doc:"Whether VMs may use any address, and nodes have no firewall."`

	MTU        int    `json:"mtu,omitempty" doc:"MTU of new VMs. Without one, the host's network decides."`
	DockerCIDR string `json:"dockerCidr,omitempty" doc:"Addresses of Docker's bridges in new nodes. Without them, Docker starts at 172.17.0.0/16."`
}

// SystemOwner is the owner of the subnets that all tenants share.
const SystemOwner = "system"

// Owner returns the id of the project or tenant that the subnet belongs to, or SystemOwner.
func (s *Subnet) Owner() string { return cmp.Or(s.ProjectID, s.TenantID, SystemOwner) }

// Lease reserves an address of a subnet. Its key in the store consists of the subnet and
// the address, so an address cannot be assigned twice.
type Lease struct {
	SubnetID string `json:"subnetId"`
	Address  string `json:"address"`
	// OwnerID is the VM or cluster that uses the address.
	OwnerID string `json:"ownerId"`
	// TenantID is empty for held orphans, warm clusters and the leases of releases before v0.5.0.
	TenantID string `json:"tenantId,omitempty"`
	// HostAssigned is that of the VM's interface. Such a lease does not count against the tenant's limit.
	HostAssigned bool `json:"hostAssigned,omitempty"`
	// Kept is set while the owner is a deleted VM. Such a lease counts against no limit, and gives way if no other address is free.
	Kept bool `json:"kept,omitempty"`
}

// HostUsage is the ledger of a host: the capacity that its VMs have reserved. It is
// separate from Host, so that placing VMs does not conflict with updates of the host's
// facts.
type HostUsage struct {
	HostID string   `json:"hostId"`
	Used   Capacity `json:"used"`
	// Datastores are the reserved bytes of each datastore, by name.
	Datastores map[string]int64 `json:"datastores,omitempty"`
	// Nodes is the number of VMs that are cluster nodes.
	Nodes int `json:"nodes"`
	// Sizes are the numbers of VMs of each MachineSize, by name.
	Sizes map[string]int `json:"sizes,omitempty"`
	// Devices are those of all VMs, running or not.
	Devices Devices `json:"devices,omitempty"`
	// Closed is set while no VMs may be placed on the host. The transaction that closes the
	// host sets it.
	Closed bool `json:"closed,omitempty"`
	// DedicatedTo is the host's TenantID.
	DedicatedTo string `json:"dedicatedTo,omitempty"`
	// Occupant is the tenant of all VMs on the host. It is empty if there may be several.
	Occupant string `json:"occupant,omitempty"`
}

// ReplicaState is the state of a replica.
type ReplicaState string

// States of a replica.
const (
	ReplicaReady ReplicaState = "READY"
	ReplicaGone  ReplicaState = "GONE" // it stopped, crashed or lost its connection to the store
)

// Replica is one of the server processes that share a store.
type Replica struct {
	Meta
	State   ReplicaState `json:"state" enum:"READY,GONE"`
	Version string       `json:"version,omitempty"`
	// Endpoints are the URLs that users, nodes and other replicas connect to.
	Endpoints []string `json:"endpoints"`
	// Shards are the shards that the replica owns.
	Shards      []int `json:"shards"`
	StartedTime int64 `json:"startedTime,omitempty"`
	// LastSeenTime is when the replica was found to be gone, and 0 while it is READY.
	LastSeenTime int64 `json:"lastSeenTime,omitempty"`
	// MachineIDs identify the replica's machine, unless the operator allows tenants' containers there.
	MachineIDs []string `json:"machineIds,omitempty" hidden:"true"`
}

// Deployment holds the settings of the whole system. There is one.
type Deployment struct {
	Meta
	State                 State                  `json:"state"`
	ImageDatastores       []string               `json:"imageDatastores"`
	Auth                  AuthInfo               `json:"auth"`
	ClusterConfigurations []ClusterConfiguration `json:"clusterConfigurations"`
	// Egress applies to the nodes of all clusters.
	Egress       Egress   `json:"egress,omitzero" doc:"Outbound access of the nodes of all clusters."`
	PasswordsFor []string `json:"passwordsFor,omitempty" doc:"USER@HOST of each registry, mirror or proxy that has a password. No answer has the passwords."`

	PrometheusURL   string        `json:"prometheusUrl,omitempty" doc:"Prometheus that the web page links to."`
	SeparateTenants bool          `json:"separateTenants,omitempty" doc:"Whether a host runs the system containers of only one tenant at a time."`
	RoleBindings    []RoleBinding `json:"roleBindings,omitempty"`

	WebhookNetworks   []string `json:"webhookNetworks,omitempty" doc:"Private addresses and ranges that webhooks may connect to."`
	WebhookProxyHosts []string `json:"webhookProxyHosts,omitempty" doc:"Names that webhooks pass to the HTTPS proxy unresolved."`

	DisabledClusterTypes []ClusterType `json:"disabledClusterTypes,omitempty" doc:"Types that an operator has disabled. A new node image does not enable them."`

	CPUOvercommit float64 `json:"cpuOvercommit,omitempty" doc:"Virtual CPUs for each CPU of the hosts, if it is set."`
	// EffectiveCPUOvercommit is set only in answers.
	EffectiveCPUOvercommit float64 `json:"effectiveCpuOvercommit,omitempty" doc:"The setting, or else 4."`

	// CreatorOwns and AddressLimit are always set in answers.
	CreatorOwns  *bool  `json:"creatorOwns,omitempty" doc:"Whether the creator of a new cluster becomes its owner."`
	AddressLimit string `json:"addressLimit,omitempty" example:"50%" doc:"Address limit that new tenants get."`

	UndoDays    int `json:"undoDays,omitempty" doc:"Days for which deleted clusters, VMs and disks are kept. Omitted if undo is off."`
	UndoLimitGB int `json:"undoLimitGb,omitempty" doc:"Size of the deleted disks that are kept for each tenant. Omitted if there is no limit."`
}

// AuthInfo tells clients how to authenticate.
type AuthInfo struct {
	Enabled  bool   `json:"enabled"`
	Endpoint string `json:"endpoint,omitempty"`
	Port     int    `json:"port,omitempty"`
	// SecurityGroups apply to the whole deployment.
	SecurityGroups []string           `json:"securityGroups,omitempty"`
	Providers      []IdentityProvider `json:"providers,omitempty"`
	// SetupRequired is set only in the answer of /v1/auth.
	SetupRequired bool `json:"setupRequired,omitempty" doc:"Whether nobody can administer the installation by signing in."`
}

// ClusterConfiguration enables a cluster type, and sets its default node image.
type ClusterConfiguration struct {
	Meta
	Type      ClusterType `json:"type"`
	ImageID   string      `json:"imageId"`
	Automatic bool        `json:"automatic,omitempty" doc:"Whether the only node image enabled the type, rather than an operator."`
}

// Secret holds passwords, tokens and private keys. It has the id of the object it belongs
// to, is encrypted in the store, and is not served by the API.
type Secret struct {
	ID     string            `json:"id"`
	Values map[string][]byte `json:"values"`
}

// Key returns the lease's key in the store.
func (l *Lease) Key() string { return l.SubnetID + "," + l.Address }

// SupersededName returns the name that an image gets when a newer node image takes its own.
func SupersededName(name, id string) string {
	suffix := "-" + id[max(0, len(id)-8):]
	return name[:min(len(name), NameLimit-len(suffix))] + suffix
}
