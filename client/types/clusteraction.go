// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterAction is something that users can ask a node of a cluster to do.
type ClusterAction struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	// Roles of the nodes that can run it. Default: all.
	Roles []string `json:"roles,omitempty"`
	// Duty that the node must have. Default: any.
	Duty string `json:"duty,omitempty"`
	// Whether the user must name the node. Otherwise Pleiad can choose one.
	NeedsNode bool `json:"needsNode,omitempty"`
	// Data that the action destroys, if any.
	Destroys string `json:"destroys,omitempty"`
}

// ClusterActionSpec asks for a ClusterAction.
type ClusterActionSpec struct {
	Name string `json:"name"`
	// Id or name of the node that runs the action.
	Node string `json:"node,omitempty"`
}
