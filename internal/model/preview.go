package model

// ClusterPreview shows what a request for a cluster would do.
type ClusterPreview struct {
	Cluster   Cluster         `json:"cluster" doc:"The cluster with all defaults, but without an id."`
	Nodes     []NodePreview   `json:"nodes"`
	Cost      []QuotaLineItem `json:"cost"`
	Quota     []QuotaUse      `json:"quota"`
	Shortages []Error         `json:"shortages" doc:"All reasons why the request would be refused now."`

	Differences []CopyDifference `json:"differences,omitempty" doc:"With backupId: how the cluster differs from the original, apart from its name, addresses and keys."`

	// Incomplete is the error of a request that has no cluster type or subnet to plan with, or nil.
	Incomplete error `json:"-"`
}

// NodePreview is a node that a request would create.
type NodePreview struct {
	Name   string `json:"name"`
	Role   string `json:"role"`
	Flavor string `json:"flavor"`
}
