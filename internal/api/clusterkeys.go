package api

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// ClusterKeys is the service that rotates the keys of clusters.
type ClusterKeys interface {
	Keys(ctx context.Context, clusterID string) (model.ClusterKeys, error)
	RotateKeys(ctx context.Context, clusterID string, spec model.KeyRotationSpec) (*model.Task, error)
}

func clusterKeyRoutes(s *server) {
	list := clusters.op("listClusterKeys", "GET /v1/clusters/{id}/keys", "List the keys of a cluster that can be rotated, with their stages")
	huma.Register(s.huma, list, func(ctx context.Context, in *byID) (_ *answer[model.ClusterKeys], err error) {
		var keys model.ClusterKeys
		if _, err = clusters.get(ctx, s.objects, in.ID); err == nil {
			keys, err = s.ClusterKeys.Keys(ctx, in.ID)
		}
		return answered(ctx, s, keys, err)
	})

	rotate := clusters.op("rotateClusterKeys", "POST /v1/clusters/{id}/keys/rotate", "Begin or continue the rotation of a cluster's keys")
	change(s, rotate, clusters, func(ctx context.Context, id string, spec model.KeyRotationSpec) (*model.Task, error) {
		task, err := s.ClusterKeys.RotateKeys(ctx, id, spec)
		if err == nil {
			noteOf(ctx).entry.Detail = task.Change()
		}
		return task, err
	})
}
