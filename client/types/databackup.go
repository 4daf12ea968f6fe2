// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"cmp"
)

// Codes of data backups.
const (
	// CodeBackupDamaged means that the files of a backup are missing or have changed.
	CodeBackupDamaged Code = "BackupDamaged"
	// CodeBackupFailed means that the backup program has failed for another reason.
	CodeBackupFailed Code = "BackupFailed"
)

// The operations on data backups, and their steps.
const (
	OpBackUpData    = "BACK_UP_DATA"
	OpRestoreData   = "RESTORE_DATA"
	StepFetchData   = "FETCH_DATA"
	StepReplaceData = "REPLACE_DATA"
	KindDataBackup  = "data-backup"
)

// DataBackup has the contents of a VM, a disk, or the volumes of a cluster. It belongs to the project, and outlives its source.
// One that is part of a cluster's backup has the same id and name.
type DataBackup struct {
	Meta
	// CREATING or READY. A backup that saves nothing is deleted.
	State     State  `json:"state"`
	ProjectID string `json:"projectId"`
	TenantID  string `json:"tenantId"`
	// Values: vm, persistent-disk, cluster.
	SourceKind string `json:"sourceKind"`
	SourceID   string `json:"sourceId"`
	SourceName string `json:"sourceName"`
	// Set if it has volumes of this cluster.
	ClusterID string `json:"clusterId,omitempty"`
	// Whether it is a part of the cluster's backup with the same id, and is deleted with that.
	WithCluster bool `json:"withCluster,omitempty"`
	// Scheduled backups expire. The others stay until they are deleted.
	Scheduled bool `json:"scheduled,omitempty"`
	// Set if it is the last backup before a deletion or a restore. It counts as scheduled.
	// Values: deletion, restore.
	Precedes string       `json:"precedes,omitempty"`
	Parts    []BackupPart `json:"parts"`
	// Bytes of the contents.
	Size int64 `json:"size"`
	// Bytes that it has added to the storage.
	AddedSize int64   `json:"addedSize"`
	Warnings  []Error `json:"warnings,omitempty"`
	// Name of the folder with its files, which all backups of its source share.
	RepositoryID string `json:"repositoryId,omitempty"`
	// Set if the files are in S3-compatible storage, and not on the server.
	BucketID      string `json:"bucketId,omitempty"`
	CompletedTime int64  `json:"completedTime,omitempty"`
	// Set once its source is deleted. A scheduled backup expires 30 days later.
	SourceDeletedTime int64 `json:"sourceDeletedTime,omitempty"`
	// Task that waits for the backup.
	TaskID string `json:"taskId,omitempty"`
	// Refuse to delete the backup.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
}

// Values of BackupPart.Role.
const (
	PartRoot       = "root"
	PartEphemeral  = "ephemeral"
	PartPersistent = "persistent"
	PartVolume     = "volume"
)

// Values of BackupPart.Consistency.
const (
	ConsistencyUnused      = "unused"
	ConsistencyApplication = "application"
	ConsistencyCrash       = "crash"
	ConsistencyNone        = "none"
)

// BackupPart is one disk or volume in a backup.
type BackupPart struct {
	// Name of the disk, or NAMESPACE/NAME of the volume's claim.
	Name string `json:"name"`
	// Values: root, ephemeral, persistent, volume.
	Role       string `json:"role"`
	DiskID     string `json:"diskId"`
	Flavor     string `json:"flavor"`
	CapacityGB int    `json:"capacityGb"`
	// Whether the volume is a raw device, and not a file system.
	Block        bool   `json:"block,omitempty"`
	StorageClass string `json:"storageClass,omitempty"`
	// Id of restic's snapshot. It is empty if the part could not be saved.
	Snapshot string `json:"snapshot,omitempty"`
	// Bytes of the contents.
	Size int64 `json:"size"`
	// unused: nothing could write. application: a pod's commands prepared it. crash: as after a power failure. none: files were read while they could change.
	// Values: unused, application, crash, none.
	Consistency string `json:"consistency,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *BackupPart) UnmarshalJSON(data []byte) error {
	type plain BackupPart
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v BackupPart) MarshalJSON() ([]byte, error) {
	type plain BackupPart
	return v.others.marshal(plain(v))
}

// DataBackupCreateSpec requests a backup of a VM or a disk.
type DataBackupCreateSpec struct {
	// Default: the name of the VM or disk, and the time.
	Name string `json:"name,omitempty"`
	// Refuse to delete the backup.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
}

// DataSchedule says when a VM or a disk is backed up. The zero value takes no backups.
type DataSchedule struct {
	// Time between backups, 5 to 10080. Without it, none are taken.
	IntervalMinutes int `json:"intervalMinutes,omitempty"`
	// Number of scheduled backups to keep, 1 to 200. Default: 7.
	Keep int `json:"keep,omitempty"`
}

// IsOn reports whether the schedule takes backups.
func (s DataSchedule) IsOn() bool { return s.IntervalMinutes != 0 }

// Kept returns the number of scheduled backups to keep.
func (s DataSchedule) Kept() int { return cmp.Or(s.Keep, 7) }

// BackupOutcome is how the last backup of a VM or a disk has ended.
type BackupOutcome struct {
	// Milliseconds since the Unix epoch.
	Time  int64  `json:"time"`
	Error *Error `json:"error,omitempty"`
}

// DataRestoreSpec requests the restore of a data backup. Without a name, it replaces the contents of the
// original, or creates that again if it is gone.
type DataRestoreSpec struct {
	// Restore as a copy with this name. That of a volume is NAMESPACE/NAME, or NAME in the same namespace.
	Name string `json:"name,omitempty"`
	// Restore only this volume, or this persistent disk of a VM.
	Part string `json:"part,omitempty"`
	// Cluster that gets the volumes. Default: the one that had them.
	ClusterID string `json:"clusterId,omitempty"`
	// Project that gets a VM or a disk, if the backup's own is deleted.
	ProjectID string `json:"projectId,omitempty"`
	// Place a VM or a disk with this host, datastore or availabilityZone.
	Affinities []LocalitySpec `json:"affinities,omitempty"`
	// Do not back up what the restore replaces.
	SkipLastBackup bool `json:"skipLastBackup,omitempty"`
}

// NamespaceRestoreSpec requests the restore of one namespace of a Kubernetes cluster, with its volumes.
type NamespaceRestoreSpec struct {
	Namespace string `json:"namespace"`
	// Restore it as a copy, into a new namespace with this name.
	Name string `json:"name,omitempty"`
	// Cluster that gets it. Default: the one that had it.
	ClusterID string `json:"clusterId,omitempty"`
	// Do not back up the volumes that the restore replaces.
	SkipLastBackup bool `json:"skipLastBackup,omitempty"`
}

// DataKey is the key from which the passwords of all data backups follow.
type DataKey struct {
	// A repository's password is the HMAC-SHA-256 of its id with this text, in hexadecimal.
	Key string `json:"key"`
}
