// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterRecoverOperation rebuilds a cluster that has lost its quorum. By default Pleiad takes the data of a
// surviving node, or else the newest backup.
type ClusterRecoverOperation struct {
	// Names of the nodes whose data is kept, at most one of each role.
	Survivors []string `json:"survivors,omitempty"`
	// Backup to load, even if a node has survived.
	BackupID string `json:"backupId,omitempty"`
}

// RecoveryPlan says what a recovery would do.
type RecoveryPlan struct {
	// The request that starts a recovery from this source.
	Operation ClusterRecoverOperation `json:"operation"`
	// Where the data comes from.
	Source string `json:"source"`
	// Names of the nodes that are powered off and replaced.
	Replaced []string `json:"replaced"`
	// What is lost.
	Losses []string `json:"losses"`
	// What to check first.
	Warnings []string `json:"warnings,omitempty"`
}
