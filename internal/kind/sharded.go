package kind

import "github.com/pleiad/pleiad/internal/model"

// Sharded is a Kind whose nodes can each have a share of the data, and not a copy of all of it.
type Sharded interface {
	// IsSharded reports whether the nodes of one of a cluster's groups have such shares.
	IsSharded(c *model.Cluster, group string) bool

	// StartsTogether reports whether a group that comes back from its disks needs all its nodes at once, as voters with shares do.
	StartsTogether(group string) bool

	// Shards returns how many of a cluster's nodes have one.
	Shards(c *model.Cluster) int

	// CheckShards returns an error if so many nodes cannot hold the data.
	CheckShards(v View, nodes int) error
}

// IsSharded is Sharded.IsSharded for any kind.
func IsSharded(k Kind, c *model.Cluster, group string) bool {
	sharded, ok := k.(Sharded)
	return ok && sharded.IsSharded(c, group)
}

// StartsTogether is Sharded.StartsTogether for any kind.
func StartsTogether(k Kind, group string) bool {
	sharded, ok := k.(Sharded)
	return ok && sharded.StartsTogether(group)
}

// CheckShrink refuses a change that leaves too few nodes for sharded data. It asks for a view only if the cluster loses such a node.
func CheckShrink(k Kind, before, after *model.Cluster, view func(*model.Cluster) (View, error)) error {
	sharded, ok := k.(Sharded)
	if !ok || sharded.Shards(after) >= sharded.Shards(before) {
		return nil
	}

	v, err := view(before)
	if err != nil {
		return err
	}
	return sharded.CheckShards(v, sharded.Shards(after))
}
