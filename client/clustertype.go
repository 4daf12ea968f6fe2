package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// ClusterTypes describes the cluster types that are enabled.
func (c *Client) ClusterTypes(ctx context.Context) ([]types.ClusterKind, error) {
	list, err := get[types.ResourceList[types.ClusterKind]](ctx, c, at("cluster-types"))
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

// ClusterKind describes a cluster's type as the cluster's own image defines it.
func (c *Client) ClusterKind(ctx context.Context, clusterID string) (*types.ClusterKind, error) {
	return get[types.ClusterKind](ctx, c, at("clusters", clusterID, "type"))
}
