package lxd

import (
	"context"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// Usage implements hypervisor.Meters.
func (d *Driver) Usage(ctx context.Context) (map[string]hypervisor.Usage, error) {
	type counter struct{ Usage int64 } // negative if LXD does not know it
	var instances []struct {
		lxdapi.Instance
		State struct {
			CPU, Memory counter
			Disk        map[string]counter
		} `json:"state"`
	}
	err := d.call(ctx, "measure its VMs", queryTimeout, func(ctx context.Context) error {
		return d.api.Get(ctx, lxdapi.Path("instances")+"?recursion=2", &instances)
	})
	all := map[string]hypervisor.Usage{}
	for _, inst := range instances {
		id := inst.Config[keyID]
		if inst.Name != instanceName(id) || inst.StatusCode != lxdapi.Running {
			continue
		}
		u := hypervisor.Usage{CPUTime: time.Duration(max(inst.State.CPU.Usage, 0)), Memory: max(inst.State.Memory.Usage, 0)}
		for _, disk := range inst.State.Disk {
			u.Disk += max(disk.Usage, 0)
		}
		all[id] = u
	}
	return all, err
}
