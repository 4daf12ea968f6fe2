package model

// ClusterEvent is something that happened to a cluster.
type ClusterEvent struct {
	Time    int64  `json:"time" doc:"Milliseconds since the Unix epoch."`
	Type    string `json:"type" enum:"task,condition,node"`
	Level   string `json:"level" enum:"info,warning,error"`
	Subject string `json:"subject" doc:"The operation of the task, the type of the condition, or the name of the node."`
	Message string `json:"message"`
	TaskID  string `json:"taskId,omitempty"`
	User    string `json:"user,omitempty" doc:"Principal who asked for the task."`
}
