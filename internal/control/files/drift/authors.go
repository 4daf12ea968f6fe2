package drift

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// authors returns who has made a change that is new since the record's last comparison.
func (r Reconciler) authors(record *applied.Record) []string {
	since := max(record.Time, record.Drift.Seen)
	isNew := func(t *model.Task) bool { return lastEvent(t) > since }
	own := r.requests(record.Object.ID)
	if users := usersOf(own, isNew); len(users) > 0 {
		return users
	}
	if users := usersOf(own, func(t *model.Task) bool { return !t.State.Finished() }); len(users) > 0 {
		return users
	}
	return usersOf([]*model.Task{latest(r.requestsNearby(record.Object))}, isNew)
}

// requests returns the tasks that users have asked for on an object.
func (r Reconciler) requests(objectID string) []*model.Task {
	all, _, _ := store.Tasks.List(r.Store, store.Query{Index: "entityId", Value: objectID}) // fails only for an unknown index
	return slices.DeleteFunc(all, func(t *model.Task) bool { return t.RequestedBy == "" })
}

// requestsNearby returns the tasks of other objects that can change this one. A quota can be set through its
// tenant, and a subnet ceases to be the default when another becomes it.
func (r Reconciler) requestsNearby(object model.Entity) (tasks []*model.Task) {
	if ticket, err := store.ResourceTickets.Get(r.Store, object.ID); err == nil {
		return r.requests(ticket.TenantID)
	}
	own, err := store.Subnets.Get(r.Store, object.ID)
	if err != nil {
		return nil
	}
	all, _, _ := store.Subnets.List(r.Store, store.Query{}) // fails only for an unknown index
	for _, n := range all {
		if n.IsDefault && n.TenantID == own.TenantID && n.ProjectID == own.ProjectID {
			tasks = append(tasks, r.requests(n.ID)...)
		}
	}
	return tasks
}

func usersOf(tasks []*model.Task, match func(*model.Task) bool) (users []string) {
	for _, t := range tasks {
		if match(t) {
			users = append(users, t.RequestedBy)
		}
	}
	slices.Sort(users)
	return slices.Compact(users)
}

// lastEvent is later for a task's end than for its start, even if both were in one millisecond. A comparison can come between them.
func lastEvent(t *model.Task) int64 {
	if t.State.Finished() {
		return max(t.QueuedTime+1, t.EndTime)
	}
	return t.QueuedTime
}

// latest returns an empty task if there is none.
func latest(tasks []*model.Task) *model.Task {
	return slices.MaxFunc(append(tasks, &model.Task{}), func(a, b *model.Task) int { return cmp.Compare(lastEvent(a), lastEvent(b)) })
}
