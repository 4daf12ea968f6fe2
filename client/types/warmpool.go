// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeWarmPoolNotFound means that there is no warm pool with that id.
const CodeWarmPoolNotFound Code = "WarmPoolNotFound"

// WarmPool keeps clusters, or spare nodes, ready for requests that match its template. Until then they
// belong to a project with the pool's id, which has neither a tenant nor limits.
type WarmPool struct {
	Meta
	State State `json:"state"`
	// Number of clusters or spare nodes to keep ready.
	Size int `json:"size"`
	// The only tenant that the pool serves, if any.
	TenantID string            `json:"tenantId,omitempty"`
	Template ClusterCreateSpec `json:"template"`
	// If set, the pool keeps spare nodes like those of this role in the template, instead of clusters.
	SpareRole string `json:"spareRole,omitempty"`
	// Number of clusters or spare nodes that can be claimed now.
	Ready int `json:"ready"`
	// Number of clusters or spare nodes that have been claimed.
	Claimed int `json:"claimed"`
	// Resources that the pool's clusters or nodes use.
	Reserved   []QuotaLineItem `json:"reserved,omitempty"`
	Conditions []Condition     `json:"conditions,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *WarmPool) UnmarshalJSON(data []byte) error {
	type plain WarmPool
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v WarmPool) MarshalJSON() ([]byte, error) {
	type plain WarmPool
	return v.others.marshal(plain(v))
}

// WarmPoolCreateSpec creates a warm pool. The name is the pool's.
type WarmPoolCreateSpec struct {
	ClusterCreateSpec
	// Number of clusters or spare nodes to keep ready.
	Size int `json:"size"`
	// Serve only this tenant, with its hosts and subnets. Default: all tenants.
	TenantID string `json:"tenantId,omitempty"`
	// Keep spare nodes like those of this role, such as worker, instead of clusters. With the type SWARM, the role container keeps machines for containers.
	SpareRole string `json:"spareRole,omitempty"`
}

// WarmPoolResizeOperation changes the size of a warm pool.
type WarmPoolResizeOperation struct {
	// Number of clusters or spare nodes to keep ready.
	Size int `json:"size"`
}
