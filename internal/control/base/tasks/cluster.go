package tasks

import (
	"cmp"
	"fmt"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// PutWithCluster stores a new task of a cluster, and the cluster.
func PutWithCluster(tx *store.Tx, t *model.Task, cl *model.Cluster) error {
	if err := SetProject(tx, t, cl.ProjectID); err != nil {
		return err
	}
	if err := store.Clusters.Put(tx, cl); err != nil {
		return err
	}
	return store.Tasks.Put(tx, t)
}

// CheckIdle refuses an operation on a cluster that has a task, an action or a restart, or has never worked.
func CheckIdle(r store.Reader, cl *model.Cluster, operation string) error {
	id := cmp.Or(cl.TaskID, cl.SideTaskID())
	if id == "" {
		return CheckWorked(cl, operation)
	}
	t, err := store.Lookup(r, store.Tasks, id, model.CodeTaskNotFound)
	if err != nil {
		return err
	}
	refusal := ClusterStateError(cl, operation, "cluster %s is busy with %s", cl.Name, t.Operation).WithAction("wait with 'pleiad task monitor %s'", id)
	if _, err := t.CancelEffect(); err == nil && t.Operation != model.OpCreateCluster {
		refusal.Action += ", or cancel that task"
	}
	return refusal
}

// CheckWorked refuses an operation on a cluster that has never worked, is being deleted, or has no tenant yet.
func CheckWorked(cl *model.Cluster, operation string) error {
	switch {
	case cl.State == model.ClusterPendingDelete:
		return ClusterStateError(cl, operation, "cluster %s is being deleted", cl.Name).WithAction("follow it with 'pleiad task monitor %s'", cl.TaskID)
	case cl.Warm:
		return ClusterStateError(cl, operation, "cluster %s is in a warm pool", cl.Name).WithAction("claim it with 'pleiad cluster create'")
	case cl.Endpoint == "" || cl.State == model.ClusterFatalError:
		return ClusterStateError(cl, operation, "cluster %s is %s, and is not up", cl.Name, cl.State).
			WithAction("%s", UntilReady(cl))
	}
	return nil
}

// UntilReady says how a cluster becomes READY. Waiting helps only while it has a task.
func UntilReady(cl *model.Cluster) string {
	switch {
	case cl.State == model.ClusterPendingDelete, cl.State == model.ClusterFatalError:
		return "use another cluster, because this one will not work again"
	case cl.TaskID != "":
		return "wait for its task with 'pleiad task monitor " + cl.TaskID + "'"
	case cl.State != model.ClusterRecoverableError:
		return "see what it needs with 'pleiad cluster check " + cl.Name + "'"
	}
	advice := fmt.Sprintf("see why its task failed with 'pleiad cluster check %s', and then run 'pleiad cluster resume %[1]s'", cl.Name)
	if cl.Endpoint == "" {
		advice += "; for another image or size, run 'pleiad cluster delete " + cl.Name + "' and create it again"
	}
	return advice
}
