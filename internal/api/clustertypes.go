package api

import (
	"context"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// ClusterTypes is the service that knows the kinds of the server and of its images.
type ClusterTypes interface {
	// Carried returns the types whose kinds are in images.
	Carried() ([]string, error)
	DescribeEnabled() ([]model.ClusterKind, error)
	Describe(cl *model.Cluster) (model.ClusterKind, error)
}

func clusterTypeRoutes(s *server) {
	read(s, clusters.op("listClusterTypes", "GET /v1/cluster-types", "List the enabled cluster types with their roles and settings"),
		func(context.Context) (model.ResourceList[model.ClusterKind], error) {
			enabled, err := s.ClusterTypes.DescribeEnabled()
			return model.ResourceList[model.ClusterKind]{Items: enabled}, err
		})
	huma.Register(s.huma, clusters.op("getClusterType", "GET /v1/clusters/{id}/type", "Show the roles and settings that a cluster's image gives it"),
		func(ctx context.Context, in *byID) (*answer[model.ClusterKind], error) {
			_, k, err := describeCluster(ctx, s, in.ID)
			return answered(ctx, s, k, err)
		})
}

// describeCluster returns a cluster with the description of its kind.
func describeCluster(ctx context.Context, s *server, id string) (*model.Cluster, model.ClusterKind, error) {
	cl, err := clusters.get(ctx, s.objects, id)
	if err != nil {
		return nil, model.ClusterKind{}, err
	}
	k, err := s.ClusterTypes.Describe(cl)
	return cl, k, err
}

// currentInfo adds the cluster types that images carry to those of the server.
func currentInfo(s *server) (model.Info, error) {
	info := s.Info
	if s.ClusterTypes == nil {
		return info, nil
	}
	carried, err := s.ClusterTypes.Carried()
	info.ClusterTypes = slices.Compact(slices.Sorted(slices.Values(slices.Concat(info.ClusterTypes, carried))))
	return info, err
}
