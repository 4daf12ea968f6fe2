package moves

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Evacuate implements hosts.Reconciler.MoveVMs. It moves one VM at a time, which keeps each outage
// short, and lets VMs that stand in for each other take turns.
func (r *Reconciler) Evacuate(ctx context.Context, w tasks.Writer, hostID, evacuation string) (map[string]string, error) {
	all, err := hosts.Occupants(r.Store, hostID)
	all = slices.DeleteFunc(all, func(v *model.VM) bool { return !v.IsStandalone() || v.Deleting })
	notes, busy := map[string]string{}, slices.ContainsFunc(all, isMoving)
	for _, v := range all {
		var obstacle *model.Error
		switch shown := model.ConditionOf(v.Conditions, model.ConditionMoved).Message; {
		case evacuation == "":
		case v.TaskID != "":
			notes[v.ID] = r.describeTask(v)
		case shown != "" && (busy || v.Relocation.FailedIn == evacuation):
			notes[v.ID] = fmt.Sprintf("VM %s stays: %s", v.Name, shown)
			continue
		case !busy:
			refusal := r.begin(ctx, w, v, evacuation)
			if busy = refusal == nil; busy {
				notes[v.ID] = "moving VM " + v.Name
				continue
			}
			obstacle = r.Explain(refusal)
			notes[v.ID] = strings.TrimSuffix(fmt.Sprintf("VM %s stays: %s: %s", v.Name, sentence(obstacle), obstacle.Data[forOperators]), ": ")
		}
		err = errors.Join(err, r.showObstacle(ctx, w, v, obstacle))
	}
	return notes, err
}

func isMoving(v *model.VM) bool { return v.Relocation.Move != nil }

func (r *Reconciler) describeTask(v *model.VM) string {
	if t, err := store.Tasks.Get(r.Store, v.TaskID); err == nil && isMoving(v) {
		return fmt.Sprintf("moving VM %s: %s", v.Name, t.Steps[0].Progress)
	}
	return fmt.Sprintf("VM %s moves after its task %s", v.Name, v.TaskID)
}

// showObstacle tells the owner why a VM cannot move. A nil cause removes the condition.
func (r *Reconciler) showObstacle(ctx context.Context, w tasks.Writer, was *model.VM, cause *model.Error) error {
	if model.ConditionOf(was.Conditions, model.ConditionMoved).Message == sentence(cause) {
		return nil
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		v, err := store.VMs.Get(tx, was.ID)
		if err != nil || v.Relocation.FailedIn != was.Relocation.FailedIn {
			return store.IgnoreNotFound(err)
		}
		setObstacle(v, cause, r.Now())
		return store.VMs.Put(tx, v)
	})
}

func setObstacle(v *model.VM, cause *model.Error, now int64) {
	v.Conditions = slices.DeleteFunc(v.Conditions, func(c model.Condition) bool { return c.Type == model.ConditionMoved })
	if cause != nil {
		v.Conditions = append(v.Conditions, model.Condition{Type: model.ConditionMoved, Status: "False", Reason: string(cause.Code), Message: sentence(cause), Time: now})
	}
}

// sentence joins the message and the action of an error, which may be nil.
func sentence(e *model.Error) string {
	switch {
	case e == nil:
		return ""
	case e.Action == "":
		return e.Message
	}
	return e.Message + " (" + e.Action + ")"
}
