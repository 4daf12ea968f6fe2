package nouns

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
)

var Hosts = kit.Resource[types.Host, client.Hosts]{
	Noun: "host", Short: "Manage the hypervisors that VMs run on", Example: "rack1-a",
	Client:     func(c *client.Client) client.Hosts { return c.Hosts },
	Ref:        func(h types.Host) kit.Ref { return kit.Ref{ID: h.ID, Name: h.Title()} },
	OtherNames: func(h types.Host) []string { return []string{h.Address} },
	Name:       &kit.Column[types.Host]{"Name", func(h types.Host) string { return h.Name }},
	Verdict:    kit.Verdict[types.Host]{Of: func(h types.Host) *types.Health { return h.Health }, Advice: "run 'pleiad host show %s'"},
	Columns: []kit.Column[types.Host]{
		{"ID", func(h types.Host) string { return h.ID }},
		{"State", func(h types.Host) string { return string(h.State) }},
		{"IP", func(h types.Host) string { return h.Address }},
		{"Tags", func(h types.Host) string { return strings.Join(h.UsageTags, ",") }},
	},
	Details: []kit.Column[types.Host]{
		{"ID", func(h types.Host) string { return h.ID }},
		{"Username", func(h types.Host) string { return h.Username }},
		{"IP", func(h types.Host) string { return h.Address }},
		{"Tags", func(h types.Host) string { return strings.Join(h.UsageTags, ",") }},
		{"State", func(h types.Host) string { return string(h.State) }},
		{"Metadata", func(h types.Host) string { return kit.PairsText(h.Metadata) }},
		{"Availability zone", func(h types.Host) string { return h.AvailabilityZone }},
		{"Version", func(h types.Host) string { return h.EsxVersion }},
		{"Driver", func(h types.Host) string { return h.Driver }},
		{"Certificate", func(h types.Host) string { return h.Fingerprint }},
		{"CPUs", func(h types.Host) string {
			return strconv.FormatFloat(float64(h.Facts.Capacity.MilliCPU)/1000, 'f', -1, 64)
		}},
		{"Memory", func(h types.Host) string { return kit.BytesText(h.Facts.Capacity.Memory) }},
		{"Disk", func(h types.Host) string { return kit.BytesText(h.Facts.Capacity.Disk) }},
		{"Networks", func(h types.Host) string { return strings.Join(h.Facts.Networks, ",") }},
		{"Conditions", func(h types.Host) string { return kit.ConditionsText(h.Conditions) }},
		{"New certificate", func(h types.Host) string {
			if h.PresentedFingerprint == "" {
				return ""
			}
			return fmt.Sprintf("%s\nverify it, then run: pleiad host update %s --fingerprint %[1]s", h.PresentedFingerprint, cmp.Or(h.Name, h.ID))
		}},
		{"Datastores", func(h types.Host) string {
			var lines []string
			for _, d := range h.Facts.Datastores {
				lines = append(lines, fmt.Sprintf("%s (%s of %s free)", d.Name, kit.BytesText(d.Free), kit.BytesText(d.Capacity)))
			}
			return strings.Join(lines, "\n")
		}},
		{"Isolation", func(h types.Host) string { return string(h.Facts.Isolation) }},
		{"Machines", func(h types.Host) string {
			switch {
			case h.Facts.Machines == 0, h.Facts.CapacityIsQuota: // a cloud does not report the number
				return ""
			case h.Facts.RestartsVMs:
				return fmt.Sprintf("%d, with automatic restart of VMs", h.Facts.Machines)
			}
			return strconv.Itoa(h.Facts.Machines)
		}},
		{"Notes", func(h types.Host) string { return strings.Join(h.Facts.Notes, "\n") }},
		{"Dedicated to", func(h types.Host) string { return h.TenantID }},
	},
	ForPeople: append([]kit.Column[types.Host]{{"CPU overcommit", func(h types.Host) string {
		if len(h.Facts.Sizes) > 0 || h.Facts.CapacityIsQuota {
			return ""
		}
		return OvercommitText(h.CPUOvercommit, h.EffectiveCPUOvercommit, "the installation's setting")
	}},
		{"Labels", func(h types.Host) string { return kit.PairsText(h.Labels) }},
		{"Used by", func(h types.Host) string { return h.UsedBy }},
	}, hostLimitColumns...),
	People: hostListing,
	List:   kit.All(client.Hosts.All),
	Get:    client.Hosts.Get,
	Remove: client.Hosts.Delete,
	Tasks:  client.Hosts.Tasks,
}

// hostLimitColumns are empty for a host that makes VMs of any size, has no devices, and can do everything.
var hostLimitColumns = []kit.Column[types.Host]{
	{"Sizes", func(h types.Host) string { return kit.Joined(h.Facts.Sizes, "\n", machineSizeText) }},
	{"PCI devices", func(h types.Host) string { return kit.Joined(h.Facts.Devices, "\n", hostDeviceText) }},
	{"Quota", func(h types.Host) string {
		switch {
		case !h.Facts.CapacityIsQuota:
			return ""
		case h.Facts.MaxVMs > 0:
			return "the provider allows this capacity, in at most " + model.Count(h.Facts.MaxVMs, "VM")
		}
		return "the provider allows this capacity"
	}},
	{"Addresses", func(h types.Host) string {
		if h.Facts.AssignsAddresses {
			return "assigned by the host"
		}
		return ""
	}},
	{"Not supported", func(h types.Host) string {
		return kit.Joined(h.Facts.Unsupported, "\n", func(c types.Capability) string { return model.Capability(c).Title() })
	}},
}

func machineSizeText(s types.MachineSize) string {
	parts := []string{model.Count(int(s.Resources.MilliCPU/1000), "CPU"), kit.BytesText(s.Resources.Memory) + " memory"}
	if s.Resources.Disk > 0 {
		parts = append(parts, kit.BytesText(s.Resources.Disk)+" disk")
	}
	if len(s.Devices) > 0 {
		parts = append(parts, DevicesText(s.Devices))
	}
	if s.Count > 0 {
		parts = append(parts, model.Count(s.Count, "machine"))
	}
	return fmt.Sprintf("%s (%s)", s.Name, strings.Join(parts, ", "))
}

func hostDeviceText(d types.HostDevice) string {
	text := strings.TrimSpace(fmt.Sprintf("%d x %s %s", d.Count, d.ID, d.Name))
	if 0 < d.PerVM && d.PerVM < d.Count {
		text += fmt.Sprintf(" (at most %d in one VM)", d.PerVM)
	}
	return text
}

// OvercommitText describes the CPU overcommitment that applies. inherited says where it comes from
// if the object has no setting of its own.
func OvercommitText(own, effective float64, inherited string) string {
	switch {
	case effective == 0: // servers of earlier releases do not say
		return ""
	case own == 0:
		return fmt.Sprintf("%g (%s)", effective, inherited)
	}
	return fmt.Sprintf("%g", effective)
}

var Zones = kit.Resource[types.Zone, client.Zones]{
	Noun: "availability-zone", Aliases: []string{"zone"}, Short: "Manage groups of hosts that fail together", Example: "rack-1",
	Client: func(c *client.Client) client.Zones { return c.Zones },
	Ref:    func(z types.Zone) kit.Ref { return kit.Ref{ID: z.ID, Name: z.Name} },
	Columns: []kit.Column[types.Zone]{
		{"ID", func(z types.Zone) string { return z.ID }},
		{"Name", func(z types.Zone) string { return z.Name }},
		{"State", func(z types.Zone) string { return string(z.State) }},
	},
	List:   kit.All(client.Zones.List),
	Get:    client.Zones.Get,
	Remove: client.Zones.Delete,
	Tasks:  client.Zones.Tasks,
}
