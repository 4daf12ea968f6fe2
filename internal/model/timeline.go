package model

// MaxTimelineNodes is the number of nodes in a Timeline.
const MaxTimelineNodes = 50

// Timeline shows where the time of a task went.
type Timeline struct {
	StartTime    int64  `json:"startTime" doc:"When the task was requested."`
	EndTime      int64  `json:"endTime" doc:"When the task ended, or the present if it has not."`
	Spans        []Span `json:"spans" doc:"The task's steps, and then the work of each node in the order of its start."`
	OmittedNodes int    `json:"omittedNodes,omitempty" doc:"Number of nodes that are left out, because they finished before the last 50."`
}

// Span is one piece of work in a Timeline.
type Span struct {
	StartTime int64     `json:"startTime"`
	EndTime   int64     `json:"endTime"`
	Node      string    `json:"node,omitempty" doc:"Name of the node. Empty for a step of the task, whose title is its operation."`
	Title     string    `json:"title"`
	State     TaskState `json:"state" doc:"STARTED if the work had not finished at endTime."`
	Attempts  int       `json:"attempts,omitempty" doc:"Number of attempts, if there were several. The times are those of the last."`
}
