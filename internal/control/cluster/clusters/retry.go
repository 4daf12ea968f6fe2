package clusters

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// conditionReconciled exists, and is False, while the controller fails to work on a cluster.
const conditionReconciled = "Reconciled"

// showRetry records an error that keeps a decision from being made or stored, because the cluster
// would otherwise show no reason for its lack of progress. It returns err, so that the work is retried.
func (r *Reconciler) showRetry(ctx context.Context, w *reconcile.Writer, id string, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	cause := r.Explain(err)
	message := "retrying: " + cause.Message
	return errors.Join(err, w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, id)
		// Each change wakes the cluster, so a message that varies must not be stored again.
		if err != nil || model.ConditionOf(cl.Conditions, conditionReconciled).Status == "False" {
			return store.IgnoreNotFound(err)
		}
		cl.Conditions = model.SetCondition(cl.Conditions, model.Condition{
			Type: conditionReconciled, Status: "False", Reason: string(cause.Code), Message: message, Time: r.Now()})
		if task, err := store.Tasks.Get(tx, cl.TaskID); err == nil && !task.State.Finished() {
			tasks.SetStep(task, tasks.CurrentStep(task), model.TaskStarted, message, nil, r.Now())
			if err := store.Tasks.Put(tx, task); err != nil {
				return err
			}
		}
		return store.Clusters.Put(tx, cl)
	}))
}
