package kind

import "github.com/pleiad/pleiad/internal/model"

// Sharded is a Kind whose nodes can each have a share of the data, and not a copy of all of it.
type Sharded interface {
	// IsSharded reports whether the nodes of one of a cluster's groups have such shares.
	IsSharded(c *model.Cluster, group string) bool

	// CheckShrink returns an error if the nodes that remain after a change cannot hold the data.
	CheckShrink(v View, after *model.Cluster) error
}
