package model

import "cmp"

// CodeWarmPoolNotFound means that there is no warm pool with that id.
const CodeWarmPoolNotFound Code = "WarmPoolNotFound"

// ConditionFilled of a warm pool is True if all its clusters are ready to be claimed.
const ConditionFilled = "Filled"

// WarmPool keeps clusters ready for requests that match its template. Until then they belong to
// a project with the pool's id, which has neither a tenant nor limits.
type WarmPool struct {
	Meta
	State      State             `json:"state"`
	Size       int               `json:"size" doc:"Number of clusters to keep ready."`
	TenantID   string            `json:"tenantId,omitempty" doc:"The only tenant that the pool serves, if any."`
	Template   ClusterCreateSpec `json:"template"`
	Ready      int               `json:"ready" doc:"Number of clusters that can be claimed now."`
	Claimed    int               `json:"claimed" doc:"Number of clusters that have been claimed."`
	Reserved   []QuotaLineItem   `json:"reserved,omitempty" doc:"Resources that the pool's clusters use."`
	Conditions []Condition       `json:"conditions,omitempty"`
}

// WarmPoolCreateSpec creates a warm pool. The name is the pool's.
type WarmPoolCreateSpec struct {
	ClusterCreateSpec
	Size     int    `json:"size" minimum:"0" maximum:"100" doc:"Number of clusters to keep ready."`
	TenantID string `json:"tenantId,omitempty" maxLength:"64" doc:"Serve only this tenant, with its hosts and subnets. Default: all tenants."`
}

// WarmPoolResizeOperation changes the size of a warm pool.
type WarmPoolResizeOperation struct {
	Size int `json:"size" minimum:"0" maximum:"100" doc:"Number of clusters to keep ready."`
}

// Occupant returns the tenant whose hosts and subnets the project uses.
func (p *Project) Occupant() string { return cmp.Or(p.WarmFor, p.TenantID) }

// InternalName returns the name that the cluster's nodes know it by. It never changes.
func (c *Cluster) InternalName() string { return cmp.Or(c.WarmName, c.Name) }
