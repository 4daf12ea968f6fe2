package model

// OpRunAction is the operation of a task that runs a ClusterAction.
const OpRunAction = "RUN_CLUSTER_ACTION"

// DutyPrimary is the VM.Duty of the node whose interruption clients notice most. Changes reach it last.
const DutyPrimary = "primary"

// ClusterAction is something that users can ask a node of a cluster to do.
type ClusterAction struct {
	Name        string   `json:"name" example:"switchover"`
	Description string   `json:"description"`
	Roles       []string `json:"roles,omitempty" doc:"Roles of the nodes that can run it. Default: all."`
	Duty        string   `json:"duty,omitempty" doc:"Duty that the node must have. Default: any."`
	NeedsNode   bool     `json:"needsNode,omitempty" doc:"Whether the user must name the node. Otherwise Pleiad can choose one."`
	Destroys    string   `json:"destroys,omitempty" doc:"Data that the action destroys, if any."`
}

// ClusterActionSpec asks for a ClusterAction.
type ClusterActionSpec struct {
	Name string `json:"name" minLength:"1" maxLength:"63" example:"switchover"`
	Node string `json:"node,omitempty" maxLength:"63" doc:"Id or name of the node that runs the action."`
}

// RunningAction is a ClusterAction that a node is running.
type RunningAction struct {
	Name   string `json:"name"`
	NodeID string `json:"nodeId"`
	TaskID string `json:"taskId"`
	// Import is set for ActionImport.
	Import *RunningImport `json:"import,omitempty"`
}
