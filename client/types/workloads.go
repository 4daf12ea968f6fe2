// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// WorkloadOverview is what a Kubernetes cluster runs. Each list starts with what needs attention.
type WorkloadOverview struct {
	Workloads []WorkloadSummary `json:"workloads"`
	Pods      []PodSummary      `json:"pods"`
	// Events of the type Warning, the newest first.
	Warnings []WarningEvent `json:"warnings"`
	// Whether the cluster has more objects than the lists.
	Incomplete bool `json:"incomplete,omitempty"`
}

// WorkloadSummary is a Deployment, a StatefulSet, a DaemonSet or a Job.
type WorkloadSummary struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// Pods that are ready or, in a Job, have succeeded.
	Ready  int `json:"ready"`
	Wanted int `json:"wanted"`
	// Whether pods are missing, or the Job has failed.
	Troubled bool `json:"troubled,omitempty"`
}

// PodSummary is a pod.
type PodSummary struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Node      string `json:"node,omitempty"`
	// The pod's phase, or why it does not run, such as CrashLoopBackOff.
	Status string `json:"status"`
	// Whether the pod is neither ready nor complete.
	Troubled bool `json:"troubled,omitempty"`
	Restarts int  `json:"restarts"`
	// Names of the containers, starting with one that fails.
	Containers []string `json:"containers"`
}

// WarningEvent is a problem that Kubernetes has recorded.
type WarningEvent struct {
	// When it last happened, in milliseconds since the Unix epoch.
	Time      int64  `json:"time"`
	Namespace string `json:"namespace,omitempty"`
	// Kind and name, such as Pod/web-0.
	Object  string `json:"object"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Count   int    `json:"count"`
}

// PodLogQuery selects the end of a container's log.
type PodLogQuery struct {
	Namespace, Pod string
	// Container may be empty if the pod has only one.
	Container string
	// Previous selects the run before the last restart.
	Previous bool
}

// PodLog is the end of a container's log.
type PodLog struct {
	Text string `json:"text"`
}

// ClusterAlert is an alert about a cluster in its project's monitoring store.
type ClusterAlert struct {
	Name string `json:"name"`
	// pending or firing.
	State    string `json:"state"`
	Severity string `json:"severity,omitempty"`
	Summary  string `json:"summary,omitempty"`
	// Milliseconds since the Unix epoch.
	SinceTime int64 `json:"sinceTime"`
}
