// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterEvent is something that happened to a cluster.
type ClusterEvent struct {
	// Milliseconds since the Unix epoch.
	Time int64 `json:"time"`
	// Values: task, condition, node.
	Type string `json:"type"`
	// Values: info, warning, error.
	Level string `json:"level"`
	// The operation of the task, the type of the condition, or the name of the node.
	Subject string `json:"subject"`
	Message string `json:"message"`
	TaskID  string `json:"taskId,omitempty"`
	// Principal who asked for the task.
	User string `json:"user,omitempty"`
}
