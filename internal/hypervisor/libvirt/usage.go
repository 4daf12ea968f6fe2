package libvirt

import (
	"context"
	"strings"
	"time"

	rpc "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

// Usage implements hypervisor.Meters. A VM's memory is the resident size of its QEMU process. The
// result includes foreign domains, because recognizing ours would take a request for each.
func (d *Driver) Usage(ctx context.Context) (map[string]hypervisor.Usage, error) {
	const (
		groups = rpc.DomainStatsCPUTotal | rpc.DomainStatsBalloon | rpc.DomainStatsBlock
		flags  = rpc.ConnectGetAllDomainsStatsRunning | rpc.ConnectGetAllDomainsStatsNowait
	)
	all := map[string]hypervisor.Usage{}
	return all, d.call(ctx, "measure its VMs", queryTimeout, func(r *request) error {
		records, err := r.ConnectGetAllDomainStats(nil, uint32(groups), uint32(flags))
		for _, record := range records {
			all[uuid.UUID(record.Dom.UUID).String()] = usageOf(record.Params)
		}
		return err
	})
}

func usageOf(params []rpc.TypedParam) (u hypervisor.Usage) {
	for _, p := range params {
		switch n, _ := p.Value.I.(uint64); {
		case p.Field == "cpu.time":
			u.CPUTime = time.Duration(n)
		case p.Field == "balloon.rss":
			u.Memory = int64(n) << 10
		case strings.HasPrefix(p.Field, "block.") && strings.HasSuffix(p.Field, ".physical"):
			u.Disk += int64(n)
		}
	}
	return u
}
