package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// ClusterActions is the service that runs the actions of cluster types.
type ClusterActions interface {
	RunAction(ctx context.Context, clusterID string, spec model.ClusterActionSpec) (*model.Task, error)
}

func clusterActionRoutes(s *server) {
	o := clusters.op("runClusterAction", "POST /v1/clusters/{id}/actions", "Run an action of the cluster's type on one node")
	change(s, o, clusters, func(ctx context.Context, id string, spec model.ClusterActionSpec) (*model.Task, error) {
		return s.ClusterActions.RunAction(ctx, id, spec)
	})
	clusterImportRoutes(s)
}
