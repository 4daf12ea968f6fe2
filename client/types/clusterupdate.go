// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ClusterUpdateSpec changes a cluster. Omitted fields keep their values.
type ClusterUpdateSpec struct {
	Egress EgressUpdate `json:"egress"`
	// Passwords of registries, mirrors and proxies by USER@HOST. An empty one removes that password. Others stay.
	Passwords map[string]string `json:"passwords,omitempty"`
	// Settings of the cluster's type. An empty value means the default.
	Settings map[string]string `json:"settings,omitempty"`
	// Flavor of all nodes. Nodes of another flavor are replaced one at a time.
	VMFlavor string `json:"vmFlavor,omitempty"`
	// Flavors by the name of a role or a pool. They take precedence over vmFlavor.
	Flavors map[string]string `json:"flavors,omitempty"`
	// Size of the data disks, which can only grow.
	DataDiskGB int `json:"dataDiskGb,omitempty"`
	// Labels, taints and settings by the name of a pool.
	Pools map[string]PoolUpdateSpec `json:"pools,omitempty"`
	// Size in GB up to which the data disks grow by themselves, whenever one is 80% full.
	DataDiskLimitGB *int `json:"dataDiskLimitGb,omitempty"`
	// Weekly period in which the cluster upgrades itself to the image of its type, such as Sat,Sun 02:00-06:00 Europe/Berlin.
	UpgradeWindow *string `json:"upgradeWindow,omitempty"`
	// List of the only ones that may connect, such as 10.1.0.0/16,cluster:web,vm:jump, or none.
	AllowedSources *string `json:"allowedSources,omitempty"`
	// Host to which clients connect in place of a floating address: your own DNS name or load balancer. Only a new cluster can switch to one.
	EndpointHost *string `json:"endpointHost,omitempty"`
	// Refuse to delete the cluster.
	DeletionProtection *bool `json:"deletionProtection,omitempty"`
}

// SettingChange says how a running cluster takes a new value of a setting.
type SettingChange string

// Values of SettingChange.
const (
	ChangeFixed   SettingChange = "fixed"
	ChangeReload  SettingChange = "reload"
	ChangeRestart SettingChange = "restart"
)
