package model

// Operations of the tasks that a ClusterUpdateSpec starts.
const (
	OpUpdateCluster = "UPDATE_CLUSTER"
	// OpGrowDataDisks is for a spec that changes no settings or flavors. It can run next to any other task.
	OpGrowDataDisks = "GROW_DATA_DISKS"
)

// ClusterUpdateSpec changes a cluster. Omitted fields keep their values.
type ClusterUpdateSpec struct {
	Egress    EgressUpdate      `json:"egress" required:"false"`
	Passwords map[string]string `json:"passwords,omitempty" maxProperties:"40" doc:"Passwords of registries, mirrors and proxies by USER@HOST. An empty one removes that password. Others stay."`

	Settings   map[string]string `json:"settings,omitempty" maxProperties:"64" doc:"Settings of the cluster's type. An empty value means the default."`
	VMFlavor   string            `json:"vmFlavor,omitempty" maxLength:"255" doc:"Flavor of all nodes. Nodes of another flavor are replaced one at a time."`
	Flavors    map[string]string `json:"flavors,omitempty" maxProperties:"64" doc:"Flavors by the name of a role or a pool. They take precedence over vmFlavor."`
	DataDiskGB int               `json:"dataDiskGb,omitempty" minimum:"1" maximum:"65536" doc:"Size of the data disks, which can only grow."`

	Pools map[string]PoolUpdateSpec `json:"pools,omitempty" maxProperties:"32" doc:"Labels, taints and settings by the name of a pool."`

	ClusterOptionChanges
}

// RunningUpdate is a change of settings, flavors or pools that has not reached all nodes.
type RunningUpdate struct {
	Settings    map[string]string `json:"previousSettings,omitempty"`
	Flavors     map[string]string `json:"previousFlavors,omitempty" doc:"By the name of the pool, which is empty for the control plane."`
	Pools       []Pool            `json:"previousPools,omitempty" doc:"Pools whose labels, taints or settings change."`
	RollingBack bool              `json:"rollingBack,omitempty" doc:"Whether the nodes are returning to the previous values."`
	StartedTime int64             `json:"startedTime,omitempty" client:"-" doc:"Milliseconds since the Unix epoch."`
	// Held is a part of Cluster.Reserved that no node has. It lets a rollback succeed whatever the project's quota.
	Held []QuotaLineItem `json:"held,omitempty" doc:"Quota that the project gets back when the update ends."`
}

// SettingChange says how a running cluster takes a new value of a setting.
type SettingChange string

// Values of SettingChange.
const (
	ChangeFixed   SettingChange = "fixed"
	ChangeReload  SettingChange = "reload"
	ChangeRestart SettingChange = "restart"
)

// Changeable reports whether a running cluster can get another value.
func (s ClusterSetting) Changeable() bool {
	return s.Change == ChangeReload || s.Change == ChangeRestart
}

// GroupNames returns the arguments of Group for all groups that the cluster has.
func (c *Cluster) GroupNames() []string {
	names := []string{""}
	if c.Service.Count > 0 {
		names = append(names, ServiceGroup)
	}
	for _, p := range c.Pools {
		names = append(names, p.Name)
	}
	return names
}

// ChangesFlavorOf reports whether an update must replace a node, because its group has another flavor.
func (c *Cluster) ChangesFlavorOf(node *VM) bool {
	if c.Update == nil {
		return false
	}
	group := c.Group(node.Pool)
	return group != nil && group.Flavor != node.Flavor
}
