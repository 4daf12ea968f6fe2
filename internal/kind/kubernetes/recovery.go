package kubernetes

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// reviveTimeout allows for a copy of the largest database, in seconds.
const reviveTimeout = 900

// PlanRecovery implements kind.Recoverer.
func (Kind) PlanRecovery(v kind.View, op model.ClusterRecoverOperation) (kind.Recovery, error) {
	if v.Provider != nil {
		return kind.Recovery{}, model.Errorf(model.CodeStateError, "cluster %s uses the etcd nodes of cluster %s", v.Cluster.Name, v.Provider.Cluster.Name).
			WithAction("if these have lost their quorum, run 'pleiad cluster recover %s'", v.Provider.Cluster.Name)
	}
	return lifecycle.PlanRecovery(newCluster(&v), op)
}

// PlanRebuild is PlanRestore, because no restore needs the old control plane.
func (k Kind) PlanRebuild(v kind.View, b *model.ClusterBackup, origin kind.Origin) ([]string, error) {
	return k.PlanRestore(v, b, origin)
}

func reviveStep(n *node) plan.Step {
	return plan.Step{Title: "Continue as the only member of etcd", LogUnits: []string{"etcd.service", "kubelet.service"}, Command: &plan.Command{
		Argv: shell(reviveScript, n.Spec.Name, peerURL(n.Address()), endpointURL(n.Address())), TimeoutSeconds: reviveTimeout}}
}
