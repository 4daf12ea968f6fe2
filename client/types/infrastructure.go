// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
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
	ID   string `json:"id"`
	Name string `json:"name"`
	// Values: vm, ephemeral-disk, persistent-disk.
	Kind        string          `json:"kind"`
	SelfLink    string          `json:"selfLink,omitempty"`
	Tags        []string        `json:"tags,omitempty"`
	CreatedTime int64           `json:"createdTime,omitempty"`
	State       State           `json:"state"`
	Cost        []QuotaLineItem `json:"cost"`
	// PCI devices that each VM gets, by their PCI ID.
	Devices Devices `json:"devices,omitempty"`
	// Whether Pleiad created the flavor by itself. While nothing uses it, a new flavor with its name replaces it.
	Automatic bool `json:"automatic,omitempty"`
	// What is wrong with the object, and what to do about it.
	Warnings []string `json:"warnings,omitempty"`
}

// AllWarnings implements Warned.
func (f Flavor) AllWarnings() []string { return f.Warnings }

// Image is a disk or node image, uploaded once and replicated to hosts.
type Image struct {
	Meta
	State State `json:"state"`
	// Bytes of the uploaded file.
	Size int64 `json:"size"`
	// Values: EAGER, ON_DEMAND.
	ReplicationType string `json:"replicationType"`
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
	// Whether the file has a list of its software.
	HasSBOM bool `json:"hasSbom,omitempty"`
	// Newest image that supersedes this one. Omitted unless this one is outdated.
	NewerImage *NewerImage `json:"newerImage,omitempty"`
	// Hosts is the state of the image's copy on each host, by host id.
	Hosts map[string]ImageCopy `json:"hosts,omitempty"`
	// Replicas are the sorted ids of the servers that have the uploaded file.
	Replicas     []string      `json:"replicas,omitempty"`
	Conditions   []Condition   `json:"conditions,omitempty"`
	RoleBindings []RoleBinding `json:"roleBindings,omitempty"`
	// Project of the VM that the image was made from. All users share the images without one.
	ProjectID string `json:"projectId,omitempty"`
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
	ClusterType  string `json:"clusterType"`
	Version      string `json:"version"`
	Architecture string `json:"architecture"`
	// Components are the versions of the included software, by short name.
	Components map[string]string `json:"components,omitempty"`
	// ContainerImages are the container images in the node image, by short name.
	ContainerImages map[string]string `json:"containerImages,omitempty"`
	// AddOns are the add-ons that clusters of this image can enable.
	AddOns []AddOn `json:"addOns,omitempty"`
}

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
	// Host name or IP address with optional port, unix:PATH, or a URI that the driver understands.
	Address string `json:"address"`
	// Type of hypervisor, e.g. lxd.
	Driver           string            `json:"driver"`
	Username         string            `json:"username,omitempty"`
	AvailabilityZone string            `json:"availabilityZone,omitempty"`
	UsageTags        []string          `json:"usageTags"`
	Metadata         map[string]string `json:"metadata,omitempty"`
	// Settings that distinguish the host from others with the same address.
	Scope string `json:"scope,omitempty"`
	// SHA-256 of the certificate that the host presents, if it is not the trusted one.
	PresentedFingerprint string `json:"presentedFingerprint,omitempty"`
	// Fingerprint is the SHA-256 of the host's certificate, in hexadecimal. It is pinned
	// when the host is created.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Version of the hypervisor.
	EsxVersion string      `json:"esxVersion,omitempty"`
	State      HostState   `json:"state"`
	Facts      HostFacts   `json:"facts,omitzero"`
	Conditions []Condition `json:"conditions,omitempty"`
	// Whether anything is wrong. Omitted until the host is registered.
	Health *Health `json:"health,omitempty"`
	// Tenant that the host is dedicated to.
	TenantID string `json:"tenantId,omitempty"`
	// Labels by which pools select the host.
	Labels map[string]string `json:"labels,omitempty"`
	// Tenant that has been root on the host. No other gets it until an operator releases it.
	UsedBy string `json:"usedBy,omitempty"`
	// Virtual CPUs for each CPU, if the host has a setting of its own.
	CPUOvercommit float64 `json:"cpuOvercommit,omitempty"`
	// The host's setting, or else the deployment's, or else 4.
	EffectiveCPUOvercommit float64 `json:"effectiveCpuOvercommit,omitempty"`
}

// Capacity is an amount of CPU, memory and storage.
type Capacity struct {
	// Thousandths of a virtual CPU.
	MilliCPU int64 `json:"milliCpu"`
	// Bytes.
	Memory int64 `json:"memory"`
	// Bytes, over all datastores.
	Disk int64 `json:"disk"`
}

// HostFacts is what a hypervisor reports about itself.
type HostFacts struct {
	Hypervisor   string `json:"hypervisor"`
	Architecture string `json:"architecture,omitempty"`
	Kernel       string `json:"kernel,omitempty"`
	// Total capacity for VMs.
	Capacity Capacity `json:"capacity"`
	// Networks are the names of the networks and bridges that VMs can be attached to.
	Networks   []string        `json:"networks,omitempty"`
	Datastores []HostDatastore `json:"datastores,omitempty"`
	// Limits are kernel limits that restrict the number of nodes, by sysctl name, e.g.
	// fs.inotify.max_user_instances.
	Limits map[string]int64 `json:"limits,omitempty"`
	// Identity is the same for every address and spelling that leads to this host.
	Identity string `json:"identity,omitempty"`
	// Whether VMs share the host's kernel or have their own.
	// Values: container, vm.
	Isolation Isolation `json:"isolation,omitempty"`
	// ImageFormats narrows the payload formats of the host's driver, if it is set.
	ImageFormats []string `json:"imageFormats,omitempty"`
	// Number of physical machines over which the hypervisor spreads VMs, if it has several. With capacityIsQuota, it is an assumption.
	Machines int `json:"machines,omitempty"`
	// CPUs and memory of the largest VM that the host can run. Zero means no limit but its capacity.
	LargestVM Capacity `json:"largestVm,omitzero"`
	// Whether the hypervisor restarts the VMs of a failed machine on another one.
	RestartsVMs bool `json:"restartsVms,omitempty"`
	// Limitations that the operator should know about.
	Notes []string `json:"notes,omitempty"`
	// Whether Pleiad can create the network of a subnet on the host.
	CreatesNetworks bool `json:"createsNetworks,omitempty"`
	// Whether tunnels extend such networks between this host and others.
	Tunnels bool `json:"tunnels,omitempty"`
	// Whether the host can enforce the allowed sources of a VM.
	RestrictsSources bool `json:"restrictsSources,omitempty"`
	// Outside addresses that the host can forward to a node. Each can be the endpointHost of one cluster.
	ForwardedAddresses []string `json:"forwardedAddresses,omitempty"`
	// PCI devices that the host passes through to VMs. Fixed sizes list their own.
	Devices []HostDevice `json:"devices,omitempty"`
	// The only sizes that VMs can have, the smallest first.
	Sizes []MachineSize `json:"sizes,omitempty"`
	// Whether the capacity is what a provider allows, rather than hardware.
	CapacityIsQuota bool `json:"capacityIsQuota,omitempty"`
	// Number of VMs that such a quota allows, if it has a limit.
	MaxVMs int `json:"maxVms,omitempty"`
	// Whether the host chooses the addresses of VMs.
	AssignsAddresses bool `json:"assignsAddresses,omitempty"`
	// Whether the host chooses only the MAC addresses of VMs.
	AssignsMACs bool `json:"assignsMacs,omitempty"`
	// Whether Pleiad must tell the host which VM has a floating address, because its networks carry no VRRP.
	RoutesFloating bool `json:"routesFloating,omitempty"`
	// Whether a VM can take many minutes to boot, as a physical server does.
	BootsSlowly bool `json:"bootsSlowly,omitempty"`
	// Whether the tenant of a node controls the whole host.
	TenantIsRoot bool `json:"tenantIsRoot,omitempty"`
	// What the host cannot do.
	// Values: consoles, disks, diskMoves, floatingAddresses, imagesOfVms, resize, severalNetworks, standaloneVms, suspend, vmMoves.
	Unsupported []Capability `json:"unsupported,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *HostFacts) UnmarshalJSON(data []byte) error {
	type plain HostFacts
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v HostFacts) MarshalJSON() ([]byte, error) {
	type plain HostFacts
	return v.others.marshal(plain(v))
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
	Name string `json:"name"`
	Type string `json:"type"`
	// Bytes.
	Capacity int64 `json:"capacity"`
	// Bytes.
	Free int64 `json:"free"`
	// SharedID is the same on all hosts that have this storage, and empty for local storage.
	SharedID string `json:"sharedId,omitempty"`
	// Whether the host cannot use the datastore now, or list the disks on it.
	Unavailable bool `json:"unavailable,omitempty"`
}

// Datastore is storage on one host, or storage that hosts share.
type Datastore struct {
	Meta
	Type   string `json:"type"`
	HostID string `json:"hostId,omitempty"`
	// Bytes.
	Capacity int64 `json:"capacity,omitempty"`
	// A shared datastore has SharedID and Mounts instead of HostID.
	SharedID string `json:"sharedId,omitempty"`
	// Hosts that share the datastore.
	Mounts []Mount `json:"mounts,omitempty"`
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
	// Names of networks on the hosts.
	Names []string `json:"names"`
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
	CIDR    string   `json:"privateIpCidr,omitempty"`
	Gateway string   `json:"gateway,omitempty"`
	DNS     []string `json:"dnsServerAddresses,omitempty"`
	// RangeStart and RangeEnd are the first and last address that Pleiad assigns.
	RangeStart string `json:"lowIpStatic,omitempty"`
	RangeEnd   string `json:"highIpStatic,omitempty"`
	// Tenant that the subnet or its project belongs to. Without one, all tenants share the subnet.
	TenantID string `json:"tenantId,omitempty"`
	// The only project that can use the subnet.
	ProjectID string `json:"projectId,omitempty"`
	// Host that is the gateway, if Pleiad has created the subnet's network.
	HostID string `json:"hostId,omitempty"`
	// Whether VMs may use any address, and nodes have no firewall.
	Unfiltered bool `json:"unfiltered,omitempty"`
	// MTU of new VMs. Without one, the host's network decides.
	MTU int `json:"mtu,omitempty"`
	// Addresses of Docker's bridges in new nodes. Without them, Docker starts at 172.17.0.0/16.
	DockerCIDR string `json:"dockerCidr,omitempty"`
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
	// Values: READY, GONE.
	State   ReplicaState `json:"state"`
	Version string       `json:"version,omitempty"`
	// Endpoints are the URLs that users, nodes and other replicas connect to.
	Endpoints []string `json:"endpoints"`
	// Shards are the shards that the replica owns.
	Shards      []int `json:"shards"`
	StartedTime int64 `json:"startedTime,omitempty"`
	// LastSeenTime is when the replica was found to be gone, and 0 while it is READY.
	LastSeenTime int64 `json:"lastSeenTime,omitempty"`
}

// Deployment holds the settings of the whole system. There is one.
type Deployment struct {
	Meta
	State                 State                  `json:"state"`
	ImageDatastores       []string               `json:"imageDatastores"`
	Auth                  AuthInfo               `json:"auth"`
	ClusterConfigurations []ClusterConfiguration `json:"clusterConfigurations"`
	// Outbound access of the nodes of all clusters.
	Egress Egress `json:"egress,omitzero"`
	// USER@HOST of each registry, mirror or proxy that has a password. No answer has the passwords.
	PasswordsFor []string `json:"passwordsFor,omitempty"`
	// Prometheus that the web page links to.
	PrometheusURL string `json:"prometheusUrl,omitempty"`
	// Whether a host runs the system containers of only one tenant at a time.
	SeparateTenants bool          `json:"separateTenants,omitempty"`
	RoleBindings    []RoleBinding `json:"roleBindings,omitempty"`
	// Private addresses and ranges that webhooks may connect to.
	WebhookNetworks []string `json:"webhookNetworks,omitempty"`
	// Names that webhooks pass to the HTTPS proxy unresolved.
	WebhookProxyHosts []string `json:"webhookProxyHosts,omitempty"`
	// Types that an operator has disabled. A new node image does not enable them.
	DisabledClusterTypes []ClusterType `json:"disabledClusterTypes,omitempty"`
	// Virtual CPUs for each CPU of the hosts, if it is set.
	CPUOvercommit float64 `json:"cpuOvercommit,omitempty"`
	// The setting, or else 4.
	EffectiveCPUOvercommit float64 `json:"effectiveCpuOvercommit,omitempty"`
	// Whether the creator of a new cluster becomes its owner.
	CreatorOwns *bool `json:"creatorOwns,omitempty"`
	// Address limit that new tenants get.
	AddressLimit string `json:"addressLimit,omitempty"`
	// Days for which deleted clusters, VMs and disks are kept. Omitted if undo is off.
	UndoDays int `json:"undoDays,omitempty"`
	// Size of the deleted disks that are kept for each tenant. Omitted if there is no limit.
	UndoLimitGB int `json:"undoLimitGb,omitempty"`
}

// AuthInfo tells clients how to authenticate.
type AuthInfo struct {
	Enabled  bool   `json:"enabled"`
	Endpoint string `json:"endpoint,omitempty"`
	Port     int    `json:"port,omitempty"`
	// SecurityGroups apply to the whole deployment.
	SecurityGroups []string           `json:"securityGroups,omitempty"`
	Providers      []IdentityProvider `json:"providers,omitempty"`
	// Whether nobody can administer the installation by signing in.
	SetupRequired bool `json:"setupRequired,omitempty"`
}

// ClusterConfiguration enables a cluster type, and sets its default node image.
type ClusterConfiguration struct {
	Meta
	Type    ClusterType `json:"type"`
	ImageID string      `json:"imageId"`
	// Whether the only node image enabled the type, rather than an operator.
	Automatic bool `json:"automatic,omitempty"`
}
