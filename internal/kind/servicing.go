package kind

import "github.com/pleiad/pleiad/internal/model"

// Serviceable is a Kind or an Operator that knows whether a cluster can spare a node.
type Serviceable interface {
	// Service returns what the kind knows about the nodes of a view, by id.
	Service(v View) map[string]NodeService
}

// ServiceOf asks a kind, or its operator, about the nodes of a view. It returns nil if neither is Serviceable.
func ServiceOf(k Kind, v View) map[string]NodeService {
	var source any = k
	if operable, ok := k.(Operable); ok {
		source = operable.Operator()
	}
	if s, ok := source.(Serviceable); ok && v.Image != nil {
		return s.Service(v)
	}
	return nil
}

// NodeService is what a user who looks after a node needs to know.
type NodeService struct {
	// Problem says why the node does not work, or what it is busy with. It is empty if the node works.
	Problem string
	// RestartRisk and ReplaceRisk are errors for users, if the cluster cannot spare the node now.
	RestartRisk, ReplaceRisk error
	// Programs are those that have been restarted.
	Programs []model.ProgramRestarts
	// LogFiles has glob patterns for the logs that are not in the journal, by the name of their program.
	LogFiles map[string]string
}
