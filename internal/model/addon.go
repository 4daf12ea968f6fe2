package model

// AddOn describes optional software that a node image can install in its clusters.
type AddOn struct {
	Name        string       `json:"name" example:"load-balancer"`
	Version     string       `json:"version"`
	Description string       `json:"description"`
	Default     bool         `json:"default,omitempty" doc:"Whether a cluster gets the add-on if its request lists none."`
	Requires    []string     `json:"requires,omitempty" doc:"Add-ons that are enabled together with this one."`
	Values      []AddOnValue `json:"values,omitempty"`

	Addresses    int                `json:"addresses,omitempty" doc:"Number of floating addresses that it gets. A value named addresses takes precedence."`
	Token        bool               `json:"token,omitempty" doc:"Whether it gets a token that identifies it and its cluster to Pleiad."`
	Certificates []AddOnCertificate `json:"certificates,omitempty"`

	WithoutAddresses bool `json:"withoutAddresses,omitempty" doc:"Whether it also works in a cluster that has no floating addresses."`

	KubeletCertificates bool `json:"kubeletCertificates,omitempty" doc:"Whether the kubelets need server certificates from the cluster's CA."`
}

// AddOnValue describes a setting of an add-on.
type AddOnValue struct {
	Name        string `json:"name"`
	Type        string `json:"type" enum:"string,integer,boolean,list" doc:"The items of a list are separated by commas."`
	Description string `json:"description"`
	Default     string `json:"default,omitempty" input:"list"`
	Pattern     string `json:"pattern,omitempty" doc:"Regular expression that a string, or each item of a list, must match in full."`
	Minimum     int64  `json:"minimum,omitempty" input:"count"`
	Maximum     int64  `json:"maximum,omitempty" input:"count"`
}

// AddOnCertificate requests a server certificate from the cluster's CA. It also covers the
// add-on's floating addresses.
type AddOnCertificate struct {
	Name     string   `json:"name"`
	DNSNames []string `json:"dnsNames,omitempty" doc:"$cluster stands for the cluster's name, and an item $NAME for the items of that value."`
}

// ClusterAddOn is an add-on that is enabled in a cluster.
type ClusterAddOn struct {
	Name      string            `json:"name"`
	Version   string            `json:"version,omitempty" doc:"Installed version."`
	Values    map[string]string `json:"values,omitempty" doc:"Values that users have set. All others have their defaults."`
	Addresses []string          `json:"addresses,omitempty" doc:"Floating addresses in the cluster's subnet."`
	Removing  bool              `json:"removing,omitempty" doc:"Whether the add-on has been disabled and is being removed."`
	Health    Condition         `json:"health"`
}

// Reasons of ClusterAddOn.Health.
const (
	AddOnPending   = "Pending"   // its current settings have not been applied yet
	AddOnFailed    = "Failed"    // the cluster refused its manifests
	AddOnNotReady  = "NotReady"  // some of its objects do not work
	AddOnAvailable = "Available" // it works
	AddOnUnknown   = "NoReport"  // the control plane does not answer
)

// AddOnValues are values by add-on and name.
type AddOnValues map[string]map[string]string

// AddOnChange changes the add-ons of a cluster.
type AddOnChange struct {
	Enable  []string    `json:"enable,omitempty" maxItems:"32"`
	Disable []string    `json:"disable,omitempty" maxItems:"32"`
	Values  AddOnValues `json:"values,omitempty" doc:"Values by add-on and name. An empty value restores the default."`
}

// AddOn returns the image's add-on with this name, or nil. It works on a nil image.
func (i *NodeImage) AddOn(name string) *AddOn {
	if i == nil {
		return nil
	}
	for n := range i.AddOns {
		if i.AddOns[n].Name == name {
			return &i.AddOns[n]
		}
	}
	return nil
}

// AddOn returns the cluster's add-on with this name, or nil.
func (c *Cluster) AddOn(name string) *ClusterAddOn {
	for i := range c.AddOns {
		if c.AddOns[i].Name == name {
			return &c.AddOns[i]
		}
	}
	return nil
}

// AddOnAddresses returns the floating addresses of all the cluster's add-ons.
func (c *Cluster) AddOnAddresses() []string {
	var all []string
	for _, a := range c.AddOns {
		all = append(all, a.Addresses...)
	}
	return all
}

// ConditionFilterUpdated is False for a node whose address filter may differ from VMNetwork.Floating.
const ConditionFilterUpdated = "FilterUpdated"

// RunsWorkloads reports whether one of the cluster's nodes runs users' workloads.
func (c *Cluster) RunsWorkloads(node *VM) bool {
	return node.Pool != ServiceGroup && (node.Pool != "" || c.Converged)
}

// HoldsAddOnAddresses reports whether the addresses of add-ons can move to a node.
func (c *Cluster) HoldsAddOnAddresses(node *VM) bool {
	return c.RunsWorkloads(node) && !node.Networks[0].NoFloating
}
