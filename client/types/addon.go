// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// AddOn describes optional software that a node image can install in its clusters.
type AddOn struct {
	Name        string `json:"name"`
	Version     string `json:"version"`
	Description string `json:"description"`
	// Whether a cluster gets the add-on if its request lists none.
	Default bool `json:"default,omitempty"`
	// Add-ons that are enabled together with this one.
	Requires []string     `json:"requires,omitempty"`
	Values   []AddOnValue `json:"values,omitempty"`
	// Number of floating addresses that it gets. A value named addresses takes precedence.
	Addresses int `json:"addresses,omitempty"`
	// Whether it gets a token that identifies it and its cluster to Pleiad.
	Token        bool               `json:"token,omitempty"`
	Certificates []AddOnCertificate `json:"certificates,omitempty"`
	// Whether it also works in a cluster that has no floating addresses.
	WithoutAddresses bool `json:"withoutAddresses,omitempty"`
	// Whether the kubelets need server certificates from the cluster's CA.
	KubeletCertificates bool `json:"kubeletCertificates,omitempty"`
}

// AddOnValue describes a setting of an add-on.
type AddOnValue struct {
	Name string `json:"name"`
	// The items of a list are separated by commas.
	// Values: string, integer, boolean, list.
	Type        string `json:"type"`
	Description string `json:"description"`
	Default     string `json:"default,omitempty"`
	// Regular expression that a string, or each item of a list, must match in full.
	Pattern string `json:"pattern,omitempty"`
	Minimum int64  `json:"minimum,omitempty"`
	Maximum int64  `json:"maximum,omitempty"`
}

// AddOnCertificate requests a server certificate from the cluster's CA. It also covers the
// add-on's floating addresses.
type AddOnCertificate struct {
	Name string `json:"name"`
	// $cluster stands for the cluster's name, and an item $NAME for the items of that value.
	DNSNames []string `json:"dnsNames,omitempty"`
}

// ClusterAddOn is an add-on that is enabled in a cluster.
type ClusterAddOn struct {
	Name string `json:"name"`
	// Installed version.
	Version string `json:"version,omitempty"`
	// Values that users have set. All others have their defaults.
	Values map[string]string `json:"values,omitempty"`
	// Floating addresses in the cluster's subnet.
	Addresses []string `json:"addresses,omitempty"`
	// Whether the add-on has been disabled and is being removed.
	Removing bool      `json:"removing,omitempty"`
	Health   Condition `json:"health"`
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
	Enable  []string `json:"enable,omitempty"`
	Disable []string `json:"disable,omitempty"`
	// Values by add-on and name. An empty value restores the default.
	Values AddOnValues `json:"values,omitempty"`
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
