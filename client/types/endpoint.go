// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// EndpointTarget is a control plane node to which the user's own endpoint may lead.
type EndpointTarget struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	// URL that answers with 200 while the node serves, and otherwise with 503.
	HealthCheck string `json:"healthCheck"`
	// Whether clients should go to this node now.
	Serves bool `json:"serves,omitempty"`
	// Whether the node is being removed.
	Leaving bool `json:"leaving,omitempty"`
}
