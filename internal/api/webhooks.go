package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Webhooks is the service that sends the changes of conditions to users' URLs.
type Webhooks interface {
	CreateSystemWebhook(ctx context.Context, spec model.WebhookCreateSpec) (*model.Task, error)
	CreateProjectWebhook(ctx context.Context, projectID string, spec model.WebhookCreateSpec) (*model.Task, error)
	CreateClusterWebhook(ctx context.Context, clusterID string, spec model.WebhookCreateSpec) (*model.Task, error)
	TestWebhook(ctx context.Context, id string) (*model.Task, error)
	DeleteWebhook(ctx context.Context, id string) (*model.Task, error)
	Delivery(id string) (model.WebhookDelivery, error)
}

var webhooks = &noun[model.Webhook]{
	description: description{tag: "webhooks", kind: "webhook", path: "/v1/webhooks", notFound: model.CodeWebhookNotFound},
	source:      stored(store.Webhooks),
	head:        func(v *model.Webhook) head { return headOf(&v.Meta) },
	place:       func(v *model.Webhook) place { return place{projectID: v.ProjectID, clusterID: v.ClusterID} },
	filters: map[string]func(*model.Webhook) []string{
		"name":      value(func(v *model.Webhook) string { return v.Name }),
		"projectId": value(func(v *model.Webhook) string { return v.ProjectID }),
		"clusterId": value(func(v *model.Webhook) string { return v.ClusterID }),
	},
	relate: func(_ context.Context, from objects, v *model.Webhook) (err error) {
		v.Delivery, err = from.webhooks.Delivery(v.ID)
		return err
	},
}

func webhookRoutes(s *server) {
	n, service := webhooks, s.Webhooks
	list(s, n.op("listWebhooks", "GET /v1/webhooks", "List the webhooks that you may see"), n, "name", "projectId", "clusterId")
	create(s, n.op("createSystemWebhook", "POST /v1/webhooks", "Send the changes of all clusters' conditions to a URL"), service.CreateSystemWebhook)
	change(s, n.op("createProjectWebhook", "POST /v1/projects/{id}/webhooks", "Send the changes of conditions in a project to a URL"), projects, service.CreateProjectWebhook)
	change(s, n.op("createClusterWebhook", "POST /v1/clusters/{id}/webhooks", "Send the changes of a cluster's conditions to a URL"), clusters, service.CreateClusterWebhook)
	get(s, n.op("getWebhook", "GET /v1/webhooks/{id}", "Show a webhook and the state of its deliveries"), n)
	act(s, n.op("testWebhook", "POST /v1/webhooks/{id}/test", "Send a test event to a webhook"), n, service.TestWebhook)
	act(s, n.op("deleteWebhook", "DELETE /v1/webhooks/{id}", "Delete a webhook"), n, service.DeleteWebhook)
}
