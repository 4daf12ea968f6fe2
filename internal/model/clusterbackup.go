package model

import (
	"cmp"
	"time"
)

// CodeBackupNotFound means that a cluster backup, or its file, does not exist.
const CodeBackupNotFound Code = "BackupNotFound"

// CodeVolumesWithoutClaim warns of volumes that a restored cluster no longer knows.
const CodeVolumesWithoutClaim Code = "VolumesWithoutClaim"

// ConditionBackedUp says whether a cluster's last backup succeeded.
const ConditionBackedUp = "BackedUp"

// ClusterBackup is a copy of a cluster's state, without the contents of its volumes. It belongs
// to the project, and outlives the cluster.
type ClusterBackup struct {
	Meta
	State       State       `json:"state" doc:"CREATING or READY. A backup that fails is deleted."`
	ProjectID   string      `json:"projectId"`
	ClusterID   string      `json:"clusterId"`
	ClusterName string      `json:"clusterName"`
	Type        ClusterType `json:"type"`
	Version     string      `json:"version" example:"v1.37.1"`
	PodCIDR     string      `json:"podCidr,omitempty"`
	ServiceCIDR string      `json:"serviceCidr,omitempty"`
	Pools       []Pool      `json:"pools,omitempty" doc:"Pools of workers that the cluster had."`
	Converged   bool        `json:"converged,omitempty" doc:"Whether its control plane nodes ran workloads."`
	DiskSizeGB  int         `json:"diskSizeGb,omitempty" doc:"Size of its nodes' root disks. It is 8 if omitted."`
	Scheduled   bool        `json:"scheduled,omitempty" doc:"Scheduled backups expire. The others stay until they are deleted."`
	Size        int64       `json:"size" doc:"Bytes, compressed."`
	Replicas    []string    `json:"replicas,omitempty" doc:"Servers that have the file."`

	Settings   map[string]string `json:"settings,omitempty" doc:"Values of the settings that the cluster had."`
	RoleCounts map[string]int    `json:"roleCounts,omitempty" doc:"Numbers of nodes that a cluster from this backup gets, except for the workers."`
	DataDiskGB int               `json:"dataDiskGb,omitempty" doc:"Size of its data disks, unless they had the size that the type gives each role."`
}

// ClusterBackupCreateSpec requests a backup of a cluster.
type ClusterBackupCreateSpec struct {
	Name string `json:"name,omitempty" doc:"Default: the cluster's name and the time."`
}

// ClusterRestoreOperation returns a cluster to the state in one of its backups.
type ClusterRestoreOperation struct {
	BackupID string `json:"backupId" minLength:"1"`
}

// BackupSchedule says when a cluster is backed up. The zero value is the default schedule.
type BackupSchedule struct {
	Disabled        bool `json:"disabled,omitempty" doc:"Take no scheduled backups, and do not rebuild a lost control plane automatically."`
	IntervalMinutes int  `json:"intervalMinutes,omitempty" doc:"Time between backups, 5 to 10080. Default: 60."`
	Keep            int  `json:"keep,omitempty" doc:"Number of scheduled backups to keep, 1 to 200. Default: 24."`
}

// Interval returns the time between backups.
func (s BackupSchedule) Interval() time.Duration {
	return time.Duration(cmp.Or(s.IntervalMinutes, 60)) * time.Minute
}

// Kept returns the number of scheduled backups to keep.
func (s BackupSchedule) Kept() int { return cmp.Or(s.Keep, 24) }

// Validate checks the schedule's limits.
func (s BackupSchedule) Validate() error {
	if m := s.IntervalMinutes; m != 0 && (m < 5 || m > 10080) {
		return Errorf(CodeInvalidEntity, "intervalMinutes must be 5 to 10080, which is a week (was %d)", m)
	}
	if s.Keep < 0 || s.Keep > 200 {
		return Errorf(CodeInvalidEntity, "keep must be 1 to 200 (was %d)", s.Keep)
	}
	return nil
}

// RunningBackup is a backup in progress.
type RunningBackup struct {
	BackupID string `json:"backupId"`
	NodeID   string `json:"nodeId" doc:"Node that takes the backup."`
}

// RunningRestore is a restore in progress: the control plane loads a backup. It ends when
// the cluster is ready.
type RunningRestore struct {
	BackupID    string   `json:"backupId"`
	StartedTime int64    `json:"startedTime" doc:"Milliseconds since the Unix epoch."`
	Copy        bool     `json:"copy,omitempty" doc:"Whether the backup is of another cluster."`
	Retired     []string `json:"retired,omitempty" doc:"Ids of the nodes that are replaced: the old control plane, and nodes that are newer than the backup."`
}
