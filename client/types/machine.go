// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// MachineDriver is the driver of the hosts that are approved machines. Their address is the machine's name.
const MachineDriver = "machine"

// MachineState is the state of a machine.
type MachineState string

// States of a machine.
const (
	MachinePending  MachineState = "PENDING"
	MachineApproved MachineState = "APPROVED"
)

// Machine is an operator's own computer that has joined. Once it is approved, it is also a host, which runs one node.
type Machine struct {
	Meta
	// State and HostID are set only in answers.
	// Values: PENDING, APPROVED.
	State  MachineState `json:"state,omitempty"`
	HostID string       `json:"hostId,omitempty"`
	// SHA-256 of the machine's key. The machine prints it when it joins.
	Fingerprint string           `json:"fingerprint"`
	Inventory   MachineInventory `json:"inventory"`
	// Approval that came with the machine's token. It ends when the machine first connects.
	Approval *MachineApproval `json:"approval,omitempty"`
}

// MachineApproval makes a machine a host without a further question.
type MachineApproval struct {
	// Principal that has created the token.
	By     string            `json:"by,omitempty"`
	Labels map[string]string `json:"labels,omitempty"`
}

// MachineInventory is what a machine reports about itself.
type MachineInventory struct {
	// Hash of /etc/machine-id.
	MachineID string `json:"machineId"`
	// Release of the machine's package.
	Version      string `json:"version"`
	System       string `json:"system"`
	Kernel       string `json:"kernel"`
	Architecture string `json:"architecture"`
	// CPUs, memory, and the size of the file system for the node and its disks.
	Resources  Capacity           `json:"resources"`
	Interfaces []MachineInterface `json:"interfaces"`
	Disks      []MachineDevice    `json:"disks,omitempty"`
	GPUs       []MachineDevice    `json:"gpus,omitempty"`
	// GPUs, network cards and other PCI devices that flavors can ask for, by their PCI ID.
	Devices Devices `json:"devices,omitempty"`
	// Container runtimes that are installed, and would collide with a node's.
	Runtimes []string `json:"runtimes,omitempty"`
}

// MachineInterface is a network interface with an IPv4 address.
type MachineInterface struct {
	Name string `json:"name"`
	// Empty for a tunnel, such as WireGuard.
	MAC     string `json:"mac"`
	Address string `json:"address"`
	Gateway string `json:"gateway,omitempty"`
}

// MachineDevice is a disk or a GPU.
type MachineDevice struct {
	// Name of a disk, or PCI address of a GPU.
	Name  string `json:"name"`
	Model string `json:"model,omitempty"`
	// Bytes of a disk.
	Size int64 `json:"size,omitempty"`
}

// JoinTokenSpec asks for a token with which machines join.
type JoinTokenSpec struct {
	// Number of machines that can use the token. Default: 1.
	Machines int `json:"machines,omitempty"`
	// Default: 3600.
	ValidSeconds int `json:"validSeconds,omitempty"`
	// Whether each machine that uses the token becomes a host at once.
	Approve bool `json:"approve,omitempty"`
	// Labels of these hosts.
	Labels map[string]string `json:"labels,omitempty"`
	// Whether the answer has user data.
	UserData bool `json:"userData,omitempty"`
}

// JoinToken lets machines join. The server shows it once.
type JoinToken struct {
	Token string `json:"token"`
	// What to run on each machine. It contains the token.
	Command string `json:"command"`
	// Script with which a new VM installs the package from this server, and joins. It contains the token.
	UserData    string `json:"userData,omitempty"`
	Machines    int    `json:"machines"`
	ExpiresTime int64  `json:"expiresTime"`
}
