// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// HealthStatus is the server's verdict on a cluster, a host or a VM. Unlike the state, it follows what has been observed.
type HealthStatus string

// Values of HealthStatus.
const (
	HealthHealthy HealthStatus = "HEALTHY"
	// HealthDegraded is for an object that has a problem, but may still serve.
	HealthDegraded HealthStatus = "DEGRADED"
	HealthDown     HealthStatus = "DOWN"
	// HealthUnknown is for an object of which nobody can tell whether it serves.
	HealthUnknown HealthStatus = "UNKNOWN"
	// HealthPending is for a cluster that is being created or deleted.
	HealthPending HealthStatus = "PENDING"
)

// Health is computed for each answer, and never stored.
type Health struct {
	// Values: HEALTHY, DEGRADED, DOWN, UNKNOWN, PENDING.
	Status HealthStatus `json:"status"`
	// The first of the problems.
	Problem string `json:"problem,omitempty"`
	// What to do about that problem.
	Action string `json:"action,omitempty"`
	// Number of a cluster's nodes that are Ready.
	ReadyNodes int `json:"readyNodes,omitempty"`
	// Number of a cluster's nodes.
	Nodes int `json:"nodes,omitempty"`
}

// HealthSeverity says whether a finding about a cluster needs attention.
type HealthSeverity string

// Values of HealthSeverity. A cluster that has only notes is healthy.
const (
	HealthProblem HealthSeverity = "problem"
	HealthNote    HealthSeverity = "note"
)

// HealthFinding is one thing that is wrong with a cluster, or worth knowing.
type HealthFinding struct {
	// Values: problem, note.
	Severity HealthSeverity `json:"severity"`
	// One of task, condition, add-on, node, backup, key and undo.
	Kind string `json:"kind"`
	// The task's operation, the condition's type, or the name of the add-on or node.
	Subject string `json:"subject"`
	Message string `json:"message"`
	Action  string `json:"action"`
}

// HealthReport is the result of a cluster's check.
type HealthReport struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Healthy bool   `json:"healthy"`
	// The problems come first.
	Findings []HealthFinding `json:"findings"`
}
