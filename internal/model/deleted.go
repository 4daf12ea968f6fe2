package model

// Limits of the time for which a deletion can be undone.
const (
	// DefaultUndoDays is the setting of a new installation.
	DefaultUndoDays = 7
	MaxUndoDays     = 365
)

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
	Object    string      `json:"object" enum:"cluster,vm,persistent-disk"`
	Type      ClusterType `json:"type,omitempty" doc:"Type of a cluster."`
	Claim     string      `json:"claim,omitempty" doc:"CLUSTER/NAMESPACE/NAME of a volume's claim."`
	TenantID  string      `json:"tenantId"`
	ProjectID string      `json:"projectId"`
	Project   string      `json:"project" doc:"TENANT/PROJECT that had the object. Both may have been deleted since."`
	Owners    []string    `json:"owners,omitempty" doc:"Owners of the cluster. They own this record while they contribute to its project."`
	SizeGB    int         `json:"sizeGb" doc:"Size of the disks that are kept."`

	DeletedBy   string `json:"deletedBy,omitempty" doc:"Principal who deleted the object. Empty if a cluster deleted its volume."`
	DeletedTime int64  `json:"deletedTime" doc:"Milliseconds since the Unix epoch."`
	KeptUntil   int64  `json:"keptUntil" doc:"When Pleiad purges it. A cluster stays longer if its project still has one of its data disks."`
	// Source is computed for each answer.
	Source string `json:"source,omitempty" doc:"Where a restored cluster would get its data from." example:"3 data disks"`
}

// DeletedRestoreSpec undoes a deletion.
type DeletedRestoreSpec struct {
	Name      string `json:"name,omitempty" doc:"Default: the name that the object had."`
	ProjectID string `json:"projectId,omitempty" maxLength:"64" doc:"Another project of the same tenant. Default: the project that had the object."`
}

// Undo is set in an object that is being deleted, and that will be kept. The request decides it, so that it can tell its user.
type Undo struct {
	By    string `json:"by,omitempty"`
	Since int64  `json:"since"`
	Until int64  `json:"until"`
	// LimitGB is the deployment's UndoLimitGB.
	LimitGB int `json:"limitGb,omitempty"`
	// DataDisksOnly leaves out the volumes of a cluster.
	DataDisksOnly bool `json:"dataDisksOnly,omitempty"`
	// Newest are the ids of the data disks with which a cluster's control plane, and its service, can start again.
	Newest []string `json:"newest,omitempty"`
	// PartOf is the cluster that was deleted together with a disk.
	PartOf string `json:"partOf,omitempty"`
}

// IsSet reports whether the object will be kept.
func (u Undo) IsSet() bool { return u.Since != 0 }

// FormerCluster says what a disk was to a deleted cluster.
type FormerCluster struct {
	ID       string `json:"id"`
	DataDisk bool   `json:"dataDisk,omitempty"`
	// Group is that of a data disk's node.
	Group string `json:"group,omitempty"`
}
