package plan

import "net/netip"

// EndpointFile has a node's Endpoint as JSON. The node reads it again every second.
const EndpointFile = "/etc/pleiad/endpoint.json"

// Endpoint tells a node of a cluster without a floating address where its control plane is.
type Endpoint struct {
	// Own is the node's address. It is among Targets if the node is in the control plane.
	Own     netip.Addr   `json:"own"`
	Targets []netip.Addr `json:"targets"`
	// Host and Port are where the cluster's clients connect.
	Host string `json:"host"`
	Port int    `json:"port"`
}

// TargetState is what a control plane node of such a cluster knows about its part in the endpoint.
type TargetState struct {
	Serves bool `json:"serves,omitempty"`
	// Checked is set while a load balancer asks for the node's health.
	Checked bool `json:"checked,omitempty"`
	// Dropped is set once the load balancer must have noticed that the node does not serve.
	Dropped bool `json:"dropped,omitempty"`
}
