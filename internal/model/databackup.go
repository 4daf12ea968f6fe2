package model

import (
	"cmp"
	"slices"
)

// Codes of data backups.
const (
	// CodeBackupDamaged means that the files of a backup are missing or have changed.
	CodeBackupDamaged Code = "BackupDamaged"
	// CodeBackupFailed means that the backup program has failed for another reason.
	CodeBackupFailed Code = "BackupFailed"
)

// ConditionVolumesBackedUp says whether a cluster's last backup has the contents of all its volumes.
const ConditionVolumesBackedUp = "VolumesBackedUp"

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
	State      State  `json:"state" doc:"CREATING or READY. A backup that saves nothing is deleted."`
	ProjectID  string `json:"projectId"`
	TenantID   string `json:"tenantId"`
	SourceKind string `json:"sourceKind" enum:"vm,persistent-disk,cluster"`
	SourceID   string `json:"sourceId"`
	SourceName string `json:"sourceName"`
	ClusterID  string `json:"clusterId,omitempty" doc:"Set if it has volumes of this cluster."`

	WithCluster bool         `json:"withCluster,omitempty" doc:"Whether it is a part of the cluster's backup with the same id, and is deleted with that."`
	Scheduled   bool         `json:"scheduled,omitempty" doc:"Scheduled backups expire. The others stay until they are deleted."`
	Precedes    string       `json:"precedes,omitempty" enum:"deletion,restore" doc:"Set if it is the last backup before a deletion or a restore. It counts as scheduled."`
	Parts       []BackupPart `json:"parts"`
	Size        int64        `json:"size" doc:"Bytes of the contents."`
	AddedSize   int64        `json:"addedSize" doc:"Bytes that it has added to the storage."`
	Warnings    []Error      `json:"warnings,omitempty"`

	RepositoryID      string `json:"repositoryId,omitempty" doc:"Name of the folder with its files, which all backups of its source share."`
	BucketID          string `json:"bucketId,omitempty" doc:"Set if the files are in S3-compatible storage, and not on the server."`
	CompletedTime     int64  `json:"completedTime,omitempty"`
	SourceDeletedTime int64  `json:"sourceDeletedTime,omitempty" doc:"Set once its source is deleted. A scheduled backup expires 30 days later."`
	TaskID            string `json:"taskId,omitempty" doc:"Task that waits for the backup."`

	DeletionProtection bool `json:"deletionProtection,omitempty" doc:"Refuse to delete the backup."`
}

// OwnerID returns the cluster, VM or disk whose repository has the backup.
func (b *DataBackup) OwnerID() string { return cmp.Or(b.ClusterID, b.SourceID) }

// Saved returns the parts that can be restored.
func (b *DataBackup) Saved() []BackupPart {
	return slices.DeleteFunc(slices.Clone(b.Parts), func(p BackupPart) bool { return p.Snapshot == "" })
}

// IsComplete reports whether the backup has ended, and has all its parts.
func (b *DataBackup) IsComplete() bool {
	return b.State == StateReady && len(b.Saved()) == len(b.Parts)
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
	Name       string `json:"name" doc:"Name of the disk, or NAMESPACE/NAME of the volume's claim."`
	Role       string `json:"role" enum:"root,ephemeral,persistent,volume"`
	DiskID     string `json:"diskId"`
	Flavor     string `json:"flavor"`
	CapacityGB int    `json:"capacityGb"`

	Block        bool   `json:"block,omitempty" doc:"Whether the volume is a raw device, and not a file system."`
	StorageClass string `json:"storageClass,omitempty"`
	Handle       string `json:"handle,omitempty" client:"-" doc:"Id by which the cluster knew the volume, if that was not diskId."`

	Snapshot    string `json:"snapshot,omitempty" doc:"Id of restic's snapshot. It is empty if the part could not be saved."`
	Size        int64  `json:"size" doc:"Bytes of the contents."`
	Consistency string `json:"consistency,omitempty" enum:"unused,application,crash,none" doc:"unused: nothing could write. application: a pod's commands prepared it. crash: as after a power failure. none: files were read while they could change."`
}

// DataBackupCreateSpec requests a backup of a VM or a disk.
type DataBackupCreateSpec struct {
	Name               string `json:"name,omitempty" doc:"Default: the name of the VM or disk, and the time."`
	DeletionProtection bool   `json:"deletionProtection,omitempty" doc:"Refuse to delete the backup."`
}

// DataSchedule says when a VM or a disk is backed up. The zero value takes no backups.
type DataSchedule struct {
	IntervalMinutes int `json:"intervalMinutes,omitempty" doc:"Time between backups, 5 to 10080. Without it, none are taken."`
	Keep            int `json:"keep,omitempty" doc:"Number of scheduled backups to keep, 1 to 200. Default: 7."`
}

// IsOn reports whether the schedule takes backups.
func (s DataSchedule) IsOn() bool { return s.IntervalMinutes != 0 }

// Kept returns the number of scheduled backups to keep.
func (s DataSchedule) Kept() int { return cmp.Or(s.Keep, 7) }

// Validate checks the schedule's limits.
func (s DataSchedule) Validate() error {
	if !s.IsOn() && s.Keep != 0 {
		return Errorf(CodeInvalidEntity, "keep needs an interval").WithAction("set intervalMinutes, which is --every on the command line")
	}
	return BackupSchedule{IntervalMinutes: s.IntervalMinutes, Keep: s.Keep}.Validate()
}

// BackupOutcome is how the last backup of a VM or a disk has ended.
type BackupOutcome struct {
	Time  int64  `json:"time" doc:"Milliseconds since the Unix epoch."`
	Error *Error `json:"error,omitempty"`
}

// DataRestoreSpec requests the restore of a data backup. Without a name, it replaces the contents of the
// original, or creates that again if it is gone.
type DataRestoreSpec struct {
	Name       string         `json:"name,omitempty" maxLength:"317" doc:"Restore as a copy with this name. That of a volume is NAMESPACE/NAME, or NAME in the same namespace."`
	Part       string         `json:"part,omitempty" maxLength:"317" doc:"Restore only this volume, or this persistent disk of a VM."`
	ClusterID  string         `json:"clusterId,omitempty" doc:"Cluster that gets the volumes. Default: the one that had them."`
	ProjectID  string         `json:"projectId,omitempty" maxLength:"255" doc:"Project that gets a VM or a disk, if the backup's own is deleted."`
	Affinities []LocalitySpec `json:"affinities,omitempty" maxItems:"100" doc:"Place a VM or a disk with this host, datastore or availabilityZone."`

	SkipLastBackup bool `json:"skipLastBackup,omitempty" doc:"Do not back up what the restore replaces."`
}

// NamespaceRestoreSpec requests the restore of one namespace of a Kubernetes cluster, with its volumes.
type NamespaceRestoreSpec struct {
	Namespace string `json:"namespace" minLength:"1" maxLength:"63"`
	Name      string `json:"name,omitempty" maxLength:"63" doc:"Restore it as a copy, into a new namespace with this name."`
	ClusterID string `json:"clusterId,omitempty" doc:"Cluster that gets it. Default: the one that had it."`

	SkipLastBackup bool `json:"skipLastBackup,omitempty" doc:"Do not back up the volumes that the restore replaces."`
}

// DataKey is the key from which the passwords of all data backups follow.
type DataKey struct {
	Key string `json:"key" doc:"A repository's password is the HMAC-SHA-256 of its id with this text, in hexadecimal."`
}

// Scratch marks a disk that a backup, a restore or a trial has created for its own work.
type Scratch struct {
	JobID string `json:"jobId"`
	// ClusterID is the cluster whose nodes may attach it.
	ClusterID string `json:"clusterId,omitempty"`
	// NodeID is the trial node that may attach it.
	NodeID string `json:"nodeId,omitempty"`
	// Free is set if it takes no quota, because the project ends up with no more disks than before.
	Free bool `json:"free,omitempty"`
	// Imported is set if the job, and not the reconciler of disks, creates it on its host.
	Imported bool `json:"imported,omitempty"`
}

// IsFor reports whether a VM is a node that may attach the disk.
func (s Scratch) IsFor(v *VM) bool {
	return s.NodeID == v.ID || s.ClusterID != "" && s.ClusterID == v.ClusterID
}

// DataRestore is a running restore of a data backup, or of a namespace. It has the id of its task.
type DataRestore struct {
	ID        string `json:"id"`
	BackupID  string `json:"backupId"`
	ProjectID string `json:"projectId"`
	// OwnerID is that of the backup.
	OwnerID string         `json:"ownerId"`
	Parts   []RestoredPart `json:"parts,omitempty"`

	// ClusterID is set for volumes. Namespace is the one whose objects are restored, into NewNamespace.
	ClusterID    string `json:"clusterId,omitempty"`
	Namespace    string `json:"namespace,omitempty"`
	NewNamespace string `json:"newNamespace,omitempty"`
	// FollowsCluster is set if the cluster's own restore comes first. Only its claims get volumes.
	FollowsCluster bool `json:"followsCluster,omitempty"`

	// VMID is set for a VM, and HostID once its host is chosen. NewVM is set if the restore has created its record.
	VMID   string `json:"vmId,omitempty"`
	HostID string `json:"hostId,omitempty"`
	NewVM  bool   `json:"newVm,omitempty"`
	// Loaded is set once the VM is on its host. It then gets the disks in Attach, and is started if Start is set.
	Loaded bool           `json:"loaded,omitempty"`
	Attach []AttachedDisk `json:"attach,omitempty"`
	Start  bool           `json:"start,omitempty"`

	// Copy is set if the result must not exist yet.
	Copy       bool           `json:"copy,omitempty"`
	Affinities []LocalitySpec `json:"affinities,omitempty"`

	// LastBackupID is the backup of what the restore replaces.
	LastBackupID string `json:"lastBackupId,omitempty"`
	// Replacing is set once the restore has begun to change the original.
	Replacing bool `json:"replacing,omitempty"`
	// Paused has the namespaces in which the restore keeps pods from starting.
	Paused []string `json:"paused,omitempty"`
	// Ended is set, with Error after a failure, while only the clean-up is left.
	Ended bool   `json:"ended,omitempty"`
	Error *Error `json:"error,omitempty"`
}

// RestoredPart is a persistent disk or a volume in a restore.
type RestoredPart struct {
	BackupPart
	// Target is the name that it gets.
	Target string `json:"target"`
	// Replaces is the disk whose contents it replaces, if any.
	Replaces string `json:"replaces,omitempty"`
	// StandsFor is the id that an existing claim expects of a new disk, or that of the deleted disk which it follows.
	StandsFor string `json:"standsFor,omitempty"`
	// FilledID is the disk that has its contents, once that is complete. Done is set when they are in place.
	FilledID string `json:"filledId,omitempty"`
	Done     bool   `json:"done,omitempty"`
}
