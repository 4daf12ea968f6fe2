// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Timeline shows where the time of a task went.
type Timeline struct {
	// When the task was requested.
	StartTime int64 `json:"startTime"`
	// When the task ended, or the present if it has not.
	EndTime int64 `json:"endTime"`
	// The task's steps, and then the work of each node in the order of its start.
	Spans []Span `json:"spans"`
	// Number of nodes that are left out, because they finished before the last 50.
	OmittedNodes int `json:"omittedNodes,omitempty"`
}

// Span is one piece of work in a Timeline.
type Span struct {
	StartTime int64 `json:"startTime"`
	EndTime   int64 `json:"endTime"`
	// Name of the node. Empty for a step of the task, whose title is its operation.
	Node  string `json:"node,omitempty"`
	Title string `json:"title"`
	// STARTED if the work had not finished at endTime.
	State TaskState `json:"state"`
	// Number of attempts, if there were several. The times are those of the last.
	Attempts int `json:"attempts,omitempty"`
}
