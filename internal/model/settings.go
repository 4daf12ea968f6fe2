package model

// HostSetAvailabilityZoneOperation sets the availability zone of a host.
type HostSetAvailabilityZoneOperation struct {
	AvailabilityZoneID string `json:"availabilityZoneId" minLength:"1" maxLength:"64"`
}

// SubnetUpdateSpec renames a subnet, moves its gateway, or adds an address range to a subnet that has none.
// Omitted fields stay unchanged.
type SubnetUpdateSpec struct {
	Name       string   `json:"name,omitempty"`
	CIDR       string   `json:"privateIpCidr,omitempty" example:"100.64.10.0/24" doc:"Only for a subnet without an address range."`
	Gateway    string   `json:"gateway,omitempty"`
	DNS        []string `json:"dnsServerAddresses,omitempty" maxItems:"8"`
	RangeStart string   `json:"lowIpStatic,omitempty"`
	RangeEnd   string   `json:"highIpStatic,omitempty"`
	HostID     string   `json:"hostId,omitempty" maxLength:"64" doc:"New gateway of a network that Pleiad has created."`

	MTU        *int    `json:"mtu,omitempty" minimum:"0" maximum:"9216" doc:"MTU of new VMs, at least 1280. 0 removes it."`
	DockerCIDR *string `json:"dockerCidr,omitempty" maxLength:"64" doc:"Addresses of Docker's bridges in new nodes. An empty value removes them."`
}

// PortGroup is a network on the hosts. Its id is its name.
type PortGroup struct {
	Meta
	UsageTags []string `json:"usageTags" doc:"Usage tags of the hosts that have this network."`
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
