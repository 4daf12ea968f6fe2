package model

// Specs are the bodies of requests: Photon's fields and typed additions. The API checks the
// shape of a spec by its tags; the operation checks what the fields mean.

// TenantCreateSpec creates a tenant.
type TenantCreateSpec struct {
	Name           string   `json:"name"`
	SecurityGroups []string `json:"securityGroups,omitempty"`
	Quota          *Quota   `json:"quota,omitempty" doc:"Limits of a resource ticket named quota, which is created with the tenant."`
}

// ResourceTicketCreateSpec creates a resource ticket.
type ResourceTicketCreateSpec struct {
	Name   string          `json:"name"`
	Limits []QuotaLineItem `json:"limits" minItems:"1" maxItems:"100"`
}

// LimitsSpec replaces all limits of a resource ticket or a project.
type LimitsSpec struct {
	Limits []QuotaLineItem `json:"limits" minItems:"1" maxItems:"100"`
}

// ProjectCreateSpec creates a project that uses a part of a resource ticket.
type ProjectCreateSpec struct {
	Name           string                    `json:"name"`
	ResourceTicket ResourceTicketReservation `json:"resourceTicket" required:"false"`
	SecurityGroups []string                  `json:"securityGroups,omitempty"`
	Quota          *Quota                    `json:"quota,omitempty" doc:"Limits taken from the tenant's resource ticket named quota. Use either this or resourceTicket."`
}

// ResourceTicketReservation reserves a part of the named ticket: limits, or a single line
// subdivide.percent.
type ResourceTicketReservation struct {
	Name   string          `json:"name"`
	Limits []QuotaLineItem `json:"limits" minItems:"1" maxItems:"100"`
}

// FlavorCreateSpec creates a flavor.
type FlavorCreateSpec struct {
	Name string          `json:"name"`
	Kind string          `json:"kind" enum:"vm,ephemeral-disk,persistent-disk"`
	Cost []QuotaLineItem `json:"cost" minItems:"1" maxItems:"100"`

	Devices Devices `json:"devices,omitempty" maxProperties:"16" doc:"Numbers of PCI devices that each VM gets, by a PCI ID such as 10de:20b5."`
}

// ZoneCreateSpec creates an availability zone.
type ZoneCreateSpec struct {
	Name string `json:"name"`
}

// HostCreateSpec registers a host.
type HostCreateSpec struct {
	Name             string            `json:"name,omitempty" maxLength:"63" doc:"Unique name of the host. A host without a name is shown by its address."`
	Address          string            `json:"address" minLength:"1" maxLength:"255" doc:"Host name or IP address with optional port, unix:PATH, or a URI that the driver understands."`
	Username         string            `json:"username,omitempty" maxLength:"255"`
	Password         string            `json:"password,omitempty" maxLength:"4096" doc:"Password, or a trust token issued by the host. Never returned."`
	AvailabilityZone string            `json:"availabilityZone,omitempty"`
	UsageTags        []string          `json:"usageTags" minItems:"1" enum:"MGMT,CLOUD,IMAGE"`
	Metadata         map[string]string `json:"metadata,omitempty"`
	Driver           string            `json:"driver,omitempty" maxLength:"64" doc:"One of the drivers that /v1/info lists. Default: the server's default driver."`
	Fingerprint      string            `json:"fingerprint,omitempty" doc:"Expected SHA-256 of the host's certificate."`
	TenantID         string            `json:"tenantId,omitempty" maxLength:"64" doc:"Dedicates the host to a tenant, whose new VMs then run only on its dedicated hosts."`
	CPUOvercommit    float64           `json:"cpuOvercommit,omitempty" doc:"Virtual CPUs for each CPU, 1 to 64. Default: the deployment's setting."`

	Labels map[string]string `json:"labels,omitempty" maxProperties:"50" doc:"Labels by which pools select the host."`
}

// HostUpdateSpec changes the credentials, the expected certificate and the settings of a host.
// Omitted fields stay unchanged.
type HostUpdateSpec struct {
	Username    string            `json:"username,omitempty" maxLength:"255" doc:"Unchanged if omitted."`
	Password    string            `json:"password,omitempty" maxLength:"4096" doc:"Password, or a trust token issued by the host. Unchanged if omitted. Never returned."`
	Fingerprint string            `json:"fingerprint,omitempty" doc:"Expected SHA-256 of the host's certificate. Unchanged if omitted."`
	Metadata    map[string]string `json:"metadata,omitempty" doc:"Entries to change. An empty value removes the entry. Settings that identify the host cannot change."`
	TenantID    *string           `json:"tenantId,omitempty" maxLength:"64" doc:"Tenant to dedicate the host to, or empty for none. Unchanged if omitted."`

	CPUOvercommit *float64 `json:"cpuOvercommit,omitempty" doc:"Virtual CPUs for each CPU, 1 to 64. 0 returns to the deployment's setting. Unchanged if omitted."`

	Labels map[string]string `json:"labels,omitzero" required:"false" maxProperties:"50" doc:"All labels of the host. Unchanged if omitted."`
}

// SubnetCreateSpec creates a subnet.
type SubnetCreateSpec struct {
	Name        string     `json:"name"`
	Description string     `json:"description,omitempty" maxLength:"1024"`
	PortGroups  PortGroups `json:"portGroups,omitzero" required:"false" doc:"Required without hostId."`
	CIDR        string     `json:"privateIpCidr,omitempty" example:"100.64.10.0/24"`
	Gateway     string     `json:"gateway,omitempty"`
	DNS         []string   `json:"dnsServerAddresses,omitempty" maxItems:"8"`
	RangeStart  string     `json:"lowIpStatic,omitempty"`
	RangeEnd    string     `json:"highIpStatic,omitempty"`

	TenantID   string `json:"tenantId,omitempty" maxLength:"64" doc:"Tenant that the subnet belongs to. Default: all tenants share it."`
	ProjectID  string `json:"projectId,omitempty" maxLength:"64" doc:"Project that the subnet belongs to."`
	HostID     string `json:"hostId,omitempty" maxLength:"64" doc:"Makes Pleiad create a network for the subnet, with this host as its gateway."`
	Unfiltered bool   `json:"unfiltered,omitempty" doc:"Lets VMs use any address, and gives nodes no firewall."`

	MTU        int    `json:"mtu,omitempty" minimum:"0" maximum:"9216" doc:"MTU of VMs, at least 1280. Default: the host's network decides."`
	DockerCIDR string `json:"dockerCidr,omitempty" maxLength:"64" example:"198.18.0.0/16" doc:"Addresses of Docker's bridges in nodes, /12 to /22. Default: Docker's own."`
}

// ImageCreateSpec creates an image from a VM.
type ImageCreateSpec struct {
	Name            string `json:"name"`
	ReplicationType string `json:"replicationType" enum:"EAGER,ON_DEMAND"`
}

// ClusterConfigurationSpec enables or disables a cluster type.
type ClusterConfigurationSpec struct {
	Type    string `json:"type" example:"KUBERNETES"`
	ImageID string `json:"imageId,omitempty"`
}

// DeploymentUpdateSpec changes settings of the deployment.
type DeploymentUpdateSpec struct {
	PrometheusURL     *string           `json:"prometheusUrl,omitempty" maxLength:"2048" doc:"Prometheus that the web page links to. Empty removes it. Unchanged if omitted."`
	Egress            EgressUpdate      `json:"egress" required:"false"`
	Passwords         map[string]string `json:"passwords,omitempty" maxProperties:"40" doc:"Passwords of registries, mirrors and proxies by USER@HOST. An empty one removes that password. Others stay."`
	SeparateTenants   *bool             `json:"separateTenants,omitempty" doc:"Whether a host runs the system containers of only one tenant at a time. Unchanged if omitted."`
	CPUOvercommit     *float64          `json:"cpuOvercommit,omitempty" doc:"Virtual CPUs for each CPU of the hosts, 1 to 64. 0 returns to the default of 4. Unchanged if omitted."`
	WebhookProxyHosts *[]string         `json:"webhookProxyHosts,omitempty" doc:"Names, such as *.example.com, that webhooks pass to the HTTPS proxy unresolved. They replace all present ones. Unchanged if omitted."`
	WebhookNetworks   *[]string         `json:"webhookNetworks,omitempty" doc:"Private addresses and ranges that webhooks may connect to, at most 100. They replace all present ones. Unchanged if omitted."`

	CreatorOwns  *bool   `json:"creatorOwns,omitempty" doc:"Whether the creator of a new cluster becomes its owner. Unchanged if omitted."`
	AddressLimit *string `json:"addressLimit,omitempty" maxLength:"16" example:"25%" doc:"Address limit of new tenants: a percentage, a number, or none. Empty returns to the default of 50%. Unchanged if omitted."`

	UndoDays    *int `json:"undoDays,omitempty" doc:"Days for which later deletions can be undone, up to 365. 0 turns undo off. Unchanged if omitted."`
	UndoLimitGB *int `json:"undoLimitGb,omitempty" doc:"Size of the deleted disks that are kept for each tenant. 0 removes the limit. Unchanged if omitted."`
}

// ClusterCreateSpec creates a cluster.
type ClusterCreateSpec struct {
	Name        string `json:"name"`
	Type        string `json:"type" example:"KUBERNETES"`
	VMFlavor    string `json:"vmFlavor,omitempty" doc:"Flavor of all nodes without a flavor of their role."`
	DiskFlavor  string `json:"diskFlavor,omitempty"`
	SubnetID    string `json:"vmNetworkId,omitempty" doc:"Subnet of the nodes. Default: the default subnet."`
	WorkerCount *int   `json:"workerCount,omitempty" doc:"Number of workers, 0 to 1000. Default: that of the type's role, which is 1 for Kubernetes."`
	// SlaveCount is the name of WorkerCount in Photon 0.9.
	SlaveCount               *int              `json:"slaveCount,omitempty" deprecated:"true"`
	WorkerBatchExpansionSize int               `json:"workerBatchExpansionSize,omitempty"`
	SlaveBatchExpansionSize  int               `json:"slaveBatchExpansionSize,omitempty" deprecated:"true"`
	ExtendedProperties       map[string]string `json:"extendedProperties,omitempty"`

	Version            string            `json:"version,omitempty" doc:"Version of the cluster's software. Default: the image's version."`
	ImageID            string            `json:"imageId,omitempty" doc:"Node image. Default: the image that the cluster type is enabled with."`
	ControlPlaneCount  *int              `json:"controlPlaneCount,omitempty" doc:"Number of control plane nodes: 1, 3 or 5, or any number up to 5 if etcd runs on other nodes. Default: that of the type's role, which is 1 for Kubernetes."`
	ControlPlaneFlavor string            `json:"masterVmFlavor,omitempty"`
	EtcdCount          int               `json:"etcdCount,omitempty" minimum:"0" maximum:"9" doc:"Number of dedicated etcd nodes: 1, 3 or 5. Default: none, etcd runs on the control plane nodes."`
	EtcdFlavor         string            `json:"etcdVmFlavor,omitempty"`
	EtcdClusterID      string            `json:"etcdClusterId,omitempty" doc:"Cluster of the same project whose etcd nodes this cluster uses."`
	Converged          *bool             `json:"converged,omitempty" doc:"Whether control plane nodes run workloads. Default: true if the type allows it and there are no workers."`
	AntiAffinity       string            `json:"antiAffinity,omitempty" enum:"strict,preferred" doc:"strict: nodes of one role never share a host, and the request fails if there are too few hosts. Default: preferred."`
	EndpointIP         string            `json:"endpointIp,omitempty" example:"100.64.10.9" doc:"Floating address of the API. It must be an unused address of the subnet. Default: an address from the subnet's range."`
	RestoreTime        string            `json:"restoreTime,omitempty" maxLength:"64" doc:"With backupId: replay the change log up to this time, or to its end with \"latest\"." example:"2027-01-31T08:00:00Z"`
	BackupID           string            `json:"backupId,omitempty" doc:"Backup of the same project to start the cluster from. The cluster is like the backup's original in all that the request leaves out. With workerCount, it does not get the original's pools."`
	WorkerFlavor       string            `json:"workerVmFlavor,omitempty"`
	DiskSizeGB         int               `json:"diskSizeGb,omitempty" minimum:"8" maximum:"65536" doc:"Size of each node's root disk, including nodes that are added later. Default: 8."`
	PodCIDR            string            `json:"podCidr,omitempty" example:"10.244.0.0/16"`
	ServiceCIDR        string            `json:"serviceCidr,omitempty" example:"10.96.0.0/12"`
	Egress             Egress            `json:"egress,omitzero" doc:"Outbound access of the nodes, in addition to the deployment's settings."`
	Passwords          map[string]string `json:"passwords,omitempty" maxProperties:"40" doc:"Passwords of registries, mirrors and proxies by USER@HOST."`

	AdditionalSubnetIDs []string `json:"additionalSubnetIds,omitempty" maxItems:"7" doc:"Subnets in which each node gets a further interface, without a default route."`

	AddOns      []string    `json:"addOns,omitzero" required:"false" maxItems:"32" doc:"Add-ons to enable. An empty list enables none. Default: the default add-ons of the image."`
	AddOnValues AddOnValues `json:"addOnValues,omitempty" doc:"Values by add-on and name."`

	Settings    map[string]string `json:"settings,omitempty" maxProperties:"64" doc:"Values of the settings of the type."`
	RoleCounts  map[string]int    `json:"roleCounts,omitempty" maxProperties:"16" doc:"Numbers of nodes by the names of the type's roles."`
	RoleFlavors map[string]string `json:"roleFlavors,omitempty" maxProperties:"16" doc:"Flavors by the names of the type's roles. They take precedence over all other flavors."`
	DataDiskGB  int               `json:"dataDiskGb,omitempty" minimum:"1" maximum:"65536" doc:"Size of the data disks of the roles that have one."`

	Omit []string `json:"omit,omitempty" maxItems:"16" doc:"With backupId: what the cluster does not inherit. Each is the name of an option or of a field of egress, or additionalSubnetIds or etcdCount."`

	Cold bool `json:"cold,omitempty" doc:"Build the cluster even if a warm one fits."`

	// EndpointInRange is set for callers who must not claim addresses outside a shared subnet's range.
	EndpointInRange bool `json:"-"`

	ClusterOptions
}

// ClusterChangeVersionOperation replaces the nodes of a cluster with nodes of another image.
type ClusterChangeVersionOperation struct {
	NewImageID string `json:"newImageId" minLength:"1" doc:"New node image."`
	Harden     bool   `json:"harden,omitempty" doc:"Give a Kubernetes cluster from an earlier version of Pleiad all safeguards of a new one, even those that can stop a workload."`
	Force      bool   `json:"force,omitempty" doc:"Ignore disruption budgets."`

	DrainTimeoutSeconds int `json:"drainTimeoutSeconds,omitempty" minimum:"0" maximum:"86400" doc:"How long to wait for the drain of a node before the task fails. Default: 1800."`
}

// ClusterResizeOperation changes the number of nodes of one role.
type ClusterResizeOperation struct {
	Role     string `json:"role,omitempty" maxLength:"63" doc:"Name of a role of the cluster's type."`
	NewCount *int   `json:"newCount,omitempty" doc:"New number of nodes of that role."`

	NewWorkerCount       *int `json:"newWorkerCount,omitempty" doc:"New number of workers in all their pools, at most 1000."`
	NewControlPlaneCount *int `json:"newControlPlaneCount,omitempty" doc:"New number of control plane nodes: 1, 3 or 5, or any number up to 5 if etcd runs on other nodes."`
	NewEtcdCount         *int `json:"newEtcdCount,omitempty" doc:"New number of dedicated etcd nodes: 1, 3 or 5."`
	// NewSlaveCount is the name of NewWorkerCount in Photon 0.9.
	NewSlaveCount *int `json:"newSlaveCount,omitempty" deprecated:"true"`
	// Nodes lists the nodes to remove first when the cluster shrinks.
	Nodes []string `json:"nodes,omitempty" maxItems:"1000" doc:"Names or ids of the nodes to remove first when the cluster shrinks."`
	Force bool     `json:"force,omitempty" doc:"Ignore disruption budgets."`

	DrainTimeoutSeconds int `json:"drainTimeoutSeconds,omitempty" minimum:"0" maximum:"86400" doc:"How long to wait for the drain of a node before the task fails. Default: 1800."`
}

// ResourceList is one page of a list.
type ResourceList[T any] struct {
	Items            []T    `json:"items"`
	NextPageLink     string `json:"nextPageLink,omitempty"`
	PreviousPageLink string `json:"previousPageLink,omitempty"`
}

// Info describes the running server.
type Info struct {
	BaseVersion   string   `json:"baseVersion"`
	FullVersion   string   `json:"fullVersion"`
	GitCommitHash string   `json:"gitCommitHash"`
	NetworkType   string   `json:"networkType" enum:"PHYSICAL,SOFTWARE_DEFINED,NOT_AVAILABLE"`
	Drivers       []string `json:"drivers,omitempty" doc:"Hypervisor drivers that the server supports."`
	ClusterTypes  []string `json:"clusterTypes,omitempty" doc:"Cluster types that the server has, or that its images carry."`

	ShippedKinds   []ShippedKind            `json:"shippedKinds,omitempty" doc:"Kinds whose images this release can build."`
	DriverSettings map[string][]HostSetting `json:"driverSettings,omitempty" doc:"Keys of a host's metadata that each driver understands."`

	UndoDays *int `json:"undoDays,omitempty" doc:"Days for which a deletion can be undone; 0 if undo is off."`
}

// SystemStatus is the status of the system and its components.
type SystemStatus struct {
	Status     string            `json:"status" enum:"READY,INITIALIZING,PARTIAL_ERROR,ERROR,UNREACHABLE"`
	Components []ComponentStatus `json:"components"`
}

// ComponentStatus is the status of one component.
type ComponentStatus struct {
	Component string            `json:"component" example:"photon-controller"`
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
