package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Webhooks is the client for webhooks.
type Webhooks struct {
	reader[types.Webhook]
	c *Client
}

// List lists the webhooks that the caller may see.
func (w Webhooks) List(ctx context.Context) ([]types.Webhook, error) {
	return all[types.Webhook](ctx, w.c, at("webhooks"))
}

// CreateForSystem creates a webhook for all clusters.
func (w Webhooks) CreateForSystem(ctx context.Context, spec types.WebhookCreateSpec) (*types.Task, error) {
	return w.c.create(ctx, at("webhooks"), spec)
}

// CreateForProject creates a webhook for the clusters of a project.
func (w Webhooks) CreateForProject(ctx context.Context, projectID string, spec types.WebhookCreateSpec) (*types.Task, error) {
	return w.c.create(ctx, at("projects", projectID, "webhooks"), spec)
}

// CreateForCluster creates a webhook for one cluster.
func (w Webhooks) CreateForCluster(ctx context.Context, clusterID string, spec types.WebhookCreateSpec) (*types.Task, error) {
	return w.c.create(ctx, at("clusters", clusterID, "webhooks"), spec)
}

// Test sends a test event. It fails if the receiver does not accept it.
func (w Webhooks) Test(ctx context.Context, id string) (*types.Task, error) {
	return w.c.create(ctx, at("webhooks", id, "test"), nil)
}

// Delete deletes a webhook and its pending events.
func (w Webhooks) Delete(ctx context.Context, id string) (*types.Task, error) {
	return w.c.remove(ctx, at("webhooks", id))
}
