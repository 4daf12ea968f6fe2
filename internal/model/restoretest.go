package model

import "time"

// OpTestRestore is the operation of a task that tests a cluster's newest backup.
const OpTestRestore = "TEST_CLUSTER_RESTORE"

// ConditionRestoreTested says whether the last test of a cluster's backups has passed.
const ConditionRestoreTested = "RestoreTested"

// ReasonNotTested is the reason of ConditionRestoreTested if the last test could not run.
const ReasonNotTested = "NotTested"

// Limits of BackupSchedule.TestIntervalMinutes.
const (
	defaultTestMinutes = 7 * 24 * 60
	maxTestMinutes     = 90 * 24 * 60
)

// RestoreTests is the record of a cluster's restore tests. Its times are milliseconds since the Unix epoch.
type RestoreTests struct {
	ByDefault   bool  `json:"byDefault,omitempty" doc:"Whether the cluster is tested weekly unless its schedule says otherwise. Those from before v0.7.0 are not."`
	StartedTime int64 `json:"startedTime,omitempty" doc:"When the last test began."`
	EndedTime   int64 `json:"endedTime,omitempty" doc:"When a test last had a result, which is in the condition RestoreTested."`

	PassedTime    int64  `json:"passedTime,omitempty" doc:"When a restore last worked."`
	PassedSeconds int    `json:"passedSeconds,omitempty" doc:"How long that restore took."`
	PassedBackup  string `json:"passedBackup,omitempty" doc:"Name of its backup."`
}

// RunningRestoreTest is a test in progress: one node restores a backup beside its own data.
type RunningRestoreTest struct {
	NodeID   string `json:"nodeId"`
	BackupID string `json:"backupId"`
	BaseID   string `json:"baseId,omitempty"`
	Replays  bool   `json:"replays,omitempty" doc:"Whether the test includes the change log."`
	TaskID   string `json:"taskId,omitempty" doc:"Set if a user has asked for the test."`
}

// Reads reports whether a test, which may be nil, needs a backup.
func (t *RunningRestoreTest) Reads(backupID string) bool {
	return t != nil && (backupID == t.BackupID || backupID != "" && backupID == t.BaseID)
}

// RestoreTestInterval returns the time between the cluster's restore tests, or 0 if it has no scheduled ones.
func (c *Cluster) RestoreTestInterval() time.Duration {
	switch s := c.BackupSchedule; {
	case s.Disabled || s.SkipTests:
		return 0
	case s.TestIntervalMinutes != 0:
		return time.Duration(s.TestIntervalMinutes) * time.Minute
	case c.RestoreTests.ByDefault:
		return defaultTestMinutes * time.Minute
	}
	return 0
}

// EndsRestoreTest reports whether the cluster has other work, to which a restore test gives way.
func (c *Cluster) EndsRestoreTest() bool {
	isDisrupted := func(d Disruption) bool { return c.RestoreTest != nil && d.NodeID == c.RestoreTest.NodeID }
	hasWork := c.TaskID != "" || c.Action != nil || c.Restart != nil || c.Restore != nil
	return c.State != ClusterReady || hasWork || c.Disruptions.First(isDisrupted) != nil
}

// NoRestoreTests returns the error for a cluster whose kind cannot test its backups.
func NoRestoreTests(c *Cluster) *Error {
	return Errorf(CodeUnsupported, "the image of cluster %s cannot test a restore", c.Name).
		WithAction("try a backup with 'pleiad cluster create --from-backup %s'", c.Name)
}
