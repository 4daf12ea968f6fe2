package vsphere

import (
	"testing"

	"github.com/vmware/govmomi/vim25/mo"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

// The simulator reports no load, so the conformance tests do not check the units.
func TestUnitsOfUsage(t *testing.T) {
	var vm mo.VirtualMachine
	vm.Summary.Config.NumCpu, vm.Runtime.MaxCpuUsage = 4, 8000
	vm.Summary.QuickStats.OverallCpuUsage, vm.Summary.QuickStats.HostMemoryUsage = 3000, 4096
	if got, want := usageOf(&vm), (hypervisor.Usage{MilliCPU: 1500, Memory: 4 << 30}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
