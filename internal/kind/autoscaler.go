package kind

import "github.com/pleiad/pleiad/internal/model"

// Autoscaler is a Kind whose pools can follow demand.
type Autoscaler interface {
	// Scale decides whether a pool of a cluster without a task should change its size. flavors has
	// the capacity of the pools' flavors by name, and memory is from the previous decision.
	Scale(v View, flavors map[string]model.Capacity, memory ScalingMemory) Scaling
}

// Scaling is the decision of an Autoscaler. At most one of Add and Remove is set.
type Scaling struct {
	// Pool is the pool to resize, or empty.
	Pool string
	// Add is the number of nodes to add, and Remove has the names of nodes to remove.
	Add    int
	Remove []string
	// Condition explains the decision. It is empty if nothing is known yet.
	Condition model.Condition
	Memory    ScalingMemory
}

// ScalingMemory is what the controller stores for an Autoscaler between decisions.
type ScalingMemory struct {
	// IdleSince is when each node became unneeded, in milliseconds since the Unix epoch.
	IdleSince map[string]int64 `json:"idleSince,omitempty"`
	// Allocatable has the resources that a node of each pool last offered to workloads.
	Allocatable map[string]map[string]int64 `json:"allocatable,omitempty"`
	// Shapes identifies the flavor and the settings that each pool had then.
	Shapes map[string]string `json:"shapes,omitempty"`
}
