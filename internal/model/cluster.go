package model

import (
	"cmp"
	"reflect"
	"slices"
	"time"
)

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

// StrictAntiAffinity prevents nodes with the same role from sharing a host.
const StrictAntiAffinity = "strict"

// MaxWorkers is the maximum number of workers in a cluster.
const MaxWorkers = 1000

// RootDiskGB is the size of a VM's root disk unless the request says otherwise. It is also the
// size of node images, and so the minimum for nodes.
const RootDiskGB = 8

// DefaultDrainTimeout leaves a database under a disruption budget the time to move.
const DefaultDrainTimeout = 30 * time.Minute

// MaxNotReadyNodes limits Cluster.NotReadyNodes, which is stored again whenever a node gets ready.
const MaxNotReadyNodes = 100

// Cluster is a cluster of VMs. State, Endpoint, Conditions and ExtendedProperties are
// observed; the other fields are what the user asked for.
type Cluster struct {
	Meta
	Type      ClusterType  `json:"type"`
	State     ClusterState `json:"state"`
	ProjectID string       `json:"projectId"`
	ImageID   string       `json:"imageId"`
	Version   string       `json:"version" example:"v1.37.1" doc:"Version of its image, or an earlier one until an upgrade has converted the data."`

	Warm     bool   `json:"warm,omitempty" doc:"Whether the cluster is waiting in a warm pool."`
	WarmName string `json:"warmName,omitempty" doc:"Name that the cluster had in a warm pool. The names of its nodes start with it."`

	ControlPlane NodeGroup `json:"controlPlane"`
	// Service is the group of dedicated nodes for a service that the cluster's software needs.
	// Which service that is depends on the cluster type: for Kubernetes, it is etcd. If the
	// group is empty and ProviderID is not set, the control plane nodes run the service.
	Service NodeGroup `json:"etcd,omitzero"`
	// ProviderID is the cluster whose service nodes this one uses.
	ProviderID string `json:"etcdClusterId,omitempty" doc:"Cluster whose etcd nodes this cluster uses."`
	// FormerUsers are the ids of deleted clusters that used this cluster's service nodes and
	// may have left data there.
	FormerUsers []string `json:"etcdDropped,omitempty" client:"-"`
	// Converged lets the control plane nodes run workloads.
	Converged bool `json:"converged,omitempty"`
	// Hardened is inherited by new nodes. Clusters from earlier versions of Pleiad must opt in,
	// because their pods may violate Pod Security.
	Hardened bool `json:"hardened,omitempty" doc:"Whether new control plane nodes enforce Pod Security, keep an audit log and encrypt secrets."`

	Benchmark Benchmark `json:"benchmark,omitempty" enum:"harmless,full" doc:"How much of the CIS benchmark new Kubernetes nodes follow."`

	// AntiAffinity is "strict" if nodes of one role must not share a host. Otherwise they
	// are spread over as many hosts as are available.
	AntiAffinity string `json:"antiAffinity,omitempty" enum:"strict,preferred"`
	// Pools are the workers and the nodes of extra roles. WorkerCount is their total, a field of Photon's API.
	Pools       []Pool `json:"pools"`
	WorkerCount int    `json:"workerCount"`
	DiskSizeGB  int    `json:"diskSizeGb,omitempty" doc:"Size of each node's root disk. It is 8 if omitted."`
	DataDiskGB  int    `json:"dataDiskGb,omitempty" doc:"Size of the data disks of the roles that have one. Default: the size that the type gives each role."`

	ClusterOptions

	Settings map[string]string `json:"settings,omitempty" doc:"Values of the settings of the cluster's type."`
	Logins   []ClusterLogin    `json:"logins,omitempty"`

	SubnetID           string            `json:"subnetId,omitempty"`
	PodCIDR            string            `json:"podCidr,omitempty"`
	ServiceCIDR        string            `json:"serviceCidr,omitempty"`
	ExtendedProperties map[string]string `json:"extendedProperties"`
	// AdditionalSubnetIDs are the subnets of the nodes' further interfaces.
	AdditionalSubnetIDs []string `json:"additionalSubnetIds,omitempty"`
	// Egress holds the cluster's own settings, in addition to the deployment's.
	Egress       Egress   `json:"egress,omitzero" doc:"Outbound access of the nodes, in addition to the deployment's settings."`
	PasswordsFor []string `json:"passwordsFor,omitempty" doc:"USER@HOST of each registry, mirror or proxy that has a password. No answer has the passwords."`
	// AddOns are sorted so that each follows those that it requires.
	AddOns []ClusterAddOn `json:"addOns,omitempty"`
	// RetiredAddresses belonged to add-ons. They stay leased until no node's filter passes them.
	RetiredAddresses []string `json:"retiredAddresses,omitempty" client:"-"`
	// Endpoint is the URL of the cluster's API, e.g. https://100.64.10.20:6443.
	Endpoint    string      `json:"endpoint,omitempty"`
	ErrorReason string      `json:"errorReason,omitempty"`
	Conditions  []Condition `json:"conditions,omitempty"`
	// EndpointTargets are observed too.
	EndpointTargets []EndpointTarget `json:"endpointTargets,omitempty" doc:"Nodes to which the cluster's endpointHost may lead."`
	// NotReadyNodes is observed too. A node that is not Ready can have a VM that is running.
	NotReadyNodes []string `json:"notReadyNodes,omitempty" doc:"Names of the first 100 nodes that are not Ready."`
	// Reserved is the part of the project's quota that the cluster uses. It is returned
	// when the cluster is deleted.
	Reserved       []QuotaLineItem `json:"reserved,omitempty"`
	DataGeneration int64           `json:"dataGeneration,omitempty" client:"-" doc:"Start of the last restore or recovery that has changed the data on the data disks."`
	// FormerRetentionMinutes keeps a new schedule from shortening the change log; see LogRetention.
	FormerRetentionMinutes int `json:"formerRetentionMinutes,omitempty" doc:"Retention of the change log before the last change of the schedule. Unless the schedule sets one, it is at least that long."`
	// BackupSchedule applies if the cluster's type and image support backups.
	BackupSchedule BackupSchedule   `json:"backupSchedule,omitzero"`
	Backup         *RunningBackup   `json:"runningBackup,omitempty" client:"-"`
	Restore        *RunningRestore  `json:"runningRestore,omitempty" client:"-"`
	VolumesTaskID  string           `json:"volumesTaskId,omitempty" doc:"Task that fills the volumes after the cluster's last restore, if that needed one."`
	Recovery       *RunningRecovery `json:"runningRecovery,omitempty" client:"-"`
	Update         *RunningUpdate   `json:"runningUpdate,omitempty" client:"-"`
	Action         *RunningAction   `json:"runningAction,omitempty" client:"-"`
	Restart        *RunningRestart  `json:"runningRestart,omitempty" client:"-"`

	Conversion *RunningConversion `json:"runningConversion,omitempty" client:"-"`

	Keys     KeyStates        `json:"keys,omitempty" doc:"Latest rotation of each key that has had one."`
	Rotation *RunningRotation `json:"runningRotation,omitempty" client:"-"`

	RestoreTests RestoreTests        `json:"restoreTests,omitzero"`
	RestoreTest  *RunningRestoreTest `json:"runningRestoreTest,omitempty" client:"-"`

	// Health is computed for each answer.
	Health *Health `json:"health,omitempty" doc:"Whether anything is wrong, as the cluster's check sees it."`
	// Operations are computed for each answer.
	Operations []ClusterOperation `json:"operations,omitempty" doc:"What the cluster is doing, and what waits for its turn. The state does not tell all of them apart."`
	// NodesToEvacuate is observed.
	NodesToEvacuate []string `json:"nodesToEvacuate,omitempty" client:"-" doc:"Names of the first 100 nodes that must leave their hosts, and have no successor yet."`
	// SilentNodes is observed. It lets a server continue where the last one has stopped.
	SilentNodes []string `json:"silentNodes,omitempty" client:"-" doc:"Ids of the first 100 nodes that have not reported for a minute."`
	// Workloads is set from the start of a disruptive task until the cluster is ready again.
	Workloads *WorkloadCheck `json:"workloadCheck,omitempty" client:"-"`
	// Disruptions are written in the transaction that decides them.
	Disruptions Disruptions `json:"disruptions,omitempty" client:"-" doc:"Why nodes are down or leaving."`
	// PreviousSize is set from the start of a resize until the cluster is ready again.
	PreviousSize *ClusterSize `json:"previousSize,omitempty" client:"-" doc:"Size to which canceling the resize returns the cluster."`
	// ForceDrain removes nodes without regard to disruption budgets.
	ForceDrain bool `json:"forceDrain,omitempty" client:"-"`
	// DrainTimeoutSeconds applies to the running task, like ForceDrain. Use DrainTimeout to read it.
	DrainTimeoutSeconds int `json:"drainTimeoutSeconds,omitempty" client:"-" doc:"How long the task waits for the drain of a node before it fails. It is 1800 if omitted."`
	// UpgradeCanceled keeps nodes of another image from being replaced for that reason.
	UpgradeCanceled bool                 `json:"upgradeCanceled,omitempty" doc:"Whether a change of version was canceled, so that nodes of the previous image stay."`
	UpgradeCheck    *RunningUpgradeCheck `json:"runningUpgradeCheck,omitempty" client:"-"`
	// NewerImage is computed for each answer.
	NewerImage *NewerImage `json:"newerImage,omitempty" doc:"Newest image that supersedes the cluster's. Omitted unless that one is outdated."`
	// DeleteVolumes is set when the cluster is being deleted together with its volumes.
	DeleteVolumes bool `json:"deleteVolumes,omitempty" client:"-"`
	Undo          Undo `json:"undo,omitzero" client:"-"`
	// Founders are the ids of the data disks with which a restored cluster starts. Until their nodes serve, the rest of their groups wait.
	Founders []string `json:"founders,omitempty" client:"-"`
	// TaskID is the running task, if any.
	TaskID string `json:"taskId,omitempty"`
	// MaintenanceTime is when a user last requested a refresh of the cluster.
	MaintenanceTime int64         `json:"maintenanceTime,omitempty" doc:"When a refresh of the cluster was last requested, in milliseconds since the Unix epoch."`
	RoleBindings    []RoleBinding `json:"roleBindings,omitempty"`

	Creator string `json:"creator,omitempty" doc:"Principal that created the cluster, and owns it while it contributes to the project. Omitted if the creator got no role, or that role was revoked."`
}

// ClusterSize is the node groups of a cluster at some time.
type ClusterSize struct {
	ControlPlane NodeGroup `json:"controlPlane"`
	Service      NodeGroup `json:"etcd,omitzero"`
	Pools        []Pool    `json:"pools"`
}

// Group is like Cluster.Group, but returns an empty group for an unknown pool.
func (s *ClusterSize) Group(pool string) NodeGroup {
	c := Cluster{ControlPlane: s.ControlPlane, Service: s.Service, Pools: s.Pools}
	return *cmp.Or(c.Group(pool), &NodeGroup{})
}

// ServiceGroup is the name of the group of service nodes. No pool may have this name.
const ServiceGroup = "etcd"

// Group returns a pointer to a group of the cluster: the control plane for "", the
// service nodes for ServiceGroup, otherwise the pool of that name, or nil if there is none.
func (c *Cluster) Group(pool string) *NodeGroup {
	switch pool {
	case "":
		return &c.ControlPlane
	case ServiceGroup:
		return &c.Service
	}
	if p := c.Pool(pool); p != nil {
		return &p.NodeGroup
	}
	return nil
}

// NodeDiskGB returns the size of each node's root disk.
func (c *Cluster) NodeDiskGB() int { return max(c.DiskSizeGB, RootDiskGB) }

// DrainTimeout returns how long the cluster's task waits for the drain of a node.
func (c *Cluster) DrainTimeout() time.Duration {
	return cmp.Or(time.Duration(c.DrainTimeoutSeconds)*time.Second, DefaultDrainTimeout)
}

// Clone returns a copy whose node groups can be changed independently.
func (c *Cluster) Clone() *Cluster {
	out := *c
	out.Pools = slices.Clone(c.Pools)
	return &out
}

// SameNodes reports whether both specs ask for the same nodes in the same project.
func (c *Cluster) SameNodes(o *Cluster) bool {
	return c.ProjectID == o.ProjectID &&
		reflect.DeepEqual(c.ControlPlane, o.ControlPlane) && reflect.DeepEqual(c.Service, o.Service) && reflect.DeepEqual(c.Pools, o.Pools)
}

// SetNodes copies the node groups of o.
func (c *Cluster) SetNodes(o *Cluster) {
	c.ControlPlane, c.Service, c.Pools, c.WorkerCount = o.ControlPlane, o.Service, o.Pools, o.WorkerCount
}

// NodeGroup is a group of nodes of the same flavor.
type NodeGroup struct {
	Count      int    `json:"count"`
	Flavor     string `json:"flavor"`
	DiskFlavor string `json:"diskFlavor,omitempty"`
	// Numbers are the numbers of the nodes, ascending. They are omitted if they are 0 to
	// Count-1. Nodes keep their number, and so their name, when others are removed.
	Numbers []int `json:"numbers,omitempty"`
}

// NodeNumbers returns the numbers of the group's nodes, ascending.
func (g NodeGroup) NodeNumbers() []int {
	if len(g.Numbers) > 0 {
		return g.Numbers
	}
	numbers := make([]int, g.Count)
	for i := range numbers {
		numbers[i] = i
	}
	return numbers
}

// Has reports whether the group has a node with this number.
func (g NodeGroup) Has(number int) bool {
	_, has := slices.BinarySearch(g.NodeNumbers(), number)
	return has
}

// With returns the group with the given node added.
func (g NodeGroup) With(number int) NodeGroup {
	numbers := slices.Clone(g.NodeNumbers())
	if at, taken := slices.BinarySearch(numbers, number); !taken {
		numbers = slices.Insert(numbers, at, number)
	}
	return g.numbered(numbers)
}

// Without returns the group with the given node removed.
func (g NodeGroup) Without(number int) NodeGroup {
	numbers := slices.Clone(g.NodeNumbers())
	if at, ok := slices.BinarySearch(numbers, number); ok {
		numbers = slices.Delete(numbers, at, at+1)
	}
	return g.numbered(numbers)
}

func (g NodeGroup) numbered(numbers []int) NodeGroup {
	g.Count, g.Numbers = len(numbers), numbers
	if len(numbers) == 0 || numbers[len(numbers)-1] == len(numbers)-1 {
		g.Numbers = nil
	}
	return g
}
