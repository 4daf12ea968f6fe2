package health

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

const conditionNodesReady = "NodesReady"

// Readiness says whether a node can do its work in the cluster.
type Readiness string

// The readiness of a node.
const (
	NodeReady    Readiness = "Ready"
	NodeNotReady Readiness = "NotReady"
	NodeUnknown  Readiness = "Unknown"
)

// ReadinessOf returns the readiness of a node of an observed cluster. A running VM alone proves nothing.
func ReadinessOf(cl *model.Cluster, node *model.VM) Readiness {
	nodes, listed := model.ConditionOf(cl.Conditions, conditionNodesReady), slices.Contains(cl.NotReadyNodes, node.Name)
	// While the control plane is observed, one silent node says nothing about the others.
	onlyOthersSilent := nodes.Reason == "NodeSilent" && !listed && model.ConditionOf(cl.Conditions, conditionControlPlane).Status == True
	switch {
	case node.State != model.VMStarted || node.Deleting:
		return NodeNotReady
	case nodes.Status != True && nodes.Status != False && !onlyOthersSilent:
		return NodeUnknown
	case listed:
		return NodeNotReady
	case len(cl.NotReadyNodes) >= model.MaxNotReadyNodes: // the list may be incomplete
		return NodeUnknown
	}
	return NodeReady
}
