// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterPreview shows what a request for a cluster would do.
type ClusterPreview struct {
	// The cluster with all defaults, but without an id.
	Cluster Cluster         `json:"cluster"`
	Nodes   []NodePreview   `json:"nodes"`
	Cost    []QuotaLineItem `json:"cost"`
	Quota   []QuotaUse      `json:"quota"`
	// All reasons why the request would be refused now.
	Shortages []Error `json:"shortages"`
	// With backupId: how the cluster differs from the original, apart from its name, addresses and keys.
	Differences []CopyDifference `json:"differences,omitempty"`
}

// NodePreview is a node that a request would create.
type NodePreview struct {
	Name   string `json:"name"`
	Role   string `json:"role"`
	Flavor string `json:"flavor"`
}
