package model

// HostSetting is a key of a host's metadata that its driver understands.
type HostSetting struct {
	Key  string `json:"key" example:"datacenter"`
	Help string `json:"help"`
	// Identifies is set if hosts with the same address differ in this setting.
	Identifies bool `json:"identifies,omitempty"`
	List       bool `json:"list,omitempty" doc:"Whether the value can be several names, separated by semicolons."`
}

// HostReport is the result of checking a host. The check changes nothing on the host.
type HostReport struct {
	Findings []Finding `json:"findings"`
	// Choices are in the order in which to ask for them. A later one may appear only after
	// an earlier one is set.
	Choices []HostChoice `json:"choices,omitempty" doc:"Values that the host offers for settings that are not set."`
	// Role is set if the account is missing privileges.
	Role *HostRole `json:"role,omitempty"`
	// Time is the host's clock in milliseconds since the Unix epoch, or 0 if it is unknown.
	Time int64 `json:"time,omitempty"`
	// TrialCost follows the words "a trial will".
	TrialCost string `json:"trialCost,omitempty" example:"reboot the machine" doc:"What a trial node costs on this host, if anything. A trial then needs acceptCost."`

	// Networks come from the driver, if it knows their addresses. The controller adds the other
	// networks, the datastores and the subnets.
	Networks   []HostNetwork    `json:"networks,omitempty" doc:"Networks that VMs can be attached to."`
	Datastores []HostDatastore  `json:"datastores,omitempty"`
	Subnets    []SubnetProposal `json:"subnets,omitempty" doc:"Subnets that would work on this host, the best first."`
}

// HostNetwork is a network of a host, with as much of its IPv4 settings as the host knows.
type HostNetwork struct {
	Name          string         `json:"name"`
	Address       string         `json:"address,omitempty" example:"10.0.0.1/24" doc:"The host's own address, with the length of the prefix."`
	Gateway       string         `json:"gateway,omitempty"`
	DNS           []string       `json:"dns,omitempty"`
	DHCPRanges    []AddressRange `json:"dhcpRanges,omitempty" doc:"Addresses that the host's DHCP server hands out."`
	UsedAddresses []string       `json:"usedAddresses,omitempty" doc:"Addresses that other machines are known to use."`
}

// AddressRange is a range of IP addresses, including both ends.
type AddressRange struct {
	Start string `json:"start"`
	End   string `json:"end"`
}

// SubnetProposal is a subnet that an operator can create as it is.
type SubnetProposal struct {
	Spec SubnetCreateSpec `json:"spec"`
	Note string           `json:"note,omitempty" doc:"What to check before accepting the proposal."`
}

// Finding is the result of one check.
type Finding struct {
	Check    string   `json:"check" example:"privileges"`
	Severity Severity `json:"severity" enum:"OK,WARNING,ERROR"`
	Message  string   `json:"message"`
	Action   string   `json:"action,omitempty" doc:"What to do next."`
	Log      string   `json:"log,omitempty" doc:"End of the console or of a log, without secrets."`
}

// Severity says how serious a finding is.
type Severity string

// Values of Severity. A host with an error cannot be registered.
const (
	SeverityOK      Severity = "OK"
	SeverityWarning Severity = "WARNING"
	SeverityError   Severity = "ERROR"
)

// HostChoice lists the possible values of a setting.
type HostChoice struct {
	HostSetting
	Values   []string `json:"values"`
	Required bool     `json:"required,omitempty"`
}

// HostRole is a role of the hypervisor with all the privileges that Pleiad needs.
type HostRole struct {
	Privileges []string `json:"privileges"`
	Command    string   `json:"command" doc:"Command that creates the role."`
}

// HostCredentials are the public parts of the key with which Pleiad authenticates to hosts.
type HostCredentials struct {
	Certificate string `json:"certificate" doc:"Client certificate, PEM."`
	CA          string `json:"ca" doc:"CA that libvirt must trust, PEM. It signs nothing but the client key."`
	SSHKey      string `json:"sshKey" doc:"Public key as a line for authorized_keys."`
}
