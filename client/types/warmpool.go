// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeWarmPoolNotFound means that there is no warm pool with that id.
const CodeWarmPoolNotFound Code = "WarmPoolNotFound"

// WarmPool keeps clusters ready for requests that match its template. Until then they belong to
// a project with the pool's id, which has neither a tenant nor limits.
type WarmPool struct {
	Meta
	State State `json:"state"`
	// Number of clusters to keep ready.
	Size int `json:"size"`
	// The only tenant that the pool serves, if any.
	TenantID string            `json:"tenantId,omitempty"`
	Template ClusterCreateSpec `json:"template"`
	// Number of clusters that can be claimed now.
	Ready int `json:"ready"`
	// Number of clusters that have been claimed.
	Claimed int `json:"claimed"`
	// Resources that the pool's clusters use.
	Reserved   []QuotaLineItem `json:"reserved,omitempty"`
	Conditions []Condition     `json:"conditions,omitempty"`
}

// WarmPoolCreateSpec creates a warm pool. The name is the pool's.
type WarmPoolCreateSpec struct {
	ClusterCreateSpec
	// Number of clusters to keep ready.
	Size int `json:"size"`
	// Serve only this tenant, with its hosts and subnets. Default: all tenants.
	TenantID string `json:"tenantId,omitempty"`
}

// WarmPoolResizeOperation changes the size of a warm pool.
type WarmPoolResizeOperation struct {
	// Number of clusters to keep ready.
	Size int `json:"size"`
}
