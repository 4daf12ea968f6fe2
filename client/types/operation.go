// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeTaskCanceled is the error of a task that a user has canceled.
const CodeTaskCanceled Code = "TaskCanceled"

// ClusterOperation is something that a cluster is doing, or that waits for its turn.
type ClusterOperation struct {
	Operation string `json:"operation"`
	Title     string `json:"title"`
	// Omitted for work that Pleiad has started, such as a repair or an evacuation.
	TaskID string `json:"taskId,omitempty"`
	Detail string `json:"detail,omitempty"`
	// Names of the first 100 nodes that it has taken down, or is replacing.
	Nodes []string `json:"nodes,omitempty"`
	// Title of the operation that it is waiting for.
	WaitsFor string `json:"waitsFor,omitempty"`
}
