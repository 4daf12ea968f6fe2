package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// WarmPools is the service that manages pools of warm clusters.
type WarmPools interface {
	CreateWarmPool(ctx context.Context, spec model.WarmPoolCreateSpec) (*model.Task, error)
	ResizeWarmPool(ctx context.Context, id string, op model.WarmPoolResizeOperation) (*model.Task, error)
	DeleteWarmPool(ctx context.Context, id string) (*model.Task, error)
}

var warmPools = &noun[model.WarmPool]{
	description: description{tag: "clusters", kind: "warm-pool", path: "/v1/warm-pools", notFound: model.CodeWarmPoolNotFound},
	source:      stored(store.WarmPools),
	head:        func(v *model.WarmPool) head { return headOf(&v.Meta) },
	conditions:  func(v *model.WarmPool) *[]model.Condition { return &v.Conditions },
	filters: map[string]func(*model.WarmPool) []string{
		"name": value(func(v *model.WarmPool) string { return v.Name }),
	},
}

func warmPoolRoutes(s *server) {
	n := warmPools
	list(s, n.op("listWarmPools", "GET /v1/warm-pools", "List warm pools"), n, "name")
	create(s, n.op("createWarmPool", "POST /v1/warm-pools", "Keep clusters ready for requests that match a template"), s.WarmPools.CreateWarmPool)
	get(s, n.op("getWarmPool", "GET /v1/warm-pools/{id}", "Show a warm pool"), n)
	change(s, n.op("resizeWarmPool", "POST /v1/warm-pools/{id}/resize", "Change how many clusters a warm pool keeps ready"), n, s.WarmPools.ResizeWarmPool)
	act(s, n.op("deleteWarmPool", "DELETE /v1/warm-pools/{id}", "Delete a warm pool and its unclaimed clusters"), n, s.WarmPools.DeleteWarmPool)
	listIn(s, n.op("listWarmClusters", "GET /v1/warm-pools/{id}/clusters", "List the clusters in a warm pool"), n, "projectId", clusters)
	listIn(s, n.op("listWarmPoolTasks", "GET /v1/warm-pools/{id}/tasks", "List the tasks of a warm pool"), n, "entityId", tasks, "state")
}
