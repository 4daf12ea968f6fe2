// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterNode is a node with what its cluster knows about it.
type ClusterNode struct {
	// Id of the node's VM.
	ID        string `json:"id"`
	Name      string `json:"name"`
	ClusterID string `json:"clusterId"`
	Role      string `json:"role"`
	// What the node does at present, such as primary or standby.
	Duty    string `json:"duty,omitempty"`
	Pool    string `json:"pool,omitempty"`
	Address string `json:"address,omitempty"`
	Host    string `json:"host,omitempty"`
	// Version of the node's image.
	Version string `json:"version,omitempty"`
	// Values: Ready, NotReady, Unknown.
	Readiness string `json:"readiness"`
	// Why the node does not work, or what it is busy with.
	Problem string `json:"problem,omitempty"`
	// Milliseconds since the Unix epoch.
	LastHeartbeatTime int64 `json:"lastHeartbeatTime,omitempty"`
	// Services whose logs are most likely to explain a problem. The node has more.
	Units []string `json:"units,omitempty"`
	// Programs that have been restarted after they had ended by themselves.
	Programs []ProgramRestarts `json:"programs,omitempty"`
}

// ProgramRestarts says how a program on a node has fared.
type ProgramRestarts struct {
	Name string `json:"name"`
	// Since the node's boot for a service, and since its last change for a static pod.
	Restarts int `json:"restarts"`
	// Whether it keeps crashing.
	Crashing bool `json:"crashing,omitempty"`
	// The line of its log that most likely says why it last ended.
	LastWords string `json:"lastWords,omitempty"`
}

// NodeLogQuery selects lines of a node's log.
type NodeLogQuery struct {
	// Unit is a systemd unit, or another of ClusterNode.Units. Empty means the whole journal.
	Unit string
	// Lines is the number of lines from the end. 0 means DefaultLogLines, or MaxLogLines with SinceTime.
	Lines int
	// SinceTime leaves out older lines, unless it is 0. It is in milliseconds since the Unix epoch.
	SinceTime int64
	// Follow continues with new lines.
	Follow bool
}

// NodeShellQuery says what to run on a node.
type NodeShellQuery struct {
	// Command is a program and its arguments. If it is empty, the node starts a login shell.
	Command []string
	// Terminal, if set, gives the program a terminal of this size. It then has no separate standard error.
	Terminal *ConsoleSize
}

// NodeRestartSpec has the options of a restart.
type NodeRestartSpec struct {
	// Restart the node even if its cluster loses a quorum until the node is back.
	Force bool `json:"force,omitempty"`
}

// NodeReplaceSpec has the options of a replacement.
type NodeReplaceSpec struct {
	// Ignore disruption budgets.
	Force bool `json:"force,omitempty"`
	// How long to wait for the drain of the node before the task fails. Default: 1800.
	DrainTimeoutSeconds int `json:"drainTimeoutSeconds,omitempty"`
}
