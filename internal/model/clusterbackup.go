package model

import (
	"cmp"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/input"
)

// CodeBackupNotFound means that a cluster backup, or its file, does not exist.
const CodeBackupNotFound Code = "BackupNotFound"

// CodeVolumesGone warns of volumes that a backup has claims for, and that no longer exist.
const CodeVolumesGone Code = "VolumesGone"

// CodeVolumesWithoutClaim warns of volumes that a restored cluster no longer knows.
const CodeVolumesWithoutClaim Code = "VolumesWithoutClaim"

// ConditionBackedUp says whether a cluster's last backup succeeded.
const ConditionBackedUp = "BackedUp"

// ConditionChangesSaved says whether a cluster's change log keeps up, so that it can be restored to a recent time.
const ConditionChangesSaved = "ChangesSaved"

// KeptAfterDeletion is how long the scheduled backups and the change logs of a cluster outlive it, and how
// long a data disk is set aside.
const KeptAfterDeletion = 30 * 24 * time.Hour

// ClusterBackup is a copy of a cluster's state. The DataBackup with the same id has the contents of its volumes.
// It belongs to the project and outlives the cluster. If the project is deleted too, it belongs to the tenant.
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

	Parts []ClusterBackupPart `json:"parts,omitempty" doc:"Set if each node has written its share of the data. A download has them in this order."`

	Settings   map[string]string `json:"settings,omitempty" doc:"Values of the settings that the cluster had."`
	RoleCounts map[string]int    `json:"roleCounts,omitempty" doc:"Numbers of nodes that a cluster from this backup gets, except for the workers."`
	DataDiskGB int               `json:"dataDiskGb,omitempty" doc:"Size of its data disks, unless they had the size that the type gives each role."`
	Original   *ClusterOriginal  `json:"original,omitempty" doc:"What else a copy inherits. Backups of v0.6.0 and earlier do not have it."`

	Precedes           string `json:"precedes,omitempty" enum:"deletion,restore,upgrade" doc:"Set if it is the last backup before a deletion, a restore or a major upgrade. It counts as scheduled."`
	DeletionProtection bool   `json:"deletionProtection,omitempty" doc:"Refuse to delete the backup."`

	Format       string `json:"format,omitempty" doc:"Extension for the name of its file, if the type states one." example:"tar.zst"`
	BucketID     string `json:"bucketId,omitempty" doc:"Set if the file is in S3-compatible storage, and not on the servers."`
	BaseID       string `json:"baseId,omitempty" doc:"Set if the backup is incremental: it has only the changes since this full backup."`
	ReceivedTime int64  `json:"receivedTime,omitempty" doc:"When its last data arrived, in milliseconds since the Unix epoch."`

	LogID            string `json:"logId,omitempty" doc:"Change log that continues the backup."`
	LogOffset        int64  `json:"logOffset,omitempty" client:"-" doc:"Bytes that the change log had received when the backup began."`
	RecoverableUntil int64  `json:"recoverableUntil,omitempty" doc:"The cluster can be restored to any time from receivedTime to this one, where the change log ends or the next backup takes over."`

	SupersededBy HistoryChange `json:"supersededBy,omitzero" doc:"Set once its cluster has been restored or recovered. The end of its change log is then not the cluster's data."`

	ClusterDeletedTime int64  `json:"clusterDeletedTime,omitempty" doc:"Set once its cluster is deleted. A scheduled backup expires 30 days later."`
	TenantID           string `json:"tenantId,omitempty" doc:"Set once its cluster is deleted."`
	ProjectName        string `json:"projectName,omitempty" doc:"Set once its cluster is deleted."`
}

// ClusterBackupPart is what one node adds to a backup of sharded data.
type ClusterBackupPart struct {
	NodeID     string `json:"nodeId"`
	Size       int64  `json:"size" doc:"Bytes, compressed."`
	ReceivedBy string `json:"receivedBy,omitempty" doc:"Server to which the node has sent it. It is empty until the whole part has arrived."`
}

// IsReceived reports whether the whole part has arrived.
func (p ClusterBackupPart) IsReceived() bool { return p.ReceivedBy != "" }

// AllParts is like Parts, but a backup that a single node has taken has one too.
func (b *ClusterBackup) AllParts() []ClusterBackupPart {
	if len(b.Parts) == 0 {
		return []ClusterBackupPart{{Size: b.Size}}
	}
	return b.Parts
}

// PartOf returns the index in AllParts of what one of the backup's nodes uploads.
func (b *ClusterBackup) PartOf(nodeID string) int {
	return max(0, slices.IndexFunc(b.Parts, func(p ClusterBackupPart) bool { return p.NodeID == nodeID }))
}

// OutliveCluster records that the backup's cluster is deleted, and what must be known once its project is too.
func (b *ClusterBackup) OutliveCluster(p *Project, now int64) {
	b.ClusterDeletedTime, b.TenantID, b.ProjectName = now, p.TenantID, p.Name
}

// FileName returns a name for the backup's file.
func (b *ClusterBackup) FileName() string { return b.Name + "." + cmp.Or(b.Format, "backup") }

// ClusterBackupCreateSpec requests a backup of a cluster.
type ClusterBackupCreateSpec struct {
	Name        string `json:"name,omitempty" doc:"Default: the cluster's name and the time."`
	Incremental bool   `json:"incremental,omitempty" doc:"Save only the changes since the last full backup. If there is no suitable one, the backup is full."`
	SkipVolumes bool   `json:"skipVolumes,omitempty" doc:"Leave out the contents of volumes."`

	DeletionProtection bool `json:"deletionProtection,omitempty" doc:"Refuse to delete the backup."`
}

// ClusterRestoreOperation returns a cluster to the state in one of its backups.
type ClusterRestoreOperation struct {
	BackupID string `json:"backupId,omitempty" doc:"Default: the backup that reaches the time."`
	Time     string `json:"time,omitempty" maxLength:"64" doc:"Replay the change log after the backup up to this time, or to its end with \"latest\"." example:"2027-01-31T08:00:00Z"`

	SkipLastBackup bool `json:"skipLastBackup,omitempty" doc:"Do not back up the cluster's present state first."`
	ReplaceVolumes bool `json:"replaceVolumes,omitempty" doc:"Also replace the contents of the volumes that still exist. Those that are gone come back in any case."`
}

// BackupSchedule says when a cluster is backed up. The zero value is the default schedule.
type BackupSchedule struct {
	Disabled        bool `json:"disabled,omitempty" doc:"Take no scheduled backups, and do not rebuild a lost control plane automatically."`
	IntervalMinutes int  `json:"intervalMinutes,omitempty" doc:"Time between backups, 5 to 10080. Default: 60."`
	Keep            int  `json:"keep,omitempty" doc:"Number of scheduled backups to keep, 1 to 200. Default: 24."`

	SkipVolumes bool `json:"skipVolumes,omitempty" doc:"Leave the contents of volumes out of scheduled backups."`

	RetentionMinutes int `json:"retentionMinutes,omitempty" doc:"How long the change log is kept, 5 to 2016000. Default: keep times the interval, but never shorter than it was."`

	TestIntervalMinutes int  `json:"testIntervalMinutes,omitempty" doc:"Time between restore tests, 5 to 129600. Default: a week, or no tests for a cluster from before v0.7.0."`
	SkipTests           bool `json:"skipTests,omitempty" doc:"Run no scheduled restore tests."`
}

// maxRetentionMinutes is as long as the most backups at the longest interval reach.
const maxRetentionMinutes = 200 * 10080

// LogRetention returns how far back the cluster's change log reaches, if it has one.
func (c *Cluster) LogRetention() time.Duration {
	s := c.BackupSchedule
	if s.RetentionMinutes != 0 {
		return time.Duration(s.RetentionMinutes) * time.Minute
	}
	return max(time.Duration(s.Kept())*s.Interval(), time.Duration(c.FormerRetentionMinutes)*time.Minute)
}

// Reschedule replaces the schedule. Only one with a retention can shorten the change log.
func (c *Cluster) Reschedule(s BackupSchedule) {
	c.FormerRetentionMinutes = int(c.LogRetention().Minutes())
	c.BackupSchedule = s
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
	if m := s.RetentionMinutes; m != 0 && (m < 5 || m > maxRetentionMinutes) {
		return Errorf(CodeInvalidEntity, "retentionMinutes must be 5 to %d, which is 200 weeks (was %d)", maxRetentionMinutes, m)
	}
	if m := s.TestIntervalMinutes; m != 0 && (m < 5 || m > maxTestMinutes) {
		return Errorf(CodeInvalidEntity, "testIntervalMinutes must be 5 to %d, which is 90 days (was %d)", maxTestMinutes, m)
	}
	return nil
}

// RunningBackup is a backup in progress.
type RunningBackup struct {
	BackupID string `json:"backupId"`
	NodeID   string `json:"nodeId" doc:"Node that takes the backup."`
	BaseID   string `json:"baseId,omitempty" doc:"Full backup that an incremental one builds on."`
	// PartNodeIDs is empty unless the cluster's data is sharded.
	PartNodeIDs []string `json:"partNodeIds,omitempty" doc:"Further nodes, each of which adds a part."`
	// TaskID is set if a user has asked for the backup, and HoldsUntil unless the schedule has.
	TaskID     string   `json:"taskId,omitempty"`
	HoldsUntil int64    `json:"holdsUntil,omitempty" doc:"Until then, planned work on the node waits for the backup. Milliseconds since the Unix epoch."`
	Last       bool     `json:"last,omitempty" doc:"Whether the cluster's deletion or restore waits for the backup, at most until holdsUntil."`
	Steps      []string `json:"steps,omitempty" doc:"Ids of a last backup's steps in the plan of its node."`
	// SkipsVolumes is set from the start, and SavesVolumes once a last backup waits only for them.
	SkipsVolumes bool `json:"skipsVolumes,omitempty"`
	SavesVolumes bool `json:"savesVolumes,omitempty"`
}

// Holds reports whether planned work on a node must wait for the backup, which may be nil.
func (b *RunningBackup) Holds(nodeID string, now int64) bool {
	return b.Involves(nodeID) && now < b.HoldsUntil
}

// Involves reports whether a node takes the backup, which may be nil, or a part of it.
func (b *RunningBackup) Involves(nodeID string) bool {
	return b != nil && (b.NodeID == nodeID || slices.Contains(b.PartNodeIDs, nodeID))
}

// NodeIDs returns all nodes that the backup involves.
func (b *RunningBackup) NodeIDs() []string { return slices.Concat([]string{b.NodeID}, b.PartNodeIDs) }

// RunningRestore is a restore in progress: the control plane loads a backup. It ends when
// the cluster is ready.
type RunningRestore struct {
	BackupID    string        `json:"backupId"`
	StartedTime int64         `json:"startedTime" doc:"Milliseconds since the Unix epoch."`
	Copy        bool          `json:"copy,omitempty" doc:"Whether the backup is of another cluster."`
	Retired     []string      `json:"retired,omitempty" doc:"Ids of the nodes that are replaced: the old control plane, and nodes that are newer than the backup."`
	BaseID      string        `json:"baseId,omitempty" doc:"Full backup that an incremental one builds on."`
	Target      RestoreTarget `json:"target,omitzero"`
}

// RestoreTarget says how far a restore replays the change log. The zero value replays nothing.
type RestoreTarget struct {
	Time   int64 `json:"time" doc:"Milliseconds since the Unix epoch."`
	Latest bool  `json:"latest,omitempty" doc:"Replay the whole log. time is then that of the request."`
}

const latest = "latest"

// ParseRestoreTarget reads a time in the past, or "latest".
func ParseRestoreTarget(text string, now time.Time) (RestoreTarget, error) {
	if _, err := input.Keyword(text, latest, "now"); err == nil {
		return RestoreTarget{Time: now.UnixMilli(), Latest: true}, nil
	}
	t, err := input.Time(text, now)
	if err != nil {
		return RestoreTarget{}, Errorf(CodeInvalidEntity, "time: %v", err)
	}
	target := RestoreTarget{Time: t.UnixMilli()}
	if target.Time > now.UnixMilli() {
		return RestoreTarget{}, Errorf(CodeInvalidEntity, "time: %s is in the future", target).
			WithAction("a time without a zone is in UTC; add your offset, such as +01:00, or pass %s", latest)
	}
	return target, nil
}

// String returns what ParseRestoreTarget reads, and "" for the zero value.
func (t RestoreTarget) String() string {
	switch {
	case t.Latest:
		return latest
	case t.Time == 0:
		return ""
	}
	return time.UnixMilli(t.Time).UTC().Format("2006-01-02T15:04:05.999Z")
}
