// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// HostSetting is a key of a host's metadata that its driver understands.
type HostSetting struct {
	Key  string `json:"key"`
	Help string `json:"help"`
	// Identifies is set if hosts with the same address differ in this setting.
	Identifies bool `json:"identifies,omitempty"`
	// Whether the value can be several names, separated by semicolons.
	List bool `json:"list,omitempty"`
}

// HostReport is the result of checking a host. The check changes nothing on the host.
type HostReport struct {
	Findings []Finding `json:"findings"`
	// Values that the host offers for settings that are not set.
	Choices []HostChoice `json:"choices,omitempty"`
	// Role is set if the account is missing privileges.
	Role *HostRole `json:"role,omitempty"`
	// Time is the host's clock in milliseconds since the Unix epoch, or 0 if it is unknown.
	Time int64 `json:"time,omitempty"`
	// What a trial node costs on this host, if anything. A trial then needs acceptCost.
	TrialCost string `json:"trialCost,omitempty"`
	// Networks that VMs can be attached to.
	Networks   []HostNetwork   `json:"networks,omitempty"`
	Datastores []HostDatastore `json:"datastores,omitempty"`
	// Subnets that would work on this host, the best first.
	Subnets []SubnetProposal `json:"subnets,omitempty"`
}

// HostNetwork is a network of a host, with as much of its IPv4 settings as the host knows.
type HostNetwork struct {
	Name string `json:"name"`
	// The host's own address, with the length of the prefix.
	Address string   `json:"address,omitempty"`
	Gateway string   `json:"gateway,omitempty"`
	DNS     []string `json:"dns,omitempty"`
	// Addresses that the host's DHCP server hands out.
	DHCPRanges []AddressRange `json:"dhcpRanges,omitempty"`
	// Addresses that other machines are known to use.
	UsedAddresses []string `json:"usedAddresses,omitempty"`
}

// AddressRange is a range of IP addresses, including both ends.
type AddressRange struct {
	Start string `json:"start"`
	End   string `json:"end"`
}

// SubnetProposal is a subnet that an operator can create as it is.
type SubnetProposal struct {
	Spec SubnetCreateSpec `json:"spec"`
	// What to check before accepting the proposal.
	Note string `json:"note,omitempty"`
}

// Finding is the result of one check.
type Finding struct {
	Check string `json:"check"`
	// Values: OK, WARNING, ERROR.
	Severity Severity `json:"severity"`
	Message  string   `json:"message"`
	// What to do next.
	Action string `json:"action,omitempty"`
	// End of the console or of a log, without secrets.
	Log string `json:"log,omitempty"`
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
	// Command that creates the role.
	Command string `json:"command"`
}

// HostCredentials are the public parts of the key with which Pleiad authenticates to hosts.
type HostCredentials struct {
	// Client certificate, PEM.
	Certificate string `json:"certificate"`
	// CA that libvirt must trust, PEM. It signs nothing but the client key.
	CA string `json:"ca"`
	// Public key as a line for authorized_keys.
	SSHKey string `json:"sshKey"`
}
