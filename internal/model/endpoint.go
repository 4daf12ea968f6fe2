package model

import "net/netip"

// A cluster with an EndpointHost has no floating address. Its clients come through the user's own
// load balancer or DNS name, and its nodes reach their control plane at InnerEndpoint.

// InnerEndpoint stands in for the floating address inside each node of such a cluster. No packet for it leaves a node.
var InnerEndpoint = netip.AddrFrom4([4]byte{169, 254, 77, 1})

// A target answers an HTTP request for TargetCheckPath with 200 while it serves, and otherwise with 503.
const (
	TargetCheckPort = 9446
	TargetCheckPath = "/serves"
)

// EndpointTarget is a control plane node to which the user's own endpoint may lead.
type EndpointTarget struct {
	Node        string `json:"node"`
	Address     string `json:"address" example:"203.0.113.7"`
	HealthCheck string `json:"healthCheck" example:"http://203.0.113.7:9446/serves" doc:"URL that answers with 200 while the node serves, and otherwise with 503."`
	Serves      bool   `json:"serves,omitempty" doc:"Whether clients should go to this node now."`
	Leaving     bool   `json:"leaving,omitempty" doc:"Whether the node is being removed."`
}

func (t EndpointTarget) String() string {
	notes := t.Node
	if t.Serves {
		notes += ", serves"
	}
	if t.Leaving {
		notes += ", leaving"
	}

	return t.Address + " (" + notes + ")"
}
