package model

// CodeTaskCanceled is the error of a task that a user has canceled.
const CodeTaskCanceled Code = "TaskCanceled"

// OpCancel is the operation of a task that undoes the work of a canceled one.
const OpCancel = "CANCEL_TASK"

// Operations of tasks. Package operation says more about each.
const (
	OpCreateCluster        = "CREATE_CLUSTER"
	OpResizeCluster        = "RESIZE_CLUSTER"
	OpChangeClusterVersion = "CHANGE_CLUSTER_VERSION"
	OpResumeCluster        = "RESUME_CLUSTER"
	OpDeleteCluster        = "DELETE_CLUSTER"
	OpCreateBackup         = "CREATE_BACKUP"
	OpCreateVM             = "CREATE_VM"
	OpCreateDisk           = "CREATE_DISK"
	OpEnterMaintenance     = "ENTER_MAINTENANCE_MODE"
)

// ClusterOperation is something that a cluster is doing, or that waits for its turn.
type ClusterOperation struct {
	Operation string   `json:"operation" example:"CHANGE_CLUSTER_VERSION"`
	Title     string   `json:"title" example:"upgrade"`
	TaskID    string   `json:"taskId,omitempty" doc:"Omitted for work that Pleiad has started, such as a repair or an evacuation."`
	Detail    string   `json:"detail,omitempty" example:"db-server-0 is being replaced by db-server-3, because it must leave host h1"`
	Nodes     []string `json:"nodes,omitempty" doc:"Names of the first 100 nodes that it has taken down, or is replacing."`
	WaitsFor  string   `json:"waitsFor,omitempty" doc:"Title of the operation that it is waiting for."`
}

// String returns the title with the detail.
func (o ClusterOperation) String() string {
	if o.Detail == "" {
		return o.Title
	}
	return o.Title + " (" + o.Detail + ")"
}

// Change describes in words what the task changes, or returns "".
func (t *Task) Change() string {
	if len(t.Steps) == 0 {
		return ""
	}
	return t.Steps[0].Options[OptionChange]
}
