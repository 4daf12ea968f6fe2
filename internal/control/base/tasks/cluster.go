package tasks

import (
	"context"
	"fmt"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/operation"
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

// Running returns a cluster's operations.
func Running(r store.Reader, cl *model.Cluster) ([]model.ClusterOperation, error) {
	if cl.TaskID == "" {
		return operation.Running(cl, nil), nil
	}

	t, err := store.Lookup(r, store.Tasks, cl.TaskID, model.CodeTaskNotFound)
	return operation.Running(cl, t), err
}

// Admit refuses an operation that conflicts with a running one. Each operation calls it in the transaction that starts it.
func Admit(r store.Reader, cl *model.Cluster, name string) error {
	running, err := Running(r, cl)
	if err != nil {
		return err
	}
	return operation.Admit(cl, running, name)
}

// AdmitChange is like Admit, and also needs a cluster that has worked.
func AdmitChange(r store.Reader, cl *model.Cluster, name string) error {
	if err := Admit(r, cl, name); err != nil {
		return err
	}
	return CheckWorked(cl, name)
}

// TakeOver admits a task, and makes it the cluster's own. It ends the previous one, and why says so in that one's
// error. The caller stores the cluster and the new task.
func (b Base) TakeOver(tx *store.Tx, cl *model.Cluster, t *model.Task, why string) error {
	if err := Admit(tx, cl, t.Operation); err != nil {
		return err
	}

	if cl.TaskID != "" {
		cause := model.Errorf(model.CodeConcurrentTask, "%s", why).With("task", t.ID).WithAction("follow it with 'pleiad task monitor %s'", t.ID)
		if err := EndByID(tx, cl.TaskID, cause, b.Now()); err != nil {
			return err
		}
	}

	cl.State, cl.TaskID, cl.ErrorReason = model.ClusterResizing, t.ID, ""
	return SetProject(tx, t, cl.ProjectID)
}

// CheckWorked refuses an operation on a cluster that has never worked, is being deleted, or has no tenant yet.
func CheckWorked(cl *model.Cluster, name string) error {
	switch {
	case cl.State == model.ClusterPendingDelete:
		return ClusterStateError(cl, name, "cluster %s is being deleted", cl.Name).WithAction("follow it with 'pleiad task monitor %s'", cl.TaskID)
	case cl.Warm:
		return ClusterStateError(cl, name, "cluster %s is in a warm pool", cl.Name).WithAction("claim it with 'pleiad cluster create'")
	case cl.Endpoint == "" || cl.State == model.ClusterFatalError:
		return ClusterStateError(cl, name, "cluster %s is %s, and is not up", cl.Name, cl.State).
			WithAction("%s", UntilReady(cl))
	}
	return nil
}

// RequireUpgraded refuses a request while a server of an earlier release is running. harm says what that server would do.
func (b Base) RequireUpgraded(ctx context.Context, harm string) error {
	if upgraded, err := b.Store.Upgraded(ctx); err != nil || upgraded {
		return err
	}
	return model.Errorf(model.CodeStateError, "a server of an earlier release is still running, and %s", harm).
		WithAction("ask an operator to upgrade all servers; 'pleiad replica list' shows their versions")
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
