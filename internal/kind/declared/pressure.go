package declared

import (
	_ "embed"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

//go:embed scripts/pressure.sh
var pressureScript string

const observePressure = "pressure"

// pressureObservation watches a node's memory and processes. Its disks have a condition of their own.
var pressureObservation = plan.Observation{ID: observePressure, IntervalSeconds: lifecycle.ObserveEvery, Argv: shell(pressureScript, "/")}

func pressureConditions(c *cluster) []model.Condition {
	var all []lifecycle.Pressure
	watched := c.Wanted.Where(func(n *node) bool { return lifecycle.HasReported(n) && n.Observes(observePressure) })
	for _, n := range watched {
		for reason := range strings.FieldsSeq(n.Look(observePressure).Output) {
			all = append(all, lifecycle.Pressure{Node: n.Spec.Name, Reason: reason})
		}
	}
	return lifecycle.PressureConditions(c.Cluster, all, watched.WorstSight(observePressure))
}
