// Package lookup finds the objects of a server that both the commands and the setup wizard need.
package lookup

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/client"
	"github.com/pleiad/pleiad/internal/model"
)

// Deployment returns the only deployment.
func Deployment(ctx context.Context, api *client.Client) (*model.Deployment, error) {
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
func NodeImages(all []model.Image, clusterType string) []model.Image {
	return slices.DeleteFunc(all, func(i model.Image) bool {
		return i.Node == nil || i.State != model.StateReady || i.Node.ClusterType != cmp.Or(clusterType, i.Node.ClusterType)
	})
}

// SetupStep returns a step of the setup, or the zero value if the caller may not see it.
func SetupStep(status *model.SetupStatus, id string) model.SetupStep {
	for _, step := range status.Steps {
		if step.ID == id {
			return step
		}
	}
	return model.SetupStep{}
}

// SetupStatus returns what is missing for a first cluster of a type. A server knows most types only after
// the upload of their image; until then, the result is that for any type.
func SetupStatus(ctx context.Context, api *client.Client, clusterType string) (*model.SetupStatus, error) {
	status, err := api.SetupStatus(ctx, clusterType)
	if errors.Is(err, model.ErrorOf(model.CodeInvalidEntity)) {
		return api.SetupStatus(ctx, "")
	}
	return status, err
}
