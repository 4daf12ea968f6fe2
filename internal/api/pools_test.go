package api

import (
	"context"
	"fmt"

	"github.com/pleiad/pleiad/internal/model"
)

// fakePools is the fake of Pools and WarmPools.
type fakePools struct{ *calls }

func (f fakePools) CreatePool(_ context.Context, id string, s model.PoolCreateSpec) (*model.Task, error) {
	return f.record("CreatePool " + id + " " + s.Name)
}
func (f fakePools) ResizePool(_ context.Context, id, name string, op model.PoolResizeOperation) (*model.Task, error) {
	return f.record(fmt.Sprintf("ResizePool %s %s %v", id, name, op.Autoscaling))
}
func (f fakePools) DeletePoolWith(_ context.Context, id, name string, drain model.DrainOptions) (*model.Task, error) {
	return f.record(fmt.Sprintf("DeletePool %s %s %v", id, name, drain))
}
func (f fakePools) CreateWarmPool(_ context.Context, s model.WarmPoolCreateSpec) (*model.Task, error) {
	return f.record(fmt.Sprintf("CreateWarmPool %s %d", s.Name, s.Size))
}
func (f fakePools) ResizeWarmPool(_ context.Context, id string, op model.WarmPoolResizeOperation) (*model.Task, error) {
	return f.record(fmt.Sprintf("ResizeWarmPool %s %d", id, op.Size))
}
func (f fakePools) DeleteWarmPool(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteWarmPool " + id)
}
