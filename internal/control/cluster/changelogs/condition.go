package changelogs

import (
	"cmp"
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// conditionOf returns ChangesSaved, or nothing if the cluster should have no log now.
func conditionOf(cl *model.Cluster, spans []span, backups []*model.ClusterBackup, now int64) model.Condition {
	restored := cl.Restore != nil || cl.Conversion.HasBegun() || model.ConditionOf(cl.Conditions, model.ConditionBackedUp).Status == "Unknown"
	if cl.BackupSchedule.Disabled || restored || len(backups) == 0 {
		return model.Condition{}
	}
	newest := slices.MaxFunc(backups, func(a, b *model.ClusterBackup) int { return cmp.Compare(a.ID, b.ID) })
	cond := model.Condition{Type: model.ConditionChangesSaved, Status: "False", Time: now}
	switch i := slices.IndexFunc(spans, func(s span) bool { return s.ID == newest.LogID }); {
	case newest.LogID == "":
		return model.Condition{}
	case i < 0:
		cond.Reason, cond.Message = "Dropped", "the changes since the last backup have expired, or exceeded the project's limit for backups"
		cond.Action = "take backups more often, delete some, or ask an operator to " + buckets.LimitAdvice(newest.BucketID)
	case spans[i].Closed:
		cond.Reason, cond.Message = "Interrupted", "the changes after "+timeText(spans[i].Until)+" were not all saved"
		cond.Action = "the next backup starts a new change log; run 'pleiad cluster backup create " + cl.Name + "' to take it now"
	case !spans[i].growing(now):
		cond.Reason, cond.Message = "Behind", "the changes after "+timeText(spans[i].Until)+" are not saved yet"
		cond.Action = "the nodes keep trying; 'pleiad cluster backup create " + cl.Name + "' shows what is in the way"
	default:
		cond.Status, cond.Reason, cond.Message = "True", "Current", "the cluster can be restored to a point in time"
	}
	return cond
}

// setCondition removes ChangesSaved if cond is the zero value.
func setCondition(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, cond model.Condition) error {
	if model.ConditionOf(cl.Conditions, model.ConditionChangesSaved).Message == cond.Message {
		return nil
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, cl.ID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		before := cl.Conditions
		cl.Conditions = slices.DeleteFunc(slices.Clone(before), func(c model.Condition) bool { return c.Type == model.ConditionChangesSaved })
		if cond.Type != "" {
			cl.Conditions = append(cl.Conditions, cond)
		}
		if err := history.NoteConditions(tx, cl, before); err != nil {
			return err
		}
		return store.Clusters.Put(tx, cl)
	})
}
