package kind

import "github.com/pleiad/pleiad/internal/model"

// StepRevive is the first operation of a recovery from surviving nodes.
const StepRevive = "RECOVER_CLUSTER_REVIVE_QUORUM"

// Recoverer is a Kind whose clusters can be rebuilt in place after they have lost a quorum.
type Recoverer interface {
	// PlanRecovery refuses a cluster that has its quorum. Otherwise it chooses the survivors, from which the
	// kind's decisions then rebuild the cluster; see Cluster.Recovery.
	PlanRecovery(v View, op model.ClusterRecoverOperation) (Recovery, error)

	// PlanRebuild is like Restorer.PlanRestore, for a cluster whose control plane does not work.
	PlanRebuild(v View, backup *model.ClusterBackup, origin Origin) (retired []string, err error)
}

// Recovery has the ids of the nodes for a model.RunningRecovery.
type Recovery struct {
	Survivors, Abandoned []string
	// Obstacle is set instead if only a backup can help. It says why.
	Obstacle string
}
