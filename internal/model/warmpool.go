package model

import "cmp"

// CodeWarmPoolNotFound means that there is no warm pool with that id.
const CodeWarmPoolNotFound Code = "WarmPoolNotFound"

// ConditionFilled of a warm pool is True if all its clusters or nodes are ready to be claimed.
const ConditionFilled = "Filled"

// WarmPool keeps clusters, or spare nodes, ready for requests that match its template. Until then they
// belong to a project with the pool's id, which has neither a tenant nor limits.
type WarmPool struct {
	Meta
	State      State             `json:"state"`
	Size       int               `json:"size" doc:"Number of clusters or spare nodes to keep ready."`
	TenantID   string            `json:"tenantId,omitempty" doc:"The only tenant that the pool serves, if any."`
	Template   ClusterCreateSpec `json:"template"`
	SpareRole  string            `json:"spareRole,omitempty" doc:"If set, the pool keeps spare nodes like those of this role in the template, instead of clusters."`
	Ready      int               `json:"ready" doc:"Number of clusters or spare nodes that can be claimed now."`
	Claimed    int               `json:"claimed" doc:"Number of clusters or spare nodes that have been claimed."`
	Reserved   []QuotaLineItem   `json:"reserved,omitempty" doc:"Resources that the pool's clusters or nodes use."`
	Conditions []Condition       `json:"conditions,omitempty"`
	// ClaimedTime is when the pool last lost a spare node to a cluster.
	ClaimedTime int64 `json:"claimedTime,omitempty" client:"-"`
}

// WarmPoolCreateSpec creates a warm pool. The name is the pool's.
type WarmPoolCreateSpec struct {
	ClusterCreateSpec
	Size      int    `json:"size" minimum:"0" maximum:"100" doc:"Number of clusters or spare nodes to keep ready."`
	TenantID  string `json:"tenantId,omitempty" maxLength:"64" doc:"Serve only this tenant, with its hosts and subnets. Default: all tenants."`
	SpareRole string `json:"spareRole,omitempty" maxLength:"63" doc:"Keep spare nodes like those of this role, such as worker, instead of clusters. With the type SWARM, the role container keeps machines for containers."`
}

// WarmPoolResizeOperation changes the size of a warm pool.
type WarmPoolResizeOperation struct {
	Size int `json:"size" minimum:"0" maximum:"100" doc:"Number of clusters or spare nodes to keep ready."`
}

// Occupant returns the tenant whose hosts and subnets the project uses.
func (p *Project) Occupant() string { return cmp.Or(p.WarmFor, p.TenantID) }

// InternalName returns the name that the cluster's nodes know it by. It never changes.
func (c *Cluster) InternalName() string { return cmp.Or(c.WarmName, c.Name) }
