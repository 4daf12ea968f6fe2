package model

import (
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/input"
)

// MachineDriver is the driver of the hosts that are approved machines. Their address is the machine's name.
const MachineDriver = "machine"

// OwnMachineSize is the only size of such a host.
const OwnMachineSize = "machine"

// OnOwnMachine reports whether a node shares its network and its devices with an operator's own system.
func (v *VM) OnOwnMachine() bool { return v.Size == OwnMachineSize }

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
	State       MachineState     `json:"state,omitempty" enum:"PENDING,APPROVED"`
	HostID      string           `json:"hostId,omitempty"`
	Fingerprint string           `json:"fingerprint" doc:"SHA-256 of the machine's key. The machine prints it when it joins."`
	Inventory   MachineInventory `json:"inventory"`
	Approval    *MachineApproval `json:"approval,omitempty" doc:"Approval that came with the machine's token. It ends when the machine first connects."`
}

// MachineApproval makes a machine a host without a further question.
type MachineApproval struct {
	By     string            `json:"by,omitempty" doc:"Principal that has created the token."`
	Labels map[string]string `json:"labels,omitempty"`
}

// MachineInventory is what a machine reports about itself.
type MachineInventory struct {
	MachineID    string             `json:"machineId" doc:"Hash of /etc/machine-id."`
	Version      string             `json:"version" doc:"Release of the machine's package."`
	System       string             `json:"system" example:"Ubuntu 24.04.1 LTS"`
	Kernel       string             `json:"kernel"`
	Architecture string             `json:"architecture" example:"x86_64"`
	Resources    Capacity           `json:"resources" doc:"CPUs, memory, and the size of the file system for the node and its disks."`
	Interfaces   []MachineInterface `json:"interfaces"`
	Disks        []MachineDevice    `json:"disks,omitempty"`
	GPUs         []MachineDevice    `json:"gpus,omitempty"`
	Devices      Devices            `json:"devices,omitempty" doc:"GPUs, network cards and other PCI devices that flavors can ask for, by their PCI ID."`
	Runtimes     []string           `json:"runtimes,omitempty" doc:"Container runtimes that are installed, and would collide with a node's."`
}

// MachineInterface is a network interface with an IPv4 address.
type MachineInterface struct {
	Name    string `json:"name"`
	MAC     string `json:"mac" doc:"Empty for a tunnel, such as WireGuard."`
	Address string `json:"address" example:"192.0.2.7/24"`
	Gateway string `json:"gateway,omitempty"`
}

// Network returns the name under which a subnet refers to the interface's network, such as 192.0.2.0/24.
func (n MachineInterface) Network() string {
	prefix, _ := netip.ParsePrefix(n.Address) // Validate has checked it
	return prefix.Masked().String()
}

// MachineDevice is a disk or a GPU.
type MachineDevice struct {
	Name  string `json:"name" doc:"Name of a disk, or PCI address of a GPU."`
	Model string `json:"model,omitempty"`
	Size  int64  `json:"size,omitempty" doc:"Bytes of a disk."`
}

// MaxMachineItems limits each list of a MachineInventory.
const MaxMachineItems = 64

// Validate refuses an inventory that no real machine has. A tenant can be root on the machine that sends it.
func (m MachineInventory) Validate() error {
	texts := append([]string{m.MachineID, m.Version, m.System, m.Kernel, m.Architecture}, m.Runtimes...)
	for _, d := range slices.Concat(m.Disks, m.GPUs) {
		texts = append(texts, d.Name, d.Model)
	}
	for _, n := range m.Interfaces {
		if prefix, err := netip.ParsePrefix(n.Address); err != nil || !prefix.Addr().Is4() {
			return Errorf(CodeInvalidEntity, "inventory: %q is not an IPv4 address with a prefix", Clip(n.Address))
		}
		texts = append(texts, n.Name, n.MAC, n.Gateway)
	}
	for id, count := range m.Devices {
		if spelled, err := input.PCIID(id); err != nil || spelled != id || count < 1 || count > 1<<16 {
			return Errorf(CodeInvalidEntity, "inventory: the PCI ID %q or its number is implausible", Clip(id))
		}
	}
	r, longest := m.Resources, max(len(m.Interfaces), len(m.Disks), len(m.GPUs), len(m.Devices), len(m.Runtimes))
	switch {
	case len(m.Interfaces) == 0:
		return Errorf(CodeInvalidEntity, "the machine has no network interface with an IPv4 address").WithAction("give it a fixed one")
	case longest > MaxMachineItems || slices.ContainsFunc(texts, unfitForInventory):
		return Errorf(CodeInvalidEntity, "inventory: a list can have %d items, and a text 128 printable characters", MaxMachineItems)
	case m.MachineID == "" || min(r.MilliCPU, r.Memory, r.Disk) <= 0 || max(r.MilliCPU, r.Memory, r.Disk) > 1<<52:
		return Errorf(CodeInvalidEntity, "inventory: the machine id, the CPUs, the memory or the storage is missing or implausible")
	}
	return nil
}

func unfitForInventory(text string) bool {
	return utf8.RuneCountInString(text) > 128 || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

// SharesCard reports whether two inventories have a network card in common. A copy of a machine does not.
func (m MachineInventory) SharesCard(other MachineInventory) bool {
	return slices.ContainsFunc(m.Interfaces, func(a MachineInterface) bool {
		return slices.ContainsFunc(other.Interfaces, func(b MachineInterface) bool { return a.MAC == b.MAC && a.MAC != "" })
	})
}

// CheckRuntimes refuses a machine with a container runtime of its own.
func (m MachineInventory) CheckRuntimes() error {
	if len(m.Runtimes) == 0 {
		return nil
	}
	return Errorf(CodeUnsupported, "the machine has %s, whose networks and firewall rules would collide with a node's", m.Runtimes[0]).
		WithAction("uninstall it, and reboot the machine")
}

// DefaultJoinValidity is the default of JoinTokenSpec.ValidSeconds.
const DefaultJoinValidity = time.Hour

// JoinTokenSpec asks for a token with which machines join.
type JoinTokenSpec struct {
	Machines     int `json:"machines,omitempty" minimum:"0" maximum:"1000" doc:"Number of machines that can use the token. Default: 1."`
	ValidSeconds int `json:"validSeconds,omitempty" minimum:"0" maximum:"604800" doc:"Default: 3600."`

	Approve  bool              `json:"approve,omitempty" doc:"Whether each machine that uses the token becomes a host at once."`
	Labels   map[string]string `json:"labels,omitempty" maxProperties:"64" doc:"Labels of these hosts."`
	UserData bool              `json:"userData,omitempty" doc:"Whether the answer has user data."`
}

// JoinToken lets machines join. The server shows it once.
type JoinToken struct {
	Token       string `json:"token"`
	Command     string `json:"command" doc:"What to run on each machine. It contains the token."`
	UserData    string `json:"userData,omitempty" doc:"Script with which a new VM installs the package from this server, and joins. It contains the token."`
	Machines    int    `json:"machines"`
	ExpiresTime int64  `json:"expiresTime"`
}

var hostLabel = regexp.MustCompile(`^[A-Za-z0-9][\w./-]*=[\w.-]*$`)

// HostLabelTexts returns labels as KEY=VALUE, sorted by key.
func HostLabelTexts(labels map[string]string) (texts []string) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		texts = append(texts, key+"="+labels[key])
	}
	return texts
}

// ValidateHostLabels checks the labels of a host, or those that a pool selects.
func ValidateHostLabels(field string, labels map[string]string) error {
	for _, text := range HostLabelTexts(labels) {
		if key, value, _ := strings.Cut(text, "="); max(len(key), len(value)) > 63 || !hostLabel.MatchString(text) {
			return Errorf(CodeInvalidEntity, "%s: a key and a value can have up to 63 letters, digits, hyphens, dots and underscores (was %q)", field, Clip(text)).
				WithAction("use a label such as gpu=a100")
		}
	}
	return nil
}
