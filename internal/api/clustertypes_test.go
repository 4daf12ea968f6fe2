package api

import (
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
)

// fakeClusterTypes has Kubernetes enabled, and no image that carries a kind.
type fakeClusterTypes struct{}

func (fakeClusterTypes) Carried() ([]string, error) { return nil, nil }

func (fakeClusterTypes) DescribeEnabled() ([]model.ClusterKind, error) {
	return []model.ClusterKind{kubernetes.Kind{}.Describe()}, nil
}

func (fakeClusterTypes) Describe(*model.Cluster) (model.ClusterKind, error) {
	return kubernetes.Kind{}.Describe(), nil
}
