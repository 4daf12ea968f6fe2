// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// StepFirstBackup is the step in which a restore or a recovery waits for the backup that starts its new change log.
const StepFirstBackup = "FIRST_BACKUP"

// OptionUndoTime is the key in Step.Options of the time to which a further restore must go to undo this one.
const OptionUndoTime = "undoTime"

// CodeNoFirstBackup warns that a restore or a recovery has ended without a backup of its result.
const CodeNoFirstBackup Code = "NoFirstBackup"

// CodeHistoryReplaced warns that "latest" does not reach the data that a cluster had last, because of a restore or a recovery.
const CodeHistoryReplaced Code = "HistoryReplaced"

// RestorePoint is the backup and the time that a restore needs to reach a moment.
type RestorePoint struct {
	Backup ClusterBackup `json:"backup"`
	// Time for the request. It is omitted if the backup alone has the data.
	Time     string  `json:"time,omitempty"`
	Warnings []Error `json:"warnings,omitempty"`
}

// HistoryChange is a restore or a recovery: the cluster's data no longer continues what it had before.
type HistoryChange struct {
	// When it started, in milliseconds since the Unix epoch.
	Time int64 `json:"time"`
	// Backup that was restored. It is omitted for a recovery from a node.
	BackupID string `json:"backupId,omitempty"`
	// Time up to which the change log of that backup was replayed, or latest.
	Target string `json:"target,omitempty"`
}
