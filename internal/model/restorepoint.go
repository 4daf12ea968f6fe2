package model

// StepFirstBackup is the step in which a restore or a recovery waits for the backup that starts its new change log.
const StepFirstBackup = "FIRST_BACKUP"

// These are the reasons of ConditionBackedUp from a restore, a recovery or a stage of a major upgrade until the next backup.
const (
	ReasonRestored  = "Restored"
	ReasonRecovered = "Recovered"
	ReasonUpgrading = "Upgrading"
)

// AwaitsFirstBackup reports whether the condition says that no backup has been tried since one of these events.
func (c Condition) AwaitsFirstBackup() bool {
	return c.Type == ConditionBackedUp && (c.Reason == ReasonRestored || c.Reason == ReasonRecovered || c.Reason == ReasonUpgrading)
}

// OptionUndoTime is the key in Step.Options of the time to which a further restore must go to undo this one.
const OptionUndoTime = "undoTime"

// CodeNoFirstBackup warns that a restore or a recovery has ended without a backup of its result.
const CodeNoFirstBackup Code = "NoFirstBackup"

// CodeHistoryReplaced warns that "latest" does not reach the data that a cluster had last, because of a restore or a recovery.
const CodeHistoryReplaced Code = "HistoryReplaced"

// RestorePoint is the backup and the time that a restore needs to reach a moment.
type RestorePoint struct {
	Backup   ClusterBackup `json:"backup"`
	Time     string        `json:"time,omitempty" doc:"Time for the request. It is omitted if the backup alone has the data." example:"2027-01-31T08:00:00Z"`
	Warnings []Error       `json:"warnings,omitempty"`
}

// HistoryChange is a restore or a recovery: the cluster's data no longer continues what it had before.
type HistoryChange struct {
	Time     int64  `json:"time" doc:"When it started, in milliseconds since the Unix epoch."`
	BackupID string `json:"backupId,omitempty" doc:"Backup that was restored. It is omitted for a recovery from a node."`
	Target   string `json:"target,omitempty" doc:"Time up to which the change log of that backup was replayed, or latest."`
}
