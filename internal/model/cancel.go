package model

import "strings"

// CodeTaskCanceled is the error of a task that a user has canceled.
const CodeTaskCanceled Code = "TaskCanceled"

// OpCancel is the operation of a task that undoes the work of a canceled one.
const OpCancel = "CANCEL_TASK"

// Operations whose tasks users can cancel.
const (
	OpCreateCluster        = "CREATE_CLUSTER"
	OpResizeCluster        = "RESIZE_CLUSTER"
	OpChangeClusterVersion = "CHANGE_CLUSTER_VERSION"
	OpResumeCluster        = "RESUME_CLUSTER"
	OpCreateBackup         = "CREATE_BACKUP"
	OpCreateVM             = "CREATE_VM"
	OpCreateDisk           = "CREATE_DISK"
	OpEnterMaintenance     = "ENTER_MAINTENANCE_MODE"
)

// cancelEffects says what canceling does, by operation.
var cancelEffects = map[string]string{
	OpCreateCluster:        "delete the cluster",
	OpResizeCluster:        "return the cluster to its previous size",
	OpChangeClusterVersion: "stop replacing the cluster's nodes",
	OpResumeCluster:        "stop the work that it resumed",
	OpUpdateCluster:        "return the cluster to its previous settings and flavors",
	OpRunAction:            "interrupt the action, and leave what it has done",
	OpRestartNode:          "stop waiting for the node, which restarts anyway",
	OpReplaceNode:          "keep the old node, unless it has begun to leave",
	OpRollOutImage:         "start no more upgrades, and let the running ones finish",
	OpCreateBackup:         "discard the backup",
	OpCreateVM:             "delete the VM",
	OpCreateDisk:           "delete the disk",
	OpEnterMaintenance:     "return the host to service",
}

// CancelEffect says what canceling the task would do, such as "delete the VM". If the task cannot
// be canceled, the error says why, and what to do instead.
func (t *Task) CancelEffect() (string, error) {
	why, next := "it cannot be interrupted safely", "wait until it ends"
	switch effect := cancelEffects[t.Operation]; {
	case t.State == TaskError && t.Entity.Kind == "cluster":
		why, next = "it has already ended", "see 'pleiad cluster show CLUSTER'; to undo a failed change, resize the cluster or change its version again"
	case t.State.Finished():
		why, next = "it has already ended", "see its result with 'pleiad task show "+t.ID+"'"
	case effect != "":
		return effect, nil
	case strings.HasPrefix(t.Operation, "DELETE_"):
		why = "a deletion cannot be undone"
	case t.Operation == OpRestore:
		why, next = "the restore has begun to replace the control plane", "wait until it ends, or restore another backup"
	case t.Operation == OpRecover:
		why = "the recovery has given up the cluster's former nodes"
	case t.Operation == OpCancel:
		why, next = "it undoes a canceled task", "wait until it ends, or supersede it with a resize or a change of version"
	case t.Entity.Kind == "image":
		next = "wait until it ends, or delete the image"
	}
	return "", Errorf(CodeStateError, "task %s (%s) cannot be canceled: %s", t.ID, t.Operation, why).
		With("id", t.ID).With("kind", "task").With("state", string(t.State)).WithAction("%s", next)
}
