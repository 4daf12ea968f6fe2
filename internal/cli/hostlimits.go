package cli

import (
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

// hostLimitColumns are empty for a host that makes VMs of any size, and can do everything.
var hostLimitColumns = []column[types.Host]{
	{"Sizes", func(h types.Host) string { return joined(h.Facts.Sizes, "\n", machineSizeText) }},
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
	if s.Count > 0 {
		parts = append(parts, model.Count(s.Count, "machine"))
	}
	return fmt.Sprintf("%s (%s)", s.Name, strings.Join(parts, ", "))
}
