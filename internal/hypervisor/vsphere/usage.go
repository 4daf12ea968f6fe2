package vsphere

import (
	"context"
	"slices"

	"github.com/vmware/govmomi/vim25/mo"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

var withUsage = slices.Concat(basic, []string{"summary.quickStats", "summary.storage", "summary.config.numCpu", "runtime.maxCpuUsage"})

// Usage implements hypervisor.Meters.
func (d *Driver) Usage(ctx context.Context) (map[string]hypervisor.Usage, error) {
	all := map[string]hypervisor.Usage{}
	return all, d.call(ctx, "measure its VMs", queryTimeout, func(ctx context.Context) error {
		vms, err := d.list(ctx, withUsage)
		for _, v := range vms {
			if v.power() == hypervisor.Running {
				all[v.mark.ID] = usageOf(&v.state)
			}
		}
		return err
	})
}

func usageOf(vm *mo.VirtualMachine) hypervisor.Usage {
	stats := vm.Summary.QuickStats
	u := hypervisor.Usage{Memory: int64(stats.HostMemoryUsage) << 20}
	if allMHz := int64(vm.Runtime.MaxCpuUsage); allMHz > 0 {
		u.MilliCPU = 1000 * int64(vm.Summary.Config.NumCpu) * int64(stats.OverallCpuUsage) / allMHz
	}
	if vm.Summary.Storage != nil {
		u.Disk = vm.Summary.Storage.Committed
	}
	return u
}
