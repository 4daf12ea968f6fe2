// Package history remembers what happened to each cluster. Tasks already record what users asked
// for, so it stores only the rest: changes of health, and replacements of nodes.
package history

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	maxStored = 50
	maxListed = 200
)

type record struct {
	ID     string               `json:"id"` // of the cluster
	Events []model.ClusterEvent `json:"events"`
}

var records = store.NewCollection("cluster-histories", store.Schema[record]{ID: func(r *record) string { return r.ID }})

func add(tx *store.Tx, clusterID string, e model.ClusterEvent) error {
	r, err := records.Get(tx, clusterID)
	if errors.Is(err, store.ErrNotFound) {
		r = &record{ID: clusterID}
	} else if err != nil {
		return err
	}
	r.Events = append(r.Events[max(len(r.Events)+1-maxStored, 0):], e)
	return records.Put(tx, r)
}

// NoteConditions records the conditions of a cluster that have stopped being true, or are true again.
func NoteConditions(tx *store.Tx, cl *model.Cluster, before []model.Condition) (err error) {
	for _, c := range cl.Conditions {
		if c.Status == cmp.Or(model.ConditionOf(before, c.Type).Status, "True") {
			continue
		}
		e := model.ClusterEvent{Time: c.Time, Type: "condition", Level: "warning", Subject: c.Type, Message: cmp.Or(c.Message, c.Reason)}
		if c.Status == "True" {
			e.Level = "info"
		}
		err = errors.Join(err, add(tx, cl.ID, e))
	}
	return err
}

// NoteNode records what the controller has done to a node.
func NoteNode(tx *store.Tx, node *model.VM, message string, now int64) error {
	return add(tx, node.ClusterID, model.ClusterEvent{Time: now, Type: "node", Level: "info", Subject: node.Name, Message: message})
}

// NoteWarning records a warning that belongs to no task.
func NoteWarning(tx *store.Tx, clusterID string, warning model.Error, now int64) error {
	return add(tx, clusterID, model.ClusterEvent{Time: now, Type: "node", Level: "warning", Subject: string(warning.Code), Message: warning.Message})
}

// Copy gives a cluster the history of another.
func Copy(tx *store.Tx, fromID, toID string) error {
	r, err := records.Get(tx, fromID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	return records.Put(tx, &record{ID: toID, Events: r.Events})
}

// Forget deletes the history of a cluster.
func Forget(tx *store.Tx, clusterID string) error {
	return store.IgnoreNotFound(records.Delete(tx, clusterID))
}

// Service reads histories.
type Service struct{ Store store.Reader }

// Events returns the latest events of a cluster, the newest first.
func (s *Service) Events(clusterID string) ([]model.ClusterEvent, error) {
	tasks, _, err := store.Tasks.List(s.Store, store.Query{Index: "entityId", Value: clusterID})
	if err != nil {
		return nil, err
	}
	events := []model.ClusterEvent{}
	for _, t := range tasks {
		events = append(events, eventsOf(t)...)
	}
	r, err := records.Get(s.Store, clusterID)
	if err == nil {
		events = append(events, r.Events...)
	}
	slices.SortStableFunc(events, func(a, b model.ClusterEvent) int { return cmp.Compare(a.Time, b.Time) })
	slices.Reverse(events)
	return events[:min(len(events), maxListed)], store.IgnoreNotFound(err)
}

// eventsOf returns the start and the end of a task, or only the end if it had just one step.
func eventsOf(t *model.Task) []model.ClusterEvent {
	change := ""
	if i := slices.IndexFunc(t.Steps, func(s model.Step) bool { return s.Options[model.OptionChange] != "" }); i >= 0 {
		change = " (" + t.Steps[i].Options[model.OptionChange] + ")"
	}
	start := model.ClusterEvent{Time: t.QueuedTime, Type: "task", Level: "info", Subject: t.Operation, Message: "started" + change, TaskID: t.ID, User: t.RequestedBy}
	if !t.State.Finished() {
		return []model.ClusterEvent{start}
	}
	end := start
	end.Time, end.Message = t.EndTime, "completed"+change
	for _, s := range t.Steps {
		for _, w := range s.Warnings {
			end.Level, end.Message = "warning", end.Message+"; "+w.Message
		}
	}
	if t.State == model.TaskError {
		end.Level, end.Message = "error", "failed"+change
		if i := slices.IndexFunc(t.Steps, func(s model.Step) bool { return len(s.Errors) > 0 }); i >= 0 {
			end.Message += ": " + t.Steps[i].Errors[0].Message
		}
	}
	if len(t.Steps) == 1 {
		return []model.ClusterEvent{end}
	}
	return []model.ClusterEvent{start, end}
}
