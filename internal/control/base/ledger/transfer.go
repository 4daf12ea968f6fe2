package ledger

import (
	"errors"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// ErrNotAdmitted means that placement would not put a tenant's VMs where they are.
var ErrNotAdmitted = errors.New("a host does not admit the tenant")

// Transfer records in the hosts' ledgers that VMs now belong to a tenant. It writes nothing if it
// returns ErrNotAdmitted.
func (l *Ledger) Transfer(tx *store.Tx, vms []*model.VM, tenantID string) error {
	usages, err := l.transferred(tx, vms, tenantID)
	if err != nil {
		return err
	}

	for _, u := range usages {
		if err := HostUsages.Put(tx, &u); err != nil {
			return err
		}

		h, _ := l.host(u.HostID)
		if err := keepFor(tx, h, tenantID); err != nil {
			return err
		}
	}

	return nil
}

// CheckTransfer returns the error that Transfer would return.
func (l *Ledger) CheckTransfer(vms []*model.VM, tenantID string) error {
	_, err := l.transferred(l.Store, vms, tenantID)
	return err
}

// transferred returns the ledgers as if the VMs had left their hosts and the tenant had placed them again.
func (l *Ledger) transferred(r store.Reader, vms []*model.VM, tenantID string) (usages []model.HostUsage, err error) {
	tenant, err := tenantOf(r, tenantID)
	if err != nil {
		return nil, err
	}
	counts := map[string]int{}
	for _, v := range vms {
		counts[v.HostID]++
	}
	for id, count := range counts {
		stored, err := HostUsages.Get(r, id)
		if err != nil {
			return nil, err
		}
		h, known := l.host(id)
		u := *stored
		h.DedicatedTo, h.Occupant, h.VMs = u.DedicatedTo, u.Occupant, u.Nodes-count
		if h.UsedBy, err = usedBy(r, h); err != nil {
			return nil, err
		}
		if !known || !h.Admits(tenant, true) {
			return nil, ErrNotAdmitted
		}
		u.Occupant = h.OccupantWith(tenantID)
		usages = append(usages, u)
	}
	return usages, nil
}
