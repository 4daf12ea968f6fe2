package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// ClusterTypes describes the cluster types that are enabled.
func (c *Client) ClusterTypes(ctx context.Context) ([]model.ClusterKind, error) {
	list, err := get[model.ResourceList[model.ClusterKind]](ctx, c, at("cluster-types"))
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

// ClusterKind describes a cluster's type as the cluster's own image defines it.
func (c *Client) ClusterKind(ctx context.Context, clusterID string) (*model.ClusterKind, error) {
	return get[model.ClusterKind](ctx, c, at("clusters", clusterID, "type"))
}
