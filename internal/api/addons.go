package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// AddOns is the service that manages the add-ons of clusters.
type AddOns interface {
	ChangeAddOns(ctx context.Context, clusterID string, change model.AddOnChange) (*model.Task, error)
}

func addOnRoutes(s *server) {
	change(s, clusters.op("changeClusterAddOns", "POST /v1/clusters/{id}/add-ons", "Enable, disable or configure add-ons of a cluster"), clusters,
		func(ctx context.Context, id string, c model.AddOnChange) (*model.Task, error) {
			if err := requireProjectForStore(ctx, s, id, c); err != nil {
				return nil, err
			}
			return s.AddOns.ChangeAddOns(ctx, id, c)
		})
}
