// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"slices"
)

// CodePoolNotFound means that a cluster has no pool of that name.
const CodePoolNotFound Code = "PoolNotFound"

// Pool is a named group of workers.
type Pool struct {
	Name string `json:"name"`
	NodeGroup
	// Role of the nodes, unless they are the type's workers.
	Role   string            `json:"role,omitempty"`
	Labels map[string]string `json:"labels,omitempty"`
	Taints []Taint           `json:"taints,omitempty"`
	// Values that take the place of the cluster's on these nodes.
	Settings map[string]string `json:"settings,omitempty"`
	// Availability zone of the nodes.
	ZoneID string `json:"zoneId,omitempty"`
	// Name of the availability zone.
	Zone string `json:"zone,omitempty"`
	// Subnet of the nodes. Default: the cluster's.
	SubnetID string `json:"subnetId,omitempty"`
	// Labels that the hosts of the nodes must have.
	HostLabels map[string]string `json:"hostLabels,omitempty"`
	// Autoscaling is zero if the pool has a fixed size.
	Autoscaling Autoscaling `json:"autoscaling,omitzero"`
}

// Autoscales reports whether the pool has a range.
func (p Pool) Autoscales() bool { return p.Autoscaling != Autoscaling{} }

// Taint keeps pods that do not tolerate it off a node.
type Taint struct {
	Key   string `json:"key"`
	Value string `json:"value,omitempty"`
	// Values: NoSchedule, PreferNoSchedule, NoExecute.
	Effect string `json:"effect"`
}

// String returns the taint in the notation of kubectl.
func (t Taint) String() string {
	if t.Value == "" {
		return t.Key + ":" + t.Effect
	}
	return t.Key + "=" + t.Value + ":" + t.Effect
}

// Autoscaling is the range in which the size of a pool follows demand.
type Autoscaling struct {
	Min int `json:"min"`
	Max int `json:"max"`
	// How long a node must be unneeded before it is removed. Default: 600.
	IdleSeconds int `json:"idleSeconds,omitempty"`
}

// Pool returns a pointer to the pool with this name, or nil.
func (c *Cluster) Pool(name string) *Pool {
	if i := slices.IndexFunc(c.Pools, func(p Pool) bool { return p.Name == name }); i >= 0 {
		return &c.Pools[i]
	}
	return nil
}

// PoolCreateSpec adds a pool to a cluster.
type PoolCreateSpec struct {
	Name string `json:"name"`
	// Number of nodes. Default: the minimum of the range, or 1 without a range.
	Count *int `json:"count,omitempty"`
	// Default: the flavor of the cluster's first pool.
	Flavor string `json:"flavor,omitempty"`
	// Default: the disk flavor of the cluster's first pool.
	DiskFlavor string            `json:"diskFlavor,omitempty"`
	Labels     map[string]string `json:"labels,omitempty"`
	Taints     []Taint           `json:"taints,omitempty"`
	// Values that take the place of the cluster's on these nodes. Only owners can set them.
	Settings map[string]string `json:"settings,omitempty"`
	// Availability zone of the nodes. Default: any.
	ZoneID string `json:"zoneId,omitempty"`
	// Subnet of the nodes, which must have routes to and from the cluster's. Default: the cluster's.
	SubnetID string `json:"subnetId,omitempty"`
	// Labels that the hosts of the nodes must have.
	HostLabels  map[string]string `json:"hostLabels,omitempty"`
	Autoscaling Autoscaling       `json:"autoscaling,omitzero"`
}

// PoolUpdateSpec changes a pool. Omitted fields keep their values.
type PoolUpdateSpec struct {
	// All labels of the nodes.
	Labels map[string]string `json:"labels,omitzero"`
	// All taints of the nodes.
	Taints []Taint `json:"taints,omitzero"`
	// Settings to change. An empty value means the cluster's.
	Settings map[string]string `json:"settings,omitempty"`
}

// PoolResizeOperation changes the size of a pool, its range, or both.
type PoolResizeOperation struct {
	// Number of nodes. Default: the current number, or the closest one in the range.
	Count *int `json:"count,omitempty"`
	// New range, or an empty object for a fixed size. Unchanged if omitted.
	Autoscaling *Autoscaling `json:"autoscaling,omitempty"`
	// Names or ids of the nodes to remove first when the pool shrinks.
	Nodes []string `json:"nodes,omitempty"`
	// Ignore disruption budgets.
	Force bool `json:"force,omitempty"`
	// How long to wait for the drain of a node before the task fails. Default: 1800.
	DrainTimeoutSeconds int `json:"drainTimeoutSeconds,omitempty"`
}
