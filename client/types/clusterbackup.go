// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"cmp"
	"time"
)

// CodeBackupNotFound means that a cluster backup, or its file, does not exist.
const CodeBackupNotFound Code = "BackupNotFound"

// CodeVolumesGone warns of volumes that a backup has claims for, and that no longer exist.
const CodeVolumesGone Code = "VolumesGone"

// CodeVolumesWithoutClaim warns of volumes that a restored cluster no longer knows.
const CodeVolumesWithoutClaim Code = "VolumesWithoutClaim"

// ClusterBackup is a copy of a cluster's state. The DataBackup with the same id has the contents of its volumes.
// It belongs to the project and outlives the cluster. If the project is deleted too, it belongs to the tenant.
type ClusterBackup struct {
	Meta
	// CREATING or READY. A backup that fails is deleted.
	State       State       `json:"state"`
	ProjectID   string      `json:"projectId"`
	ClusterID   string      `json:"clusterId"`
	ClusterName string      `json:"clusterName"`
	Type        ClusterType `json:"type"`
	Version     string      `json:"version"`
	PodCIDR     string      `json:"podCidr,omitempty"`
	ServiceCIDR string      `json:"serviceCidr,omitempty"`
	// Pools of workers that the cluster had.
	Pools []Pool `json:"pools,omitempty"`
	// Whether its control plane nodes ran workloads.
	Converged bool `json:"converged,omitempty"`
	// Size of its nodes' root disks. It is 8 if omitted.
	DiskSizeGB int `json:"diskSizeGb,omitempty"`
	// Scheduled backups expire. The others stay until they are deleted.
	Scheduled bool `json:"scheduled,omitempty"`
	// Bytes, compressed.
	Size int64 `json:"size"`
	// Servers that have the file.
	Replicas []string `json:"replicas,omitempty"`
	// Set if each node has written its share of the data. A download has them in this order.
	Parts []ClusterBackupPart `json:"parts,omitempty"`
	// Values of the settings that the cluster had.
	Settings map[string]string `json:"settings,omitempty"`
	// Numbers of nodes that a cluster from this backup gets, except for the workers.
	RoleCounts map[string]int `json:"roleCounts,omitempty"`
	// Size of its data disks, unless they had the size that the type gives each role.
	DataDiskGB int `json:"dataDiskGb,omitempty"`
	// What else a copy inherits. Backups of v0.6.0 and earlier do not have it.
	Original *ClusterOriginal `json:"original,omitempty"`
	// Set if it is the last backup before a deletion, a restore or a major upgrade. It counts as scheduled.
	// Values: deletion, restore, upgrade.
	Precedes string `json:"precedes,omitempty"`
	// Refuse to delete the backup.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
	// Extension for the name of its file, if the type states one.
	Format string `json:"format,omitempty"`
	// Set if the file is in S3-compatible storage, and not on the servers.
	BucketID string `json:"bucketId,omitempty"`
	// Set if the backup is incremental: it has only the changes since this full backup.
	BaseID string `json:"baseId,omitempty"`
	// When its last data arrived, in milliseconds since the Unix epoch.
	ReceivedTime int64 `json:"receivedTime,omitempty"`
	// Change log that continues the backup.
	LogID string `json:"logId,omitempty"`
	// The cluster can be restored to any time from receivedTime to this one, where the change log ends or the next backup takes over.
	RecoverableUntil int64 `json:"recoverableUntil,omitempty"`
	// Set once its cluster has been restored or recovered. The end of its change log is then not the cluster's data.
	SupersededBy HistoryChange `json:"supersededBy,omitzero"`
	// Set once its cluster is deleted. A scheduled backup expires 30 days later.
	ClusterDeletedTime int64 `json:"clusterDeletedTime,omitempty"`
	// Set once its cluster is deleted.
	TenantID string `json:"tenantId,omitempty"`
	// Set once its cluster is deleted.
	ProjectName string `json:"projectName,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *ClusterBackup) UnmarshalJSON(data []byte) error {
	type plain ClusterBackup
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v ClusterBackup) MarshalJSON() ([]byte, error) {
	type plain ClusterBackup
	return v.others.marshal(plain(v))
}

// ClusterBackupPart is what one node adds to a backup of sharded data.
type ClusterBackupPart struct {
	NodeID string `json:"nodeId"`
	// Bytes, compressed.
	Size int64 `json:"size"`
	// Server to which the node has sent it. It is empty until the whole part has arrived.
	ReceivedBy string `json:"receivedBy,omitempty"`
}

// FileName returns a name for the backup's file.
func (b *ClusterBackup) FileName() string { return b.Name + "." + cmp.Or(b.Format, "backup") }

// ClusterBackupCreateSpec requests a backup of a cluster.
type ClusterBackupCreateSpec struct {
	// Default: the cluster's name and the time.
	Name string `json:"name,omitempty"`
	// Save only the changes since the last full backup. If there is no suitable one, the backup is full.
	Incremental bool `json:"incremental,omitempty"`
	// Leave out the contents of volumes.
	SkipVolumes bool `json:"skipVolumes,omitempty"`
	// Refuse to delete the backup.
	DeletionProtection bool `json:"deletionProtection,omitempty"`
}

// ClusterRestoreOperation returns a cluster to the state in one of its backups.
type ClusterRestoreOperation struct {
	// Default: the backup that reaches the time.
	BackupID string `json:"backupId,omitempty"`
	// Replay the change log after the backup up to this time, or to its end with "latest".
	Time string `json:"time,omitempty"`
	// Do not back up the cluster's present state first.
	SkipLastBackup bool `json:"skipLastBackup,omitempty"`
	// Also replace the contents of the volumes that still exist. Those that are gone come back in any case.
	ReplaceVolumes bool `json:"replaceVolumes,omitempty"`
}

// BackupSchedule says when a cluster is backed up. The zero value is the default schedule.
type BackupSchedule struct {
	// Take no scheduled backups, and do not rebuild a lost control plane automatically.
	Disabled bool `json:"disabled,omitempty"`
	// Time between backups, 5 to 10080. Default: 60.
	IntervalMinutes int `json:"intervalMinutes,omitempty"`
	// Number of scheduled backups to keep, 1 to 200. Default: 24.
	Keep int `json:"keep,omitempty"`
	// Leave the contents of volumes out of scheduled backups.
	SkipVolumes bool `json:"skipVolumes,omitempty"`
	// How long the change log is kept, 5 to 2016000. Default: keep times the interval, but never shorter than it was.
	RetentionMinutes int `json:"retentionMinutes,omitempty"`
	// Time between restore tests, 5 to 129600. Default: a week, or no tests for a cluster from before v0.7.0.
	TestIntervalMinutes int `json:"testIntervalMinutes,omitempty"`
	// Run no scheduled restore tests.
	SkipTests bool `json:"skipTests,omitempty"`
}

// LogRetention returns how far back the cluster's change log reaches, if it has one.
func (c *Cluster) LogRetention() time.Duration {
	s := c.BackupSchedule
	if s.RetentionMinutes != 0 {
		return time.Duration(s.RetentionMinutes) * time.Minute
	}
	return max(time.Duration(s.Kept())*s.Interval(), time.Duration(c.FormerRetentionMinutes)*time.Minute)
}

// Interval returns the time between backups.
func (s BackupSchedule) Interval() time.Duration {
	return time.Duration(cmp.Or(s.IntervalMinutes, 60)) * time.Minute
}

// Kept returns the number of scheduled backups to keep.
func (s BackupSchedule) Kept() int { return cmp.Or(s.Keep, 24) }
