package control

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/timeline"
	"github.com/pleiad/pleiad/internal/store"
)

// TaskTimeline returns the steps of a task, and what the nodes of its cluster did in that time.
func (c *Controller) TaskTimeline(_ context.Context, task *model.Task) (model.Timeline, error) {
	now, work := c.base.Now(), map[string][]model.Span{}
	if task.Entity.Kind != "cluster" {
		return timeline.Of(task, nil, now), nil
	}
	vms, _, err := store.VMs.List(c.base.Store, store.Query{Index: "clusterId", Value: task.Entity.ID})
	if err != nil {
		return model.Timeline{}, err
	}
	for _, v := range vms {
		if work[v.Name], err = nodes.Work(c.base.Store, v.ID, now); err != nil {
			return model.Timeline{}, err
		}
	}
	return timeline.Of(task, work, now), nil
}
