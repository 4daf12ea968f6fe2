package cli

import (
	"context"
	"encoding/json"

	"github.com/pleiad/pleiad/internal/model"
)

// fakePools names each task after its request, so that sessions show what the server received.
type fakePools struct{}

func echoTask(request ...any) (*model.Task, error) {
	text, err := json.Marshal(request)
	return doneTask(string(text), "cluster", clusterID), err
}

func (fakePools) CreatePool(_ context.Context, _ string, spec model.PoolCreateSpec) (*model.Task, error) {
	return echoTask(spec)
}

func (fakePools) ResizePool(_ context.Context, _, name string, op model.PoolResizeOperation) (*model.Task, error) {
	return echoTask(name, op)
}

func (fakePools) DeletePoolWith(_ context.Context, _, name string, drain model.DrainOptions) (*model.Task, error) {
	return echoTask(name, drain)
}

func (fakePools) CreateWarmPool(_ context.Context, spec model.WarmPoolCreateSpec) (*model.Task, error) {
	return echoTask(spec)
}

func (fakePools) ResizeWarmPool(_ context.Context, id string, op model.WarmPoolResizeOperation) (*model.Task, error) {
	return echoTask(id, op)
}

func (fakePools) DeleteWarmPool(_ context.Context, id string) (*model.Task, error) {
	return echoTask(id)
}

var testPools = []model.Pool{
	{Name: "workers", NodeGroup: model.NodeGroup{Count: 1, Flavor: "small"}},
	{Name: "batch", NodeGroup: model.NodeGroup{Flavor: "large"}, Zone: "rack-1", Labels: map[string]string{"tier": "batch", "team": "a"},
		Taints: []model.Taint{{Key: "batch", Effect: "NoSchedule"}}, Autoscaling: model.Autoscaling{Max: 5, IdleSeconds: 60}},
}

var testWarmPool = model.WarmPool{Meta: meta(projectID, "small"), State: model.StateReady, Size: 2, Ready: 1, Claimed: 7,
	Template: model.ClusterCreateSpec{Type: "KUBERNETES"}}
