package model

import "cmp"

// Error codes of webhooks.
const (
	CodeWebhookNotFound Code = "WebhookNotFound"
	CodeWebhookFailed   Code = "WebhookFailed"
)

// Webhook receives the changes of the conditions of one cluster, a project's clusters, or all
// clusters. Its URL and its secret are stored apart from it.
type Webhook struct {
	Meta
	ProjectID string `json:"projectId,omitempty" doc:"Project that it belongs to. It is omitted for a webhook of all clusters."`
	ClusterID string `json:"clusterId,omitempty" doc:"The only cluster that it is for."`
	Host      string `json:"host" doc:"Host and port of its URL. The rest is secret."`
	Signed    bool   `json:"signed" doc:"Whether it has a secret that signs the requests."`
	// Delivery is set only in answers.
	Delivery WebhookDelivery `json:"delivery"`
}

// SystemWebhooks is the scope of the webhooks of all clusters.
const SystemWebhooks = "system"

// Scope returns the id of the webhook's cluster or project, or SystemWebhooks.
func (w *Webhook) Scope() string { return cmp.Or(w.ClusterID, w.ProjectID, SystemWebhooks) }

// WebhookDelivery says how well a webhook's events reach their receiver.
type WebhookDelivery struct {
	Pending       int    `json:"pending" doc:"Events that wait for delivery."`
	Dropped       int    `json:"dropped" doc:"Events that were discarded because too many were waiting."`
	DeliveredTime int64  `json:"deliveredTime,omitempty" doc:"When the receiver last accepted an event, in milliseconds since the Unix epoch."`
	Error         string `json:"error,omitempty" doc:"Why the last attempt failed. It is omitted once the event is delivered."`
	ErrorTime     int64  `json:"errorTime,omitempty" doc:"When the attempts began to fail, in milliseconds since the Unix epoch."`
}

// WebhookCreateSpec creates a webhook. Its limits are not in the field tags, because an error
// about a tag repeats the value.
type WebhookCreateSpec struct {
	Name   string `json:"name"`
	URL    string `json:"url" doc:"http or https URL of the receiver, at most 2048 characters. No answer contains it."`
	Secret string `json:"secret,omitempty" doc:"Key of the signature, 16 to 256 characters. No answer contains it. Without it, requests are not signed."`
}
