package model

import (
	"fmt"
	"strings"
)

// CodeWorkloadsStopped warns that workloads do not run after a task.
const CodeWorkloadsStopped Code = "WorkloadsStopped"

// Limits of the lists in a WorkloadCheck.
const (
	MaxIdleWorkloads = 200
	MaxWorkloadName  = 200 // bytes
)

// WorkloadCheck compares the users' workloads before and after a change of their cluster.
type WorkloadCheck struct {
	Idle    []string `json:"idle,omitempty" doc:"Workloads that did not run before the change."`
	TaskID  string   `json:"taskId,omitempty" doc:"Task that has looked at them again."`
	Stopped []string `json:"stopped,omitempty" doc:"Other workloads that did not run then."`
}

// Warning names the workloads that have stopped. It is nil if there are none.
func (w *WorkloadCheck) Warning() *Error {
	const named = 10
	if len(w.Stopped) == 0 {
		return nil
	}

	names := strings.Join(w.Stopped[:min(len(w.Stopped), named)], ", ")
	if more := len(w.Stopped) - named; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return Errorf(CodeWorkloadsStopped, "all nodes work, but these workloads do not run after the task: %s", names).
		WithAction("unless they are still starting, check whether they need a node's labels or files, a volume, or more room")
}
