package cli

import (
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

// hostLimitColumns are empty for a host that makes VMs of any size, has no devices, and can do everything.
var hostLimitColumns = []column[types.Host]{
	{"Sizes", func(h types.Host) string { return joined(h.Facts.Sizes, "\n", machineSizeText) }},
	{"PCI devices", func(h types.Host) string { return joined(h.Facts.Devices, "\n", hostDeviceText) }},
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
		return joined(h.Facts.Unsupported, "\n", func(c types.Capability) string { return model.Capability(c).Title() })
	}},
}

func machineSizeText(s types.MachineSize) string {
	parts := []string{model.Count(int(s.Resources.MilliCPU/1000), "CPU"), bytesText(s.Resources.Memory) + " memory"}
	if s.Resources.Disk > 0 {
		parts = append(parts, bytesText(s.Resources.Disk)+" disk")
	}
	if len(s.Devices) > 0 {
		parts = append(parts, devicesText(s.Devices))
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
