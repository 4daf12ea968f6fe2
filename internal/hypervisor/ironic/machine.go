package ironic

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"
	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/ports"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	architecture = "x86_64"
	// markKey and devicesKey are in a machine's field extra. The operator sets the second.
	markKey, devicesKey = "pleiad", "pleiad_devices"
	// defaultNetwork has the ports without a physical network.
	defaultNetwork = "default"
)

// mark says whose a machine is. Ironic refuses changes while it cleans, so the mark of a deleted VM stays.
type mark struct {
	ID        string   `json:"id"`
	Name      string   `json:"name"`
	Owner     string   `json:"owner"`
	Size      string   `json:"size"`
	Addresses []string `json:"addresses,omitempty"`
}

// card is a network card.
type card struct{ network, mac string }

// machine is what Ironic calls a node.
type machine struct {
	nodes.Node
	mark  mark
	cards []card
	// secureBoot is known only in lists, and only if the management controller reports it.
	secureBoot bool
}

func machineOf(n nodes.Node) machine {
	m := machine{Node: n}
	if text, err := json.Marshal(n.Extra[markKey]); err != nil || json.Unmarshal(text, &m.mark) != nil {
		m.mark = mark{}
	}
	return m
}

// cardsOf puts the cards first that can boot from the network, because those are certainly connected.
func cardsOf(all []ports.Port) (cards []card) {
	rank := map[bool]int{true: 0, false: 1}
	slices.SortFunc(all, func(a, b ports.Port) int {
		return cmp.Or(cmp.Compare(rank[a.PXEEnabled], rank[b.PXEEnabled]), cmp.Compare(a.Address, b.Address))
	})
	for _, p := range all {
		cards = append(cards, card{network: cmp.Or(p.PhysicalNetwork, defaultNetwork), mac: p.Address})
	}
	return cards
}

func (m machine) title() string { return cmp.Or(m.Name, m.UUID) }

func (m machine) is(states ...nodes.ProvisionState) bool {
	return slices.Contains(states, nodes.ProvisionState(m.ProvisionState))
}

// vmID returns the ID of our VM on the machine, or "". Ironic forgets the instance even if it fails to
// power the machine off, and the VM then still exists.
func (m machine) vmID() string {
	if m.InstanceUUID == m.mark.ID || m.InstanceUUID == "" && m.is(nodes.Deleting, nodes.Error) {
		return m.mark.ID
	}
	return ""
}

func (m machine) isCleaning() bool { return m.is(nodes.Cleaning, nodes.CleanWait) && !m.Maintenance }

// isFree reports whether a new VM can have the machine.
func (m machine) isFree() bool {
	return m.is(nodes.Available) && m.InstanceUUID == "" && !m.Maintenance && !m.Retired && m.defect() == nil
}

// number returns a property, which operators and Ironic's inspection write as a number or as text.
func (m machine) number(property string) int64 {
	value := m.Properties[property]
	if n, ok := value.(float64); ok {
		value = strconv.FormatFloat(n, 'f', -1, 64)
	}
	n, err := input.Count(fmt.Sprint(value))
	if err != nil || n < 0 || n > 1<<30 {
		return 0
	}
	return n
}

func (m machine) devices() (model.Devices, error) {
	text, _ := m.Extra[devicesKey].(string)
	return model.ParseDevices(input.List(text))
}

// size is the same for all machines with the same hardware.
func (m machine) size() model.MachineSize {
	cpus, mebibytes, gibibytes := m.number("cpus"), m.number("memory_mb"), m.number("local_gb")
	size := model.MachineSize{
		Name:      fmt.Sprintf("%dcpu-%dmb-%dgb", cpus, mebibytes, gibibytes),
		Resources: model.Capacity{MilliCPU: 1000 * cpus, Memory: mebibytes << 20, Disk: gibibytes << 30},
	}
	size.Devices, _ = m.devices() // defect reports the error
	for _, id := range size.Devices.IDs() {
		size.Name += fmt.Sprintf("-%dx%s", size.Devices[id], id)
	}
	return size
}

// defect returns what an operator must correct before Pleiad uses the machine, or nil.
func (m machine) defect() *model.Finding {
	defect := func(problem, command string) *model.Finding {
		return &model.Finding{Message: fmt.Sprintf("machine %s %s", m.title(), problem), Action: fmt.Sprintf("run 'baremetal "+command+"'", m.UUID)}
	}
	r, kind := m.size().Resources, m.Properties["cpu_arch"]
	_, err := m.devices()
	switch {
	case min(r.MilliCPU, r.Memory, r.Disk) == 0:
		return defect("has no size", "node set %s --property cpus=N --property memory_mb=N --property local_gb=N")
	case kind != nil && kind != architecture:
		return defect("is not an "+architecture+" machine", "node set %s --resource-class OTHER")
	case m.AutomatedClean != nil && !*m.AutomatedClean:
		return defect("would not be erased between tenants", "node set %s --automated-clean")
	case len(m.cards) == 0:
		return defect("has no port", "port create MAC --node %s")
	case err != nil:
		return defect("has an invalid "+devicesKey+": "+err.Error(), "node set %s --extra "+devicesKey+"=ID=COUNT")
	}
	return nil
}

// wire gives each interface a card in its network. It returns false if the machine has too few.
func (m machine) wire(networks []model.VMNetwork) ([]model.VMNetwork, bool) {
	wired, unused := slices.Clone(networks), slices.Clone(m.cards)
	for i, n := range wired {
		at := slices.IndexFunc(unused, func(c card) bool { return c.network == n.Network })
		if at < 0 {
			return nil, false
		}
		wired[i].MACAddress = unused[at].mac
		unused = slices.Delete(unused, at, at+1)
	}
	return wired, true
}

// view describes the VM on a machine that has one.
func (m machine) view() hypervisor.VM {
	r := m.size().Resources
	vm := hypervisor.VM{
		ID: m.mark.ID, Name: m.mark.Name, Owner: m.mark.Owner, Addresses: m.mark.Addresses,
		CPUs: r.MilliCPU / 1000, Memory: r.Memory, Power: hypervisor.Other,
	}
	switch {
	case m.Maintenance || m.TargetPowerState != "":
	case m.is(nodes.Available), m.is(nodes.Active) && m.PowerState == string(nodes.PowerOff):
		vm.Power = hypervisor.Stopped
	case m.is(nodes.Active) && m.PowerState == string(nodes.PowerOn):
		vm.Power = hypervisor.Running
	}
	return vm
}
