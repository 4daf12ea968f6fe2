package ledger

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// ProjectQuota shows how a project uses its quota, next to the cost of a request, which may be nil.
func ProjectQuota(r store.Reader, p *model.Project, requested quota.Set) ([]model.QuotaUse, error) {
	vms, _, err := store.VMs.List(r, store.Query{Index: "projectId", Value: p.ID})
	if err != nil {
		return nil, err
	}
	var costs [][]model.QuotaLineItem
	for _, v := range vms {
		if v.State == model.VMCreating {
			costs = append(costs, v.Cost)
		}
	}
	limits, err1 := setOf(p.ResourceTicket.Limits)
	taken, err2 := setOf(p.ResourceTicket.Usage)
	reserved, err3 := setOf(costs...)
	return quota.Uses(limits, taken, quota.Left(taken, reserved), requested), errors.Join(err1, err2, err3)
}

// TicketQuota shows how the projects of a tenant use a resource ticket.
func TicketQuota(r store.Reader, t *model.ResourceTicket) ([]model.QuotaUse, error) {
	projects, _, err := store.Projects.List(r, store.Query{Index: "tenantId", Value: t.TenantID})
	if err != nil {
		return nil, err
	}
	var usages [][]model.QuotaLineItem
	for _, p := range projects {
		if p.ResourceTicket.TenantTicketID == t.ID {
			usages = append(usages, p.ResourceTicket.Usage)
		}
	}
	limits, err1 := setOf(t.Limits)
	taken, err2 := setOf(t.Usage)
	used, err3 := setOf(usages...)
	return quota.Uses(limits, taken, used, nil), errors.Join(err1, err2, err3)
}

// setOf adds up stored quota lines.
func setOf(lists ...[]model.QuotaLineItem) (quota.Set, error) {
	sum := quota.Set{}
	for _, lines := range lists {
		set, err := quota.Parse("stored quota", lines)
		if err == nil {
			sum, err = sum.Add(set)
		}
		if err != nil {
			return nil, err
		}
	}
	return sum, nil
}

// rangeSize returns how many addresses a subnet with a range can assign.
func rangeSize(s *model.Subnet) int {
	number := func(address string) int { return int(binary.BigEndian.Uint32(netip.MustParseAddr(address).AsSlice())) }
	total := number(s.RangeEnd) - number(s.RangeStart) + 1
	reserved := append(slices.Clone(s.DNS), s.Gateway)
	slices.Sort(reserved)
	for _, address := range slices.Compact(reserved) {
		if InRange(s, address) {
			total--
		}
	}
	return total
}

// CountAddresses counts the addresses of a subnet that has a range.
func CountAddresses(r store.Reader, s *model.Subnet) (model.AddressCount, error) {
	total := rangeSize(s)
	count := model.AddressCount{Total: total, Free: total}
	err := EachLease(r, s.ID, func(l *model.Lease) {
		if InRange(s, l.Address) {
			count.Free--
		}
	})
	return count, err
}

// EachLease calls visit for the leases of a subnet.
func EachLease(r store.Reader, subnetID string, visit func(*model.Lease)) error {
	// They are adjacent, because their keys start with its id.
	for q := (store.Query{After: subnetID + ",", Limit: 256}); ; {
		leases, _, err := Leases.List(r, q)
		if err != nil || len(leases) == 0 {
			return err
		}
		for _, l := range leases {
			if l.SubnetID != subnetID {
				return nil
			}
			visit(l)
		}
		q.After = leases[len(leases)-1].Key()
	}
}
