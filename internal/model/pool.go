package model

import "slices"

// CodePoolNotFound means that a cluster has no pool of that name.
const CodePoolNotFound Code = "PoolNotFound"

// ConditionAutoscaling of a cluster is False while pods wait for nodes that cannot be added.
const ConditionAutoscaling = "Autoscaling"

// Pool is a named group of workers.
type Pool struct {
	Name string `json:"name"`
	NodeGroup
	Role       string            `json:"role,omitempty" doc:"Role of the nodes, unless they are the type's workers."`
	Labels     map[string]string `json:"labels,omitempty"`
	Taints     []Taint           `json:"taints,omitempty"`
	Settings   map[string]string `json:"settings,omitempty" doc:"Values that take the place of the cluster's on these nodes."`
	ZoneID     string            `json:"zoneId,omitempty" doc:"Availability zone of the nodes."`
	Zone       string            `json:"zone,omitempty" doc:"Name of the availability zone."`
	SubnetID   string            `json:"subnetId,omitempty" doc:"Subnet of the nodes. Default: the cluster's."`
	HostLabels map[string]string `json:"hostLabels,omitempty" doc:"Labels that the hosts of the nodes must have."`
	// Autoscaling is zero if the pool has a fixed size.
	Autoscaling Autoscaling `json:"autoscaling,omitzero"`
}

// Autoscales reports whether the pool has a range.
func (p Pool) Autoscales() bool { return p.Autoscaling != Autoscaling{} }

// Taint keeps pods that do not tolerate it off a node.
type Taint struct {
	Key    string `json:"key" maxLength:"317"`
	Value  string `json:"value,omitempty" maxLength:"63"`
	Effect string `json:"effect" enum:"NoSchedule,PreferNoSchedule,NoExecute"`
}

// String returns the taint in the notation of kubectl.
func (t Taint) String() string {
	if t.Value == "" {
		return t.Key + ":" + t.Effect
	}
	return t.Key + "=" + t.Value + ":" + t.Effect
}

// DefaultIdleSeconds is the default of Autoscaling.IdleSeconds.
const DefaultIdleSeconds = 600

// Autoscaling is the range in which the size of a pool follows demand.
type Autoscaling struct {
	Min         int `json:"min" required:"false" minimum:"0" maximum:"1000"`
	Max         int `json:"max" required:"false" minimum:"0" maximum:"1000"`
	IdleSeconds int `json:"idleSeconds,omitempty" minimum:"0" maximum:"604800" doc:"How long a node must be unneeded before it is removed. Default: 600."`
}

// Pool returns a pointer to the pool with this name, or nil.
func (c *Cluster) Pool(name string) *Pool {
	if i := slices.IndexFunc(c.Pools, func(p Pool) bool { return p.Name == name }); i >= 0 {
		return &c.Pools[i]
	}
	return nil
}

// PoolSubnetIDs returns the subnets of the cluster's pools, other than its own.
func (c *Cluster) PoolSubnetIDs() (ids []string) {
	for _, p := range c.Pools {
		if p.SubnetID != "" && p.SubnetID != c.SubnetID && !slices.Contains(ids, p.SubnetID) {
			ids = append(ids, p.SubnetID)
		}
	}
	return ids
}

// Autoscales reports whether any pool of the cluster has a range.
func (c *Cluster) Autoscales() bool { return slices.ContainsFunc(c.Pools, Pool.Autoscales) }

// PoolCreateSpec adds a pool to a cluster.
type PoolCreateSpec struct {
	Name        string            `json:"name" minLength:"1" maxLength:"20"`
	Count       *int              `json:"count,omitempty" minimum:"0" maximum:"1000" doc:"Number of nodes. Default: the minimum of the range, or 1 without a range."`
	Flavor      string            `json:"flavor,omitempty" doc:"Default: the flavor of the cluster's first pool."`
	DiskFlavor  string            `json:"diskFlavor,omitempty" doc:"Default: the disk flavor of the cluster's first pool."`
	Labels      map[string]string `json:"labels,omitempty" maxProperties:"50"`
	Taints      []Taint           `json:"taints,omitempty" maxItems:"50"`
	Settings    map[string]string `json:"settings,omitempty" maxProperties:"64" doc:"Values that take the place of the cluster's on these nodes. Only owners can set them."`
	ZoneID      string            `json:"zoneId,omitempty" maxLength:"64" doc:"Availability zone of the nodes. Default: any."`
	SubnetID    string            `json:"subnetId,omitempty" maxLength:"64" doc:"Subnet of the nodes, which must have routes to and from the cluster's. Default: the cluster's."`
	HostLabels  map[string]string `json:"hostLabels,omitempty" maxProperties:"50" doc:"Labels that the hosts of the nodes must have."`
	Autoscaling Autoscaling       `json:"autoscaling,omitzero"`
}

// PoolUpdateSpec changes a pool. Omitted fields keep their values.
type PoolUpdateSpec struct {
	Labels   map[string]string `json:"labels,omitzero" required:"false" maxProperties:"50" doc:"All labels of the nodes."`
	Taints   []Taint           `json:"taints,omitzero" required:"false" maxItems:"50" doc:"All taints of the nodes."`
	Settings map[string]string `json:"settings,omitempty" maxProperties:"64" doc:"Settings to change. An empty value means the cluster's."`
}

// PoolResizeOperation changes the size of a pool, its range, or both.
type PoolResizeOperation struct {
	Count       *int         `json:"count,omitempty" minimum:"0" maximum:"1000" doc:"Number of nodes. Default: the current number, or the closest one in the range."`
	Autoscaling *Autoscaling `json:"autoscaling,omitempty" doc:"New range, or an empty object for a fixed size. Unchanged if omitted."`
	Nodes       []string     `json:"nodes,omitempty" maxItems:"1000" doc:"Names or ids of the nodes to remove first when the pool shrinks."`
	Force       bool         `json:"force,omitempty" doc:"Ignore disruption budgets."`

	DrainTimeoutSeconds int `json:"drainTimeoutSeconds,omitempty" minimum:"0" maximum:"86400" doc:"How long to wait for the drain of a node before the task fails. Default: 1800."`
}
