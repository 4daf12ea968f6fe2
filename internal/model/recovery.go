package model

// OpRestore is the operation of a task that returns a cluster to the state in a backup.
const OpRestore = "RESTORE_CLUSTER"

// OpRecover is the operation of a task that rebuilds a cluster after the loss of its quorum.
const OpRecover = "RECOVER_CLUSTER"

// ReasonQuorumLost is the reason of a condition that only the return of nodes, or a recovery, can mend.
const ReasonQuorumLost = "QuorumLost"

// ClusterRecoverOperation rebuilds a cluster that has lost its quorum. By default Pleiad takes the data of a
// surviving node, or else the newest backup.
type ClusterRecoverOperation struct {
	Survivors []string `json:"survivors,omitempty" maxItems:"2" doc:"Names of the nodes whose data is kept, at most one of each role."`
	BackupID  string   `json:"backupId,omitempty" doc:"Backup to load, even if a node has survived."`
}

// RecoveryPlan says what a recovery would do.
type RecoveryPlan struct {
	Operation ClusterRecoverOperation `json:"operation" doc:"The request that starts a recovery from this source."`
	Source    string                  `json:"source" doc:"Where the data comes from." example:"node db-server-0"`
	Replaced  []string                `json:"replaced" doc:"Names of the nodes that are powered off and replaced."`
	Losses    []string                `json:"losses" doc:"What is lost."`
	Warnings  []string                `json:"warnings,omitempty" doc:"What to check first."`
}

// RunningRecovery is a recovery from surviving nodes. It ends when the cluster is ready.
type RunningRecovery struct {
	StartedTime int64    `json:"startedTime" doc:"Milliseconds since the Unix epoch."`
	Survivors   []string `json:"survivors" doc:"Ids of the nodes that continue alone, in the order in which they start."`
	Abandoned   []string `json:"abandoned,omitempty" doc:"Ids of the other voters, which are replaced."`
	LogID       string   `json:"logId,omitempty" doc:"Change log that the recovery has ended, and that a survivor can replay."`
}

// Rebuilds reports whether there is a restore that replaces nodes.
func (r *RunningRestore) Rebuilds() bool { return r != nil && len(r.Retired) > 0 }
