// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// OptionUndo is the key in the last step of a deletion that can be undone. Its value is the id of the Deleted.
const OptionUndo = "undo"

// Codes for what was recently deleted.
const (
	CodeDeletedNotFound Code = "DeletedNotFound"
	// CodeRestoredInPart warns that a restore could not bring everything back.
	CodeRestoredInPart Code = "RestoredInPart"
)

// Deleted is a cluster, a VM or a disk whose deletion can be undone. It has the id and the name that the object had.
type Deleted struct {
	Meta
	// Values: cluster, vm, persistent-disk.
	Object string `json:"object"`
	// Type of a cluster.
	Type ClusterType `json:"type,omitempty"`
	// CLUSTER/NAMESPACE/NAME of a volume's claim.
	Claim     string `json:"claim,omitempty"`
	TenantID  string `json:"tenantId"`
	ProjectID string `json:"projectId"`
	// TENANT/PROJECT that had the object. Both may have been deleted since.
	Project string `json:"project"`
	// Owners of the cluster. They own this record while they contribute to its project.
	Owners []string `json:"owners,omitempty"`
	// Size of the disks that are kept.
	SizeGB int `json:"sizeGb"`
	// Principal who deleted the object. Empty if a cluster deleted its volume.
	DeletedBy string `json:"deletedBy,omitempty"`
	// Milliseconds since the Unix epoch.
	DeletedTime int64 `json:"deletedTime"`
	// When Pleiad purges it. A cluster stays longer if its project still has one of its data disks.
	KeptUntil int64 `json:"keptUntil"`
	// Where a restored cluster would get its data from.
	Source string `json:"source,omitempty"`
}

// DeletedRestoreSpec undoes a deletion.
type DeletedRestoreSpec struct {
	// Default: the name that the object had.
	Name string `json:"name,omitempty"`
	// Another project of the same tenant. Default: the project that had the object.
	ProjectID string `json:"projectId,omitempty"`
}
