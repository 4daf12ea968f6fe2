package vms

import (
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// BeginNodeRestart stores the task that restarts the VM of a cluster's node. The node gets time to boot,
// so that it is not replaced meanwhile.
func BeginNodeRestart(b tasks.Base, tx *store.Tx, clusterID, id string) (taskID string, _ error) {
	v, err := idleVM(tx, b.Store, clusterID, id, opRestart)
	if err != nil {
		return "", err
	}
	if v.PowerOff {
		return "", stateError(v, opRestart, "it must stay off, because another node replaces it").WithAction("wait until it has been removed")
	}
	task := b.NewTask(opRestart, model.Entity{ID: id, Kind: "vm"}, opRestart)
	if err := tasks.SetProject(tx, task, v.ProjectID); err != nil {
		return "", err
	}
	v.TaskID, v.RestartedTime = task.ID, b.Now()
	return task.ID, errors.Join(store.VMs.Put(tx, v), store.Tasks.Put(tx, task))
}
