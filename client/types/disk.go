// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// DiskState is the state of a persistent disk.
type DiskState string

// States of a persistent disk, as in Photon's API.
const (
	DiskCreating DiskState = "CREATING"
	DiskDetached DiskState = "DETACHED"
	DiskAttached DiskState = "ATTACHED"
	DiskError    DiskState = "ERROR"
)

// Disk is a persistent disk. Its content outlives the VMs that it is attached to.
type Disk struct {
	Meta
	State      DiskState       `json:"state"`
	Flavor     string          `json:"flavor"`
	Cost       []QuotaLineItem `json:"cost"`
	CapacityGB int             `json:"capacityGb"`
	Datastore  string          `json:"datastore,omitempty"`
	// VMs has the id of the VM that the disk is attached to, or being attached to.
	VMs       []string `json:"vms"`
	ProjectID string   `json:"projectId"`
	// Name of the host, or its address if it has no name.
	Host   string `json:"host,omitempty"`
	HostID string `json:"hostId,omitempty"`
	// Cluster that manages the disk as one of its volumes.
	ClusterID   string `json:"clusterId,omitempty"`
	ClusterName string `json:"clusterName,omitempty"`
	// CLUSTER/NAMESPACE/NAME of the claim or volume snapshot that the disk was created for. CLUSTER is the last one that had the disk. For a data disk, it is CLUSTER/NODE.
	Claim string `json:"claim,omitempty"`
	// Disk that this one was copied from. It may have been deleted since.
	SourceID string `json:"sourceId,omitempty"`
	// Whether the disk is a snapshot, which can be cloned but not attached or resized.
	Snapshot bool `json:"snapshot,omitempty"`
	// Node that has the disk as its data disk, or gets it once its predecessor is deleted.
	NodeID string `json:"nodeId,omitempty"`
	// Set if a cluster has given the disk up, but it may have the only copy of some data. It takes no quota, and is deleted at this time unless somebody attaches, assigns or resizes it. Milliseconds since the Unix epoch.
	SetAsideUntil int64 `json:"setAsideUntil,omitempty"`
	// Whether only owners may use, change and delete the disk, because it has the data of a former cluster.
	Protected bool `json:"protected,omitempty"`
	// Owners of that cluster. They own a protected disk while they contribute to its project.
	FormerOwners []string `json:"formerOwners,omitempty"`
	// GrowingFromGB is the previous capacity, until the host has enlarged the disk.
	GrowingFromGB  int           `json:"growingFromGb,omitempty"`
	BackupSchedule DataSchedule  `json:"backupSchedule,omitzero"`
	LastBackup     BackupOutcome `json:"lastBackup,omitzero"`
	// Refuse to delete the disk.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
	// Deleting is set when the disk must be deleted.
	Deleting   bool        `json:"deleting,omitempty"`
	Error      *Error      `json:"error,omitempty"`
	Conditions []Condition `json:"conditions,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *Disk) UnmarshalJSON(data []byte) error {
	type plain Disk
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v Disk) MarshalJSON() ([]byte, error) {
	type plain Disk
	return v.others.marshal(plain(v))
}

// CodeDiskSetAside warns that a cluster has given up a data disk, which stays because it may have the only copy of some data.
const CodeDiskSetAside Code = "DiskSetAside"

// DiskCreateSpec creates a persistent disk.
type DiskCreateSpec struct {
	Name string `json:"name"`
	// Values: persistent-disk, persistent.
	Kind       string   `json:"kind"`
	Flavor     string   `json:"flavor"`
	CapacityGB int      `json:"capacityGb"`
	Tags       []string `json:"tags,omitempty"`
	// Place the disk on the host of this vm, or on this datastore, host or availabilityZone.
	Affinities []LocalitySpec `json:"affinities,omitempty"`
	// Refuse to delete the disk.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
}

// DiskResizeOperation enlarges a persistent disk.
type DiskResizeOperation struct {
	CapacityGB int `json:"capacityGb"`
}

// DiskCopySpec creates a clone or a snapshot of a persistent disk.
type DiskCopySpec struct {
	Name string `json:"name"`
	// Make the copy a snapshot, which can be cloned but not attached or resized.
	Snapshot bool `json:"snapshot,omitempty"`
	// Default: the capacity of the source.
	CapacityGB int `json:"capacityGb,omitempty"`
}

// DiskAssignOperation gives a persistent disk to a cluster, or takes it back.
type DiskAssignOperation struct {
	// Omit it to take the disk from its cluster.
	ClusterID string `json:"clusterId,omitempty"`
}
