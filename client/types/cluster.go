// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterType names a type of cluster.
type ClusterType string

// Cluster types.
const (
	Kubernetes ClusterType = "KUBERNETES"
	Swarm      ClusterType = "SWARM"
)

// ClusterState is the state of a cluster.
type ClusterState string

// States of a cluster, as in Photon's v1.1 API.
const (
	ClusterCreating         ClusterState = "CREATING"
	ClusterResizing         ClusterState = "RESIZING"
	ClusterReady            ClusterState = "READY"
	ClusterPendingDelete    ClusterState = "PENDING_DELETE"
	ClusterRecoverableError ClusterState = "RECOVERABLE_ERROR"
	ClusterFatalError       ClusterState = "FATAL_ERROR"
)

// RootDiskGB is the size of a VM's root disk unless the request says otherwise. It is also the
// size of node images, and so the minimum for nodes.
const RootDiskGB = 8

// Cluster is a cluster of VMs. State, Endpoint, Conditions and ExtendedProperties are
// observed; the other fields are what the user asked for.
type Cluster struct {
	Meta
	Type      ClusterType  `json:"type"`
	State     ClusterState `json:"state"`
	ProjectID string       `json:"projectId"`
	ImageID   string       `json:"imageId"`
	// Version of its image, or an earlier one until an upgrade has converted the data.
	Version string `json:"version"`
	// Whether the cluster is waiting in a warm pool.
	Warm bool `json:"warm,omitempty"`
	// Name that the cluster had in a warm pool. The names of its nodes start with it.
	WarmName     string    `json:"warmName,omitempty"`
	ControlPlane NodeGroup `json:"controlPlane"`
	// Service is the group of dedicated nodes for a service that the cluster's software needs.
	// Which service that is depends on the cluster type: for Kubernetes, it is etcd. If the
	// group is empty and ProviderID is not set, the control plane nodes run the service.
	Service NodeGroup `json:"etcd,omitzero"`
	// Cluster whose etcd nodes this cluster uses.
	ProviderID string `json:"etcdClusterId,omitempty"`
	// Converged lets the control plane nodes run workloads.
	Converged bool `json:"converged,omitempty"`
	// Whether new control plane nodes enforce Pod Security, keep an audit log and encrypt secrets.
	Hardened bool `json:"hardened,omitempty"`
	// How much of the CIS benchmark new Kubernetes nodes follow.
	// Values: harmless, full.
	Benchmark Benchmark `json:"benchmark,omitempty"`
	// AntiAffinity is "strict" if nodes of one role must not share a host. Otherwise they
	// are spread over as many hosts as are available.
	// Values: strict, preferred.
	AntiAffinity string `json:"antiAffinity,omitempty"`
	// Pools are the workers and the nodes of extra roles. WorkerCount is their total, a field of Photon's API.
	Pools       []Pool `json:"pools"`
	WorkerCount int    `json:"workerCount"`
	// Size of each node's root disk. It is 8 if omitted.
	DiskSizeGB int `json:"diskSizeGb,omitempty"`
	// Size of the data disks of the roles that have one. Default: the size that the type gives each role.
	DataDiskGB int `json:"dataDiskGb,omitempty"`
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
	// Values of the settings of the cluster's type.
	Settings           map[string]string `json:"settings,omitempty"`
	Logins             []ClusterLogin    `json:"logins,omitempty"`
	SubnetID           string            `json:"subnetId,omitempty"`
	PodCIDR            string            `json:"podCidr,omitempty"`
	ServiceCIDR        string            `json:"serviceCidr,omitempty"`
	ExtendedProperties map[string]string `json:"extendedProperties"`
	// AdditionalSubnetIDs are the subnets of the nodes' further interfaces.
	AdditionalSubnetIDs []string `json:"additionalSubnetIds,omitempty"`
	// Outbound access of the nodes, in addition to the deployment's settings.
	Egress Egress `json:"egress,omitzero"`
	// USER@HOST of each registry, mirror or proxy that has a password. No answer has the passwords.
	PasswordsFor []string `json:"passwordsFor,omitempty"`
	// AddOns are sorted so that each follows those that it requires.
	AddOns []ClusterAddOn `json:"addOns,omitempty"`
	// Endpoint is the URL of the cluster's API, e.g. https://100.64.10.20:6443.
	Endpoint    string      `json:"endpoint,omitempty"`
	ErrorReason string      `json:"errorReason,omitempty"`
	Conditions  []Condition `json:"conditions,omitempty"`
	// Nodes to which the cluster's endpointHost may lead.
	EndpointTargets []EndpointTarget `json:"endpointTargets,omitempty"`
	// Names of the first 100 nodes that are not Ready.
	NotReadyNodes []string `json:"notReadyNodes,omitempty"`
	// Reserved is the part of the project's quota that the cluster uses. It is returned
	// when the cluster is deleted.
	Reserved []QuotaLineItem `json:"reserved,omitempty"`
	// Retention of the change log before the last change of the schedule. Unless the schedule sets one, it is at least that long.
	FormerRetentionMinutes int `json:"formerRetentionMinutes,omitempty"`
	// BackupSchedule applies if the cluster's type and image support backups.
	BackupSchedule BackupSchedule `json:"backupSchedule,omitzero"`
	// Task that fills the volumes after the cluster's last restore, if that needed one.
	VolumesTaskID string `json:"volumesTaskId,omitempty"`
	// Latest rotation of each key that has had one.
	Keys         KeyStates    `json:"keys,omitempty"`
	RestoreTests RestoreTests `json:"restoreTests,omitzero"`
	// Whether anything is wrong, as the cluster's check sees it.
	Health *Health `json:"health,omitempty"`
	// What the cluster is doing, and what waits for its turn. The state does not tell all of them apart.
	Operations []ClusterOperation `json:"operations,omitempty"`
	// Whether a change of version was canceled, so that nodes of the previous image stay.
	UpgradeCanceled bool `json:"upgradeCanceled,omitempty"`
	// Newest image that supersedes the cluster's. Omitted unless that one is outdated.
	NewerImage *NewerImage `json:"newerImage,omitempty"`
	// TaskID is the running task, if any.
	TaskID string `json:"taskId,omitempty"`
	// When a refresh of the cluster was last requested, in milliseconds since the Unix epoch.
	MaintenanceTime int64         `json:"maintenanceTime,omitempty"`
	RoleBindings    []RoleBinding `json:"roleBindings,omitempty"`
	// Principal that created the cluster, and owns it while it contributes to the project. Omitted if the creator got no role, or that role was revoked.
	Creator string `json:"creator,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *Cluster) UnmarshalJSON(data []byte) error {
	type plain Cluster
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v Cluster) MarshalJSON() ([]byte, error) {
	type plain Cluster
	return v.others.marshal(plain(v))
}

// ServiceGroup is the name of the group of service nodes. No pool may have this name.
const ServiceGroup = "etcd"

// NodeDiskGB returns the size of each node's root disk.
func (c *Cluster) NodeDiskGB() int { return max(c.DiskSizeGB, RootDiskGB) }

// NodeGroup is a group of nodes of the same flavor.
type NodeGroup struct {
	Count      int    `json:"count"`
	Flavor     string `json:"flavor"`
	DiskFlavor string `json:"diskFlavor,omitempty"`
	// Numbers are the numbers of the nodes, ascending. They are omitted if they are 0 to
	// Count-1. Nodes keep their number, and so their name, when others are removed.
	Numbers []int `json:"numbers,omitempty"`
}
