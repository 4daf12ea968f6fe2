package lifecycle

import (
	"github.com/pleiad/pleiad/internal/model"
)

// conditionResources is False while a node is under pressure. There is no remedy, because a restart or
// a new node would get the same work.
const conditionResources = "NodeResources"

// Pressure is a resource that a node is about to run out of.
type Pressure struct {
	Node string
	// Reason is Kubernetes' word for it, such as MemoryPressure.
	Reason string
}

var pressures = map[string]struct{ name, advice string }{
	"DiskPressure":   {"disk pressure", "delete or limit the workloads that fill the node's root disk; see /manual/use/repair on the server"},
	"MemoryPressure": {"memory pressure", "limit the memory of the workloads, add nodes, or run 'pleiad cluster update NAME --vm-flavor FLAVOR'"},
	"PIDPressure":    {"process pressure", "stop or limit the workload that starts so many processes or threads"},
}

// PressureConditions names the nodes that are under pressure. There is no condition if none has ever been.
func PressureConditions(c *Cluster, all []Pressure, sight Sight) []model.Condition {
	cond := model.Condition{Type: conditionResources, Status: "True", Reason: "Enough", Message: "no node is under pressure"}
	var clauses []string
	for _, p := range all {
		words, known := pressures[p.Reason]
		if !known {
			continue
		}
		if len(clauses) == 0 {
			cond.Status, cond.Reason, cond.Action = "False", p.Reason, words.advice
		}
		clauses = append(clauses, p.Node+" is under "+words.name)
	}
	switch {
	case len(clauses) > 0:
		cond.Message = listOf(clauses)
		return []model.Condition{cond}
	case model.ConditionOf(c.View.Cluster.Conditions, conditionResources).Type == "":
		return nil
	}
	return c.Observed(conditionResources, sight, func(string) model.Condition { return cond })
}
