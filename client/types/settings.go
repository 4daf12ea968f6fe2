// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// HostSetAvailabilityZoneOperation sets the availability zone of a host.
type HostSetAvailabilityZoneOperation struct {
	AvailabilityZoneID string `json:"availabilityZoneId"`
}

// SubnetUpdateSpec renames a subnet, moves its gateway, or adds an address range to a subnet that has none.
// Omitted fields stay unchanged.
type SubnetUpdateSpec struct {
	Name string `json:"name,omitempty"`
	// Only for a subnet without an address range.
	CIDR       string   `json:"privateIpCidr,omitempty"`
	Gateway    string   `json:"gateway,omitempty"`
	DNS        []string `json:"dnsServerAddresses,omitempty"`
	RangeStart string   `json:"lowIpStatic,omitempty"`
	RangeEnd   string   `json:"highIpStatic,omitempty"`
	// New gateway of a network that Pleiad has created.
	HostID string `json:"hostId,omitempty"`
	// MTU of new VMs, at least 1280. 0 removes it.
	MTU *int `json:"mtu,omitempty"`
	// Addresses of Docker's bridges in new nodes. An empty value removes them.
	DockerCIDR *string `json:"dockerCidr,omitempty"`
}

// PortGroup is a network on the hosts. Its id is its name.
type PortGroup struct {
	Meta
	// Usage tags of the hosts that have this network.
	UsageTags []string `json:"usageTags"`
}

// SystemInfo combines the deployment and the server's versions.
type SystemInfo struct {
	Kind                  string                 `json:"kind"`
	State                 State                  `json:"state"`
	ImageDatastores       []string               `json:"imageDatastores"`
	Auth                  AuthInfo               `json:"auth"`
	ServiceConfigurations []ClusterConfiguration `json:"serviceConfigurations"`
	Info
}
