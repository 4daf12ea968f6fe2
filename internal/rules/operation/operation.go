// Package operation declares what can happen to a cluster, and which of these things can happen at once.
//
// [All] is the registry: each operation has one entry, from which its title, its cancellation and the permission for that
// follow. Its class is its row and its column in the table of conflicts. [Running] reads from a cluster what it is doing.
//
// The package is pure.
package operation

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Operation is an entry of the registry.
type Operation struct {
	// Name is that of model.Task.Operation or model.Disruption.Operation.
	Name string
	// Title is a noun for users, such as "upgrade".
	Title string
	// Class is empty for an operation that is not about one cluster.
	Class Class
	// Route starts the operation. Canceling it needs the same permission. Pleiad starts those without one.
	Route string
	// Cancel says what canceling does. If that is impossible, Lasts says why, and Instead what to do.
	Cancel, Lasts, Instead string
}

// All are the operations on clusters, and the others that users can cancel.
var All = []Operation{
	{Name: model.OpCreateCluster, Title: "creation", Class: Creation, Route: "POST /v1/projects/{id}/clusters",
		Cancel: "delete the cluster"},
	{Name: model.OpResizeCluster, Title: "resize", Class: Resize, Route: "POST /v1/clusters/{id}/resize",
		Cancel: "return the cluster to its previous size"},
	{Name: model.OpChangeClusterVersion, Title: "upgrade", Class: Upgrade, Route: "POST /v1/clusters/{id}/change_version",
		Cancel: "stop replacing the cluster's nodes"},
	{Name: model.OpUpdateCluster, Title: "update", Class: Change, Route: "PATCH /v1/clusters/{id}",
		Cancel: "return the cluster to its previous settings and flavors"},
	{Name: model.OpReplaceNode, Title: "replacement", Class: Change, Route: "POST /v1/clusters/{id}/nodes/{node}/replace",
		Cancel: "keep the old node, unless it has begun to leave"},
	{Name: model.OpRestartNode, Title: "restart", Class: Restart, Route: "POST /v1/clusters/{id}/nodes/{node}/restart",
		Cancel: "stop waiting for the node, which restarts anyway once it has begun to"},
	{Name: model.OpRunAction, Title: "action", Class: Action, Route: "POST /v1/clusters/{id}/actions",
		Cancel: "interrupt the action, and leave what it has done"},
	{Name: model.OpRotateKeys, Title: "key rotation", Class: Rotation, Route: "POST /v1/clusters/{id}/keys/rotate",
		Cancel: "restart no more nodes, and leave the keys at their stages"},
	{Name: model.OpCheckUpgrade, Title: "upgrade check", Class: Check, Route: "POST /v1/clusters/{id}/check_upgrade"},
	{Name: model.OpCreateBackup, Title: "backup", Class: Backup, Route: "POST /v1/clusters/{id}/backups",
		Cancel: "discard the backup"},
	{Name: model.OpTestRestore, Title: "restore test", Class: Test, Route: "POST /v1/clusters/{id}/restore_tests", Cancel: "stop the test"},
	{Name: model.OpRestore, Title: "restore", Class: Restore, Route: "POST /v1/clusters/{id}/restore",
		Lasts: "the restore has begun to replace the control plane", Instead: "wait until it ends, or restore another backup"},
	{Name: model.OpRecover, Title: "recovery", Class: Restore, Route: "POST /v1/clusters/{id}/recovery",
		Lasts: "the recovery has given up the cluster's former nodes"},
	{Name: model.OpResumeCluster, Title: "resumption", Class: Resume, Route: "POST /v1/clusters/{id}/resume",
		Cancel: "stop the work that it resumed"},
	{Name: model.OpCancel, Title: "cancellation", Class: Undo, Route: "POST /v1/tasks/{id}/cancel",
		Lasts: "it undoes a canceled task", Instead: "wait until it ends, or supersede it with a resize or a change of version"},
	{Name: model.OpDeleteCluster, Title: "deletion", Class: Deletion, Route: "DELETE /v1/clusters/{id}"},

	{Name: model.OpEvacuateNode, Title: "evacuation", Class: Background},
	{Name: model.OpRepairNode, Title: "repair", Class: Background},
	{Name: model.OpReconfigureNode, Title: "reconfiguration", Class: Background},

	{Name: model.OpEnterMaintenance, Title: "evacuation of a host", Route: "POST /v1/hosts/{id}/enter_maintenance",
		Cancel: "return the host to service"},
	{Name: model.OpTryHost, Title: "trial of a host", Route: "POST /v1/hosts/{id}/trial", Cancel: "delete the trial node"},
	{Name: model.OpRollOutImage, Title: "rollout of an image", Route: "POST /v1/images/{id}/roll_out",
		Cancel: "start no more upgrades, and let the running ones finish"},
	{Name: model.OpCreateVM, Title: "creation of a VM", Route: "POST /v1/projects/{id}/vms", Cancel: "delete the VM"},
	{Name: model.OpCreateDisk, Title: "creation of a disk", Route: "POST /v1/projects/{id}/disks", Cancel: "delete the disk"},
	{Name: model.OpBackUpData, Title: "backup of a VM or a disk", Route: "POST /v1/vms/{id}/backups", Cancel: "discard the backup"},
	{Name: model.OpRestoreData, Title: "restore of a VM, a disk or volumes", Route: "POST /v1/data-backups/{id}/restore",
		Cancel: "stop it, unless it has begun to replace the original"},
}

// Named returns an operation's entry. One that is not registered, such as that of a later release, is treated like an update.
func Named(name string) Operation {
	if i := slices.IndexFunc(All, func(o Operation) bool { return o.Name == name }); i >= 0 {
		return All[i]
	}
	return Operation{Name: name, Title: name, Class: Change}
}

// CancelEffect says what canceling a task would do, such as "delete the VM". If the task cannot be canceled,
// the error says why, and what to do instead.
func CancelEffect(t *model.Task) (string, error) {
	why, next := "it cannot be interrupted safely", "wait until it ends"
	switch op := Named(t.Operation); {
	case t.State == model.TaskError && t.Entity.Kind == "cluster":
		why = "it has already ended"
		next = "see 'pleiad cluster show CLUSTER'; to undo a failed change, resize the cluster or change its version again"
	case t.State.Finished():
		why, next = "it has already ended", "see its result with 'pleiad task show "+t.ID+"'"
	case op.Cancel != "":
		return op.Cancel, nil
	case op.Lasts != "":
		why, next = op.Lasts, cmp.Or(op.Instead, next)
	case strings.HasPrefix(t.Operation, "DELETE_"):
		why = "a deletion cannot be undone"
	case t.Entity.Kind == "image":
		next = "wait until it ends, or delete the image"
	}

	return "", model.Errorf(model.CodeStateError, "task %s (%s) cannot be canceled: %s", t.ID, t.Operation, why).
		With("id", t.ID).With("kind", "task").With("state", string(t.State)).WithAction("%s", next)
}
