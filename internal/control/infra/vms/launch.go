package vms

import (
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// stopwatch times the consecutive parts of a node's launch, for the timeline of its task.
type stopwatch struct {
	now  func() int64
	last int64
	laps []model.Span
}

// lap records a part that has just ended.
func (s *stopwatch) lap(title string) {
	start := s.last
	s.last = s.now()
	s.laps = append(s.laps, model.Span{Title: title, State: model.TaskCompleted, StartTime: start, EndTime: s.last})
}

// markLaunched records that a node has started, unless it is gone or being deleted.
func markLaunched(tx *store.Tx, id string, launch []model.Span) error {
	v, err := store.VMs.Get(tx, id)
	if err != nil || v.Deleting {
		return store.IgnoreNotFound(err)
	}
	v.State, v.Error, v.Conditions, v.HostTask = model.VMStarted, nil, nil, ""
	if err := store.VMs.Put(tx, v); err != nil {
		return err
	}
	return nodes.RecordLaunch(tx, id, launch)
}
