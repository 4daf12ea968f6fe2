package ledger

import (
	"math/rand/v2"
	"net/netip"
	"sync"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

var (
	// Leases are the addresses in use, by subnet and address.
	Leases = store.NewCollection("leases", store.Schema[model.Lease]{
		ID: func(l *model.Lease) string { return l.Key() },
		Index: map[string]func(*model.Lease) []string{
			byTenant: func(l *model.Lease) []string {
				if l.HostAssigned || l.Kept {
					return nil
				}
				return []string{tenantIndex(l.SubnetID, l.TenantID)}
			},
		},
	})

	// HostUsages are the ledgers of the hosts, by host id.
	HostUsages = store.NewCollection("host-usages", store.Schema[model.HostUsage]{
		ID: func(u *model.HostUsage) string { return u.HostID },
	})
)

// Ledger finds room on hosts and in subnets, and reserves it.
type Ledger struct {
	tasks.Base
	// Seed breaks the ties between hosts. A simulation replaces it, so that its runs can be repeated.
	Seed func() uint64

	drivers hypervisor.Connectors
	cursors cursors
	claims  claims
	fleetMu sync.Mutex // held while a host is read and put into the fleet
	fleet   *placement.Fleet
}

// New returns a Ledger for hosts of these drivers.
func New(base tasks.Base, drivers hypervisor.Connectors) *Ledger {
	return &Ledger{
		Base: base, Seed: rand.Uint64, drivers: drivers,
		cursors: cursors{at: map[string]netip.Addr{}},
		claims:  claims{ended: make(chan struct{})},
		fleet:   placement.NewFleet(placement.DefaultPolicy),
	}
}
