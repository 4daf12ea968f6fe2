// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// TenantCreateSpec creates a tenant.
type TenantCreateSpec struct {
	Name           string   `json:"name"`
	SecurityGroups []string `json:"securityGroups,omitempty"`
	// Limits of a resource ticket named quota, which is created with the tenant.
	Quota *Quota `json:"quota,omitempty"`
}

// ResourceTicketCreateSpec creates a resource ticket.
type ResourceTicketCreateSpec struct {
	Name   string          `json:"name"`
	Limits []QuotaLineItem `json:"limits"`
}

// LimitsSpec replaces all limits of a resource ticket or a project.
type LimitsSpec struct {
	Limits []QuotaLineItem `json:"limits"`
}

// ProjectCreateSpec creates a project that uses a part of a resource ticket.
type ProjectCreateSpec struct {
	Name           string                    `json:"name"`
	ResourceTicket ResourceTicketReservation `json:"resourceTicket"`
	SecurityGroups []string                  `json:"securityGroups,omitempty"`
	// Limits taken from the tenant's resource ticket named quota. Use either this or resourceTicket.
	Quota *Quota `json:"quota,omitempty"`
}

// ResourceTicketReservation reserves a part of the named ticket: limits, or a single line
// subdivide.percent.
type ResourceTicketReservation struct {
	Name   string          `json:"name"`
	Limits []QuotaLineItem `json:"limits"`
}

// FlavorCreateSpec creates a flavor.
type FlavorCreateSpec struct {
	Name string `json:"name"`
	// Values: vm, ephemeral-disk, persistent-disk.
	Kind string          `json:"kind"`
	Cost []QuotaLineItem `json:"cost"`
	// Numbers of PCI devices that each VM gets, by a PCI ID such as 10de:20b5.
	Devices Devices `json:"devices,omitempty"`
}

// ZoneCreateSpec creates an availability zone.
type ZoneCreateSpec struct {
	Name string `json:"name"`
}

// HostCreateSpec registers a host.
type HostCreateSpec struct {
	// Unique name of the host. A host without a name is shown by its address.
	Name string `json:"name,omitempty"`
	// Host name or IP address with optional port, unix:PATH, or a URI that the driver understands.
	Address  string `json:"address"`
	Username string `json:"username,omitempty"`
	// Password, or a trust token issued by the host. Never returned.
	Password         string `json:"password,omitempty"`
	AvailabilityZone string `json:"availabilityZone,omitempty"`
	// Values: MGMT, CLOUD, IMAGE.
	UsageTags []string          `json:"usageTags"`
	Metadata  map[string]string `json:"metadata,omitempty"`
	// One of the drivers that /v1/info lists. Default: the server's default driver.
	Driver string `json:"driver,omitempty"`
	// Expected SHA-256 of the host's certificate.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Dedicates the host to a tenant, whose new VMs then run only on its dedicated hosts.
	TenantID string `json:"tenantId,omitempty"`
	// Virtual CPUs for each CPU, 1 to 64. Default: the deployment's setting.
	CPUOvercommit float64 `json:"cpuOvercommit,omitempty"`
	// Labels by which pools select the host.
	Labels map[string]string `json:"labels,omitempty"`
}

// HostUpdateSpec changes the credentials, the expected certificate and the settings of a host.
// Omitted fields stay unchanged.
type HostUpdateSpec struct {
	// Unchanged if omitted.
	Username string `json:"username,omitempty"`
	// Password, or a trust token issued by the host. Unchanged if omitted. Never returned.
	Password string `json:"password,omitempty"`
	// Expected SHA-256 of the host's certificate. Unchanged if omitted.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Entries to change. An empty value removes the entry. Settings that identify the host cannot change.
	Metadata map[string]string `json:"metadata,omitempty"`
	// Tenant to dedicate the host to, or empty for none. Unchanged if omitted.
	TenantID *string `json:"tenantId,omitempty"`
	// Virtual CPUs for each CPU, 1 to 64. 0 returns to the deployment's setting. Unchanged if omitted.
	CPUOvercommit *float64 `json:"cpuOvercommit,omitempty"`
	// All labels of the host. Unchanged if omitted.
	Labels map[string]string `json:"labels,omitzero"`
}

// SubnetCreateSpec creates a subnet.
type SubnetCreateSpec struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	// Required without hostId.
	PortGroups PortGroups `json:"portGroups,omitzero"`
	CIDR       string     `json:"privateIpCidr,omitempty"`
	Gateway    string     `json:"gateway,omitempty"`
	DNS        []string   `json:"dnsServerAddresses,omitempty"`
	RangeStart string     `json:"lowIpStatic,omitempty"`
	RangeEnd   string     `json:"highIpStatic,omitempty"`
	// Tenant that the subnet belongs to. Default: all tenants share it.
	TenantID string `json:"tenantId,omitempty"`
	// Project that the subnet belongs to.
	ProjectID string `json:"projectId,omitempty"`
	// Makes Pleiad create a network for the subnet, with this host as its gateway.
	HostID string `json:"hostId,omitempty"`
	// Lets VMs use any address, and gives nodes no firewall.
	Unfiltered bool `json:"unfiltered,omitempty"`
	// MTU of VMs, at least 1280. Default: the host's network decides.
	MTU int `json:"mtu,omitempty"`
	// Addresses of Docker's bridges in nodes, /12 to /22. Default: Docker's own.
	DockerCIDR string `json:"dockerCidr,omitempty"`
}

// ImageCreateSpec creates an image from a VM.
type ImageCreateSpec struct {
	Name string `json:"name"`
	// Values: EAGER, ON_DEMAND.
	ReplicationType string `json:"replicationType"`
}

// ClusterConfigurationSpec enables or disables a cluster type.
type ClusterConfigurationSpec struct {
	Type    string `json:"type"`
	ImageID string `json:"imageId,omitempty"`
}

// DeploymentUpdateSpec changes settings of the deployment.
type DeploymentUpdateSpec struct {
	// Prometheus that the web page links to. Empty removes it. Unchanged if omitted.
	PrometheusURL *string      `json:"prometheusUrl,omitempty"`
	Egress        EgressUpdate `json:"egress"`
	// Passwords of registries, mirrors and proxies by USER@HOST. An empty one removes that password. Others stay.
	Passwords map[string]string `json:"passwords,omitempty"`
	// Whether a host runs the system containers of only one tenant at a time. Unchanged if omitted.
	SeparateTenants *bool `json:"separateTenants,omitempty"`
	// Virtual CPUs for each CPU of the hosts, 1 to 64. 0 returns to the default of 4. Unchanged if omitted.
	CPUOvercommit *float64 `json:"cpuOvercommit,omitempty"`
	// Names, such as *.example.com, that webhooks pass to the HTTPS proxy unresolved. They replace all present ones. Unchanged if omitted.
	WebhookProxyHosts *[]string `json:"webhookProxyHosts,omitempty"`
	// Private addresses and ranges that webhooks may connect to, at most 100. They replace all present ones. Unchanged if omitted.
	WebhookNetworks *[]string `json:"webhookNetworks,omitempty"`
	// Whether the creator of a new cluster becomes its owner. Unchanged if omitted.
	CreatorOwns *bool `json:"creatorOwns,omitempty"`
	// Address limit of new tenants: a percentage, a number, or none. Empty returns to the default of 50%. Unchanged if omitted.
	AddressLimit *string `json:"addressLimit,omitempty"`
	// Days for which later deletions can be undone, up to 365. 0 turns undo off. Unchanged if omitted.
	UndoDays *int `json:"undoDays,omitempty"`
	// Size of the deleted disks that are kept for each tenant. 0 removes the limit. Unchanged if omitted.
	UndoLimitGB *int `json:"undoLimitGb,omitempty"`
}

// ClusterCreateSpec creates a cluster.
type ClusterCreateSpec struct {
	Name string `json:"name"`
	Type string `json:"type"`
	// Flavor of all nodes without a flavor of their role.
	VMFlavor   string `json:"vmFlavor,omitempty"`
	DiskFlavor string `json:"diskFlavor,omitempty"`
	// Subnet of the nodes. Default: the default subnet.
	SubnetID string `json:"vmNetworkId,omitempty"`
	// Number of workers, 0 to 1000. Default: that of the type's role, which is 1 for Kubernetes.
	WorkerCount *int `json:"workerCount,omitempty"`
	// SlaveCount is the name of WorkerCount in Photon 0.9.
	SlaveCount               *int              `json:"slaveCount,omitempty"`
	WorkerBatchExpansionSize int               `json:"workerBatchExpansionSize,omitempty"`
	SlaveBatchExpansionSize  int               `json:"slaveBatchExpansionSize,omitempty"`
	ExtendedProperties       map[string]string `json:"extendedProperties,omitempty"`
	// Version of the cluster's software. Default: the image's version.
	Version string `json:"version,omitempty"`
	// Node image. Default: the image that the cluster type is enabled with.
	ImageID string `json:"imageId,omitempty"`
	// Number of control plane nodes: 1, 3 or 5, or any number up to 5 if etcd runs on other nodes. Default: that of the type's role, which is 1 for Kubernetes.
	ControlPlaneCount  *int   `json:"controlPlaneCount,omitempty"`
	ControlPlaneFlavor string `json:"masterVmFlavor,omitempty"`
	// Number of dedicated etcd nodes: 1, 3 or 5. Default: none, etcd runs on the control plane nodes.
	EtcdCount  int    `json:"etcdCount,omitempty"`
	EtcdFlavor string `json:"etcdVmFlavor,omitempty"`
	// Cluster of the same project whose etcd nodes this cluster uses.
	EtcdClusterID string `json:"etcdClusterId,omitempty"`
	// Whether control plane nodes run workloads. Default: true if the type allows it and there are no workers.
	Converged *bool `json:"converged,omitempty"`
	// strict: nodes of one role never share a host, and the request fails if there are too few hosts. Default: preferred.
	// Values: strict, preferred.
	AntiAffinity string `json:"antiAffinity,omitempty"`
	// Floating address of the API. It must be an unused address of the subnet. Default: an address from the subnet's range.
	EndpointIP string `json:"endpointIp,omitempty"`
	// With backupId: replay the change log up to this time, or to its end with "latest".
	RestoreTime string `json:"restoreTime,omitempty"`
	// Backup of the same project to start the cluster from. The cluster is like the backup's original in all that the request leaves out. With workerCount, it does not get the original's pools.
	BackupID     string `json:"backupId,omitempty"`
	WorkerFlavor string `json:"workerVmFlavor,omitempty"`
	// Size of each node's root disk, including nodes that are added later. Default: 8.
	DiskSizeGB  int    `json:"diskSizeGb,omitempty"`
	PodCIDR     string `json:"podCidr,omitempty"`
	ServiceCIDR string `json:"serviceCidr,omitempty"`
	// Outbound access of the nodes, in addition to the deployment's settings.
	Egress Egress `json:"egress,omitzero"`
	// Passwords of registries, mirrors and proxies by USER@HOST.
	Passwords map[string]string `json:"passwords,omitempty"`
	// Subnets in which each node gets a further interface, without a default route.
	AdditionalSubnetIDs []string `json:"additionalSubnetIds,omitempty"`
	// Add-ons to enable. An empty list enables none. Default: the default add-ons of the image.
	AddOns []string `json:"addOns,omitzero"`
	// Values by add-on and name.
	AddOnValues AddOnValues `json:"addOnValues,omitempty"`
	// Values of the settings of the type.
	Settings map[string]string `json:"settings,omitempty"`
	// Numbers of nodes by the names of the type's roles.
	RoleCounts map[string]int `json:"roleCounts,omitempty"`
	// Flavors by the names of the type's roles. They take precedence over all other flavors.
	RoleFlavors map[string]string `json:"roleFlavors,omitempty"`
	// Size of the data disks of the roles that have one.
	DataDiskGB int `json:"dataDiskGb,omitempty"`
	// With backupId: what the cluster does not inherit. Each is the name of an option or of a field of egress, or additionalSubnetIds or etcdCount.
	Omit []string `json:"omit,omitempty"`
	// Build the cluster even if a warm one fits.
	Cold bool `json:"cold,omitempty"`
	// Size in GB up to which the data disks grow by themselves, whenever one is 80% full.
	DataDiskLimitGB int `json:"dataDiskLimitGb,omitempty"`
	// Weekly period in which the cluster upgrades itself to the image of its type, such as Sat,Sun 02:00-06:00 Europe/Berlin.
	UpgradeWindow string `json:"upgradeWindow,omitempty"`
	// List of the only ones that may connect, such as 10.1.0.0/16,cluster:web,vm:jump, or none.
	AllowedSources string `json:"allowedSources,omitempty"`
	// Host to which clients connect in place of a floating address: your own DNS name or load balancer. Only a new cluster can switch to one.
	EndpointHost string `json:"endpointHost,omitempty"`
	// Refuse to delete the cluster.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
}

// ClusterChangeVersionOperation replaces the nodes of a cluster with nodes of another image.
type ClusterChangeVersionOperation struct {
	// New node image.
	NewImageID string `json:"newImageId"`
	// Give a Kubernetes cluster from an earlier version of Pleiad all safeguards of a new one, even those that can stop a workload.
	Harden bool `json:"harden,omitempty"`
	// Ignore disruption budgets.
	Force bool `json:"force,omitempty"`
	// How long to wait for the drain of a node before the task fails. Default: 1800.
	DrainTimeoutSeconds int `json:"drainTimeoutSeconds,omitempty"`
}

// ClusterResizeOperation changes the number of nodes of one role.
type ClusterResizeOperation struct {
	// Name of a role of the cluster's type.
	Role string `json:"role,omitempty"`
	// New number of nodes of that role.
	NewCount *int `json:"newCount,omitempty"`
	// New number of workers in all their pools, at most 1000.
	NewWorkerCount *int `json:"newWorkerCount,omitempty"`
	// New number of control plane nodes: 1, 3 or 5, or any number up to 5 if etcd runs on other nodes.
	NewControlPlaneCount *int `json:"newControlPlaneCount,omitempty"`
	// New number of dedicated etcd nodes: 1, 3 or 5.
	NewEtcdCount *int `json:"newEtcdCount,omitempty"`
	// NewSlaveCount is the name of NewWorkerCount in Photon 0.9.
	NewSlaveCount *int `json:"newSlaveCount,omitempty"`
	// Names or ids of the nodes to remove first when the cluster shrinks.
	Nodes []string `json:"nodes,omitempty"`
	// Ignore disruption budgets.
	Force bool `json:"force,omitempty"`
	// How long to wait for the drain of a node before the task fails. Default: 1800.
	DrainTimeoutSeconds int `json:"drainTimeoutSeconds,omitempty"`
}

// ResourceList is one page of a list.
type ResourceList[T any] struct {
	Items            []T    `json:"items"`
	NextPageLink     string `json:"nextPageLink,omitempty"`
	PreviousPageLink string `json:"previousPageLink,omitempty"`
}

// Info describes the running server.
type Info struct {
	BaseVersion   string `json:"baseVersion"`
	FullVersion   string `json:"fullVersion"`
	GitCommitHash string `json:"gitCommitHash"`
	// Values: PHYSICAL, SOFTWARE_DEFINED, NOT_AVAILABLE.
	NetworkType string `json:"networkType"`
	// Hypervisor drivers that the server supports.
	Drivers []string `json:"drivers,omitempty"`
	// Cluster types that the server has, or that its images carry.
	ClusterTypes []string `json:"clusterTypes,omitempty"`
	// Kinds whose images this release can build.
	ShippedKinds []ShippedKind `json:"shippedKinds,omitempty"`
	// Keys of a host's metadata that each driver understands.
	DriverSettings map[string][]HostSetting `json:"driverSettings,omitempty"`
	// Days for which a deletion can be undone; 0 if undo is off.
	UndoDays *int `json:"undoDays,omitempty"`
}

// SystemStatus is the status of the system and its components.
type SystemStatus struct {
	// Values: READY, INITIALIZING, PARTIAL_ERROR, ERROR, UNREACHABLE.
	Status     string            `json:"status"`
	Components []ComponentStatus `json:"components"`
}

// ComponentStatus is the status of one component.
type ComponentStatus struct {
	Component string            `json:"component"`
	Status    string            `json:"status"`
	Message   string            `json:"message,omitempty"`
	Stats     map[string]string `json:"stats,omitempty"`
	BuildInfo string            `json:"buildInfo,omitempty"`
}

// DeploymentSize counts the deployment's objects.
type DeploymentSize struct {
	NumberHosts      int `json:"numberHosts"`
	NumberVMs        int `json:"numberVMs"`
	NumberTenants    int `json:"numberTenants"`
	NumberProjects   int `json:"numberProjects"`
	NumberDatastores int `json:"numberDatastores"`
	NumberClusters   int `json:"numberClusters"`
}
