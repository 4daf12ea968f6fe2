package nouns

import (
	"context"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/lookup"
)

// TheDeployment returns the only deployment.
func TheDeployment(ctx context.Context, api *client.Client) (*types.Deployment, error) {
	return lookup.Deployment(ctx, api)
}

// ResolveDeployment returns the id in the arguments, or that of the only deployment.
func ResolveDeployment(ctx context.Context, api *client.Client, args []string) (string, error) {
	if len(args) == 1 {
		return args[0], nil
	}
	d, err := TheDeployment(ctx, api)
	if err != nil {
		return "", err
	}
	return d.ID, nil
}
