package model

// WorkloadOverview is what a Kubernetes cluster runs. Each list starts with what needs attention.
type WorkloadOverview struct {
	Workloads  []WorkloadSummary `json:"workloads"`
	Pods       []PodSummary      `json:"pods"`
	Warnings   []WarningEvent    `json:"warnings" doc:"Events of the type Warning, the newest first."`
	Incomplete bool              `json:"incomplete,omitempty" doc:"Whether the cluster has more objects than the lists."`
}

// WorkloadSummary is a Deployment, a StatefulSet, a DaemonSet or a Job.
type WorkloadSummary struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Ready     int    `json:"ready" doc:"Pods that are ready or, in a Job, have succeeded."`
	Wanted    int    `json:"wanted"`
	Troubled  bool   `json:"troubled,omitempty" doc:"Whether pods are missing, or the Job has failed."`
}

// PodSummary is a pod.
type PodSummary struct {
	Namespace  string   `json:"namespace"`
	Name       string   `json:"name"`
	Node       string   `json:"node,omitempty"`
	Status     string   `json:"status" doc:"The pod's phase, or why it does not run, such as CrashLoopBackOff."`
	Troubled   bool     `json:"troubled,omitempty" doc:"Whether the pod is neither ready nor complete."`
	Restarts   int      `json:"restarts"`
	Containers []string `json:"containers" doc:"Names of the containers, starting with one that fails."`
}

// WarningEvent is a problem that Kubernetes has recorded.
type WarningEvent struct {
	Time      int64  `json:"time" doc:"When it last happened, in milliseconds since the Unix epoch."`
	Namespace string `json:"namespace,omitempty"`
	Object    string `json:"object" doc:"Kind and name, such as Pod/web-0."`
	Reason    string `json:"reason"`
	Message   string `json:"message"`
	Count     int    `json:"count"`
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
	Name      string `json:"name"`
	State     string `json:"state" doc:"pending or firing."`
	Severity  string `json:"severity,omitempty"`
	Summary   string `json:"summary,omitempty"`
	SinceTime int64  `json:"sinceTime" doc:"Milliseconds since the Unix epoch."`
}
