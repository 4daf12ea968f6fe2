package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Pools is the service that manages the pools of workers in clusters.
type Pools interface {
	CreatePool(ctx context.Context, clusterID string, spec model.PoolCreateSpec) (*model.Task, error)
	ResizePool(ctx context.Context, clusterID, name string, op model.PoolResizeOperation) (*model.Task, error)
	DeletePoolWith(ctx context.Context, clusterID, name string, drain model.DrainOptions) (*model.Task, error)
}

type poolResize struct {
	ID   string `path:"id"`
	Pool string `path:"pool"`
	Body model.PoolResizeOperation
}

type poolDelete struct {
	ID   string `path:"id"`
	Pool string `path:"pool"`
	DrainQuery
}

func poolRoutes(s *server) {
	n := clusters
	huma.Register(s.huma, n.op("listPools", "GET /v1/clusters/{id}/pools", "List the node pools of a cluster"),
		func(ctx context.Context, in *byID) (*answer[model.ResourceList[model.Pool]], error) {
			cl, err := n.find(ctx, s.objects, in.ID)
			return answered(ctx, s, model.ResourceList[model.Pool]{Items: cl.Pools}, err)
		})
	change(s, n.op("createPool", "POST /v1/clusters/{id}/pools", "Add a node pool to a cluster"), n,
		func(ctx context.Context, id string, spec model.PoolCreateSpec) (*model.Task, error) {
			auditPool(ctx, spec.Name)
			if len(spec.Settings) > 0 { // they configure the kernel and the kubelet, as an update does
				if err := rightsOf(ctx).require(ctx, need(policy.Grant, clusters), id); err != nil {
					return nil, err
				}
			}
			return s.Pools.CreatePool(ctx, id, spec)
		})

	resize := withBody(n.op("resizePool", "POST /v1/clusters/{id}/pools/{pool}/resize", "Change the size or the range of a node pool"))
	remove := n.op("deletePool", "DELETE /v1/clusters/{id}/pools/{pool}", "Drain and delete a node pool")
	resize.DefaultStatus, remove.DefaultStatus = http.StatusCreated, http.StatusCreated
	huma.Register(s.huma, resize, func(ctx context.Context, in *poolResize) (*answer[model.Task], error) {
		if !validID(in.ID) {
			return answerTask(ctx, s)(nil, n.missing(in.ID))
		}
		if err := admitBody(ctx, in.Body); err != nil {
			return answerTask(ctx, s)(nil, err)
		}
		auditPool(ctx, in.Pool)
		return answerTask(ctx, s)(s.Pools.ResizePool(ctx, in.ID, in.Pool, in.Body))
	})
	huma.Register(s.huma, remove, func(ctx context.Context, in *poolDelete) (*answer[model.Task], error) {
		if !validID(in.ID) {
			return answerTask(ctx, s)(nil, n.missing(in.ID))
		}
		auditPool(ctx, in.Pool)
		return answerTask(ctx, s)(s.Pools.DeletePoolWith(ctx, in.ID, in.Pool, model.DrainOptions(in.DrainQuery)))
	})
}

// auditPool names the pool in the audit log, whose entry is about the cluster.
func auditPool(ctx context.Context, name string) {
	noteOf(ctx).entry.Detail = "pool " + model.Clip(name)
}
