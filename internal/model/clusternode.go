package model

import "time"

// Operations of the tasks that users start for one node of a cluster.
const (
	OpRestartNode = "RESTART_NODE"
	OpReplaceNode = "REPLACE_NODE"
)

// OptionSuccessor is the key in Step.Options of the name of the node that replaces another.
const OptionSuccessor = "successor"

// CallRevision is the NodeRevision from which a node serves logs and shells.
const CallRevision = 4

// Limits of the lines that one request reads from a log.
const (
	DefaultLogLines = 200
	MaxLogLines     = 100000
)

// ClusterNode is a node with what its cluster knows about it.
type ClusterNode struct {
	ID                string   `json:"id" doc:"Id of the node's VM."`
	Name              string   `json:"name"`
	ClusterID         string   `json:"clusterId"`
	Role              string   `json:"role"`
	Duty              string   `json:"duty,omitempty" doc:"What the node does at present, such as primary or standby."`
	Pool              string   `json:"pool,omitempty"`
	Address           string   `json:"address,omitempty"`
	Host              string   `json:"host,omitempty"`
	Version           string   `json:"version,omitempty" doc:"Version of the node's image."`
	Readiness         string   `json:"readiness" enum:"Ready,NotReady,Unknown"`
	Problem           string   `json:"problem,omitempty" doc:"Why the node does not work, or what it is busy with."`
	LastHeartbeatTime int64    `json:"lastHeartbeatTime,omitempty" doc:"Milliseconds since the Unix epoch."`
	Units             []string `json:"units,omitempty" doc:"Services whose logs are most likely to explain a problem. The node has more."`

	Programs []ProgramRestarts `json:"programs,omitempty" doc:"Programs that have been restarted after they had ended by themselves."`
}

// ProgramRestarts says how a program on a node has fared.
type ProgramRestarts struct {
	Name      string `json:"name"`
	Restarts  int    `json:"restarts" doc:"Since the node's boot for a service, and since its last change for a static pod."`
	Crashing  bool   `json:"crashing,omitempty" doc:"Whether it keeps crashing."`
	LastWords string `json:"lastWords,omitempty" doc:"The line of its log that most likely says why it last ended."`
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
	Force bool `json:"force,omitempty" doc:"Restart the node even if its cluster loses a quorum until the node is back."`
}

// NodeReplaceSpec has the options of a replacement.
type NodeReplaceSpec struct {
	Force               bool `json:"force,omitempty" doc:"Ignore disruption budgets."`
	DrainTimeoutSeconds int  `json:"drainTimeoutSeconds,omitempty" minimum:"0" maximum:"86400" doc:"How long to wait for the drain of the node before the task fails. Default: 1800."`
}

// RunningRestart is the restart of a node that has not come back yet.
type RunningRestart struct {
	NodeID string `json:"nodeId"`
	// TaskID is the cluster's task, and VMTaskID the one that stops and starts the VM. That is empty
	// until the cluster can spare the node.
	TaskID   string `json:"taskId"`
	VMTaskID string `json:"vmTaskId"`
	// Agent identifies the run of the agent before the restart.
	Agent       string `json:"agent,omitempty"`
	StartedTime int64  `json:"startedTime"`
}

// SideTaskID returns the task of the cluster's action or restart, or "". Such a task leaves the cluster's
// state alone, but other changes must wait for it.
func (c *Cluster) SideTaskID() string {
	switch {
	case c.Action != nil:
		return c.Action.TaskID
	case c.Restart != nil:
		return c.Restart.TaskID
	}
	return ""
}

// BundleGaps is the file in a support bundle that says what could not be collected, and why.
const BundleGaps = "missing.txt"

// BundleName returns the name of a support bundle's folder. Its file adds ".tar.gz".
func BundleName(cluster string, at time.Time) string {
	return cluster + "-support-" + at.UTC().Format("20060102-150405")
}
