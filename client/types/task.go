// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// TaskState is the state of a task or of one of its steps.
type TaskState string

// States of tasks and steps, as in Photon's API.
const (
	TaskQueued    TaskState = "QUEUED"
	TaskStarted   TaskState = "STARTED"
	TaskCompleted TaskState = "COMPLETED"
	TaskError     TaskState = "ERROR"
)

// Finished reports whether the state is final.
func (s TaskState) Finished() bool { return s == TaskCompleted || s == TaskError }

// Entity identifies the object of a task.
type Entity struct {
	ID   string `json:"id"`
	Kind string `json:"kind"`
}

// Task is an operation that a user requested. It completes when the requested state is
// reached.
type Task struct {
	ID        string    `json:"id"`
	Kind      string    `json:"kind"`
	SelfLink  string    `json:"selfLink,omitempty"`
	Operation string    `json:"operation"`
	State     TaskState `json:"state"`
	Entity    Entity    `json:"entity"`
	// Name of the object when the task was created.
	EntityName string `json:"entityName,omitempty"`
	QueuedTime int64  `json:"queuedTime"`
	// StartedTime and EndTime are 0 until the task has started or ended.
	StartedTime int64 `json:"startedTime,omitempty"`
	EndTime     int64 `json:"endTime,omitempty"`
	// Steps are sorted by Sequence.
	Steps []Step `json:"steps"`
	// ResourceProperties is the result of some tasks, e.g. a VM's networks.
	ResourceProperties any `json:"resourceProperties,omitempty"`
	// ProjectID and TenantID are the owners, used to filter lists.
	ProjectID string `json:"projectId,omitempty"`
	TenantID  string `json:"tenantId,omitempty"`
	// Principal who asked for the task. Empty if Pleiad started it.
	RequestedBy string `json:"requestedBy,omitempty"`
}

// OptionChange is an option of one of a task's steps. It describes in words what the task changes.
const OptionChange = "change"

// Step is a part of a task.
type Step struct {
	Sequence    int               `json:"sequence"`
	Operation   string            `json:"operation"`
	State       TaskState         `json:"state"`
	QueuedTime  int64             `json:"queuedTime"`
	StartedTime int64             `json:"startedTime,omitempty"`
	EndTime     int64             `json:"endTime,omitempty"`
	Errors      []Error           `json:"errors,omitempty"`
	Warnings    []Error           `json:"warnings,omitempty"`
	Options     map[string]string `json:"options,omitempty"`
	// Progress describes what the step is doing now, in words.
	Progress string `json:"progress,omitempty"`
}
