// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Error codes of webhooks.
const (
	CodeWebhookNotFound Code = "WebhookNotFound"
	CodeWebhookFailed   Code = "WebhookFailed"
)

// Webhook receives the changes of the conditions of one cluster, a project's clusters, or all
// clusters. Its URL and its secret are stored apart from it.
type Webhook struct {
	Meta
	// Project that it belongs to. It is omitted for a webhook of all clusters.
	ProjectID string `json:"projectId,omitempty"`
	// The only cluster that it is for.
	ClusterID string `json:"clusterId,omitempty"`
	// Host and port of its URL. The rest is secret.
	Host string `json:"host"`
	// Whether it has a secret that signs the requests.
	Signed bool `json:"signed"`
	// Delivery is set only in answers.
	Delivery WebhookDelivery `json:"delivery"`
}

// WebhookDelivery says how well a webhook's events reach their receiver.
type WebhookDelivery struct {
	// Events that wait for delivery.
	Pending int `json:"pending"`
	// Events that were discarded because too many were waiting.
	Dropped int `json:"dropped"`
	// When the receiver last accepted an event, in milliseconds since the Unix epoch.
	DeliveredTime int64 `json:"deliveredTime,omitempty"`
	// Why the last attempt failed. It is omitted once the event is delivered.
	Error string `json:"error,omitempty"`
	// When the attempts began to fail, in milliseconds since the Unix epoch.
	ErrorTime int64 `json:"errorTime,omitempty"`
}

// WebhookCreateSpec creates a webhook. Its limits are not in the field tags, because an error
// about a tag repeats the value.
type WebhookCreateSpec struct {
	Name string `json:"name"`
	// http or https URL of the receiver, at most 2048 characters. No answer contains it.
	URL string `json:"url"`
	// Key of the signature, 16 to 256 characters. No answer contains it. Without it, requests are not signed.
	Secret string `json:"secret,omitempty"`
}
