// Package lookup finds the objects of a server that both the commands and the setup wizard need.
package lookup

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// Deployment returns the only deployment.
func Deployment(ctx context.Context, api *client.Client) (*types.Deployment, error) {
	all, err := api.Deployments.List(ctx)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, errors.New("the server has no deployment")
	}
	return &all[0], nil
}

// NodeImages returns the images that nodes of a type can start from. An empty type means any.
func NodeImages(all []types.Image, clusterType string) []types.Image {
	return slices.DeleteFunc(all, func(i types.Image) bool {
		return i.Node == nil || i.State != types.StateReady || i.Node.ClusterType != cmp.Or(clusterType, i.Node.ClusterType)
	})
}

// SetupStep returns a step of the setup, or the zero value if the caller may not see it.
func SetupStep(status *types.SetupStatus, id string) types.SetupStep {
	for _, step := range status.Steps {
		if step.ID == id {
			return step
		}
	}
	return types.SetupStep{}
}

// SetupStatus returns what is missing for a first cluster of a type. A server knows most types only after
// the upload of their image; until then, the result is that for any type.
func SetupStatus(ctx context.Context, api *client.Client, clusterType string) (*types.SetupStatus, error) {
	status, err := api.SetupStatus(ctx, clusterType)
	if errors.Is(err, types.ErrorOf(types.CodeInvalidEntity)) {
		return api.SetupStatus(ctx, "")
	}
	return status, err
}
