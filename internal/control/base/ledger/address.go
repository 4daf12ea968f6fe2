package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// cursors remember the last address assigned in each subnet. The next search starts there,
// which delays the reuse of addresses and skips most of those that are taken.
type cursors struct {
	mu sync.Mutex
	at map[string]netip.Addr // by subnet id
}

// after returns the address to start from, between start and end.
func (c *cursors) after(subnetID string, start, end netip.Addr) netip.Addr {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a := c.at[subnetID]; a.IsValid() && !a.Less(start) && a.Less(end) {
		return a.Next()
	}
	return start
}

func (c *cursors) set(subnetID string, a netip.Addr) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.at[subnetID] = a
}

// Lease gives each of the owners a free address of a subnet. It looks for free addresses
// in the store's cache, and makes the transaction depend only on those it takes.
func (l *Ledger) Lease(tx *store.Tx, s *model.Subnet, h Holder, owners []string) ([]netip.Addr, error) {
	if stored, err := store.Subnets.Get(tx, s.ID); err == nil { // its range may have changed since the caller has read it
		s = stored
	}

	overLimit := l.CheckLimit(tx, s, h, len(owners))
	start, end := netip.MustParseAddr(s.RangeStart), netip.MustParseAddr(s.RangeEnd)
	reserved := append(slices.Clone(s.DNS), s.Gateway)
	var out []netip.Addr
	total := 0
	first := l.cursors.after(s.ID, start, end)
	for a, round := first, 0; len(out) < len(owners); a = a.Next() {
		if end.Less(a) {
			a = start
		}
		if a == first {
			if round++; round == 2 {
				break
			}
		}
		if slices.Contains(reserved, a.String()) {
			continue
		}
		total++
		lease := &model.Lease{SubnetID: s.ID, Address: a.String(), OwnerID: owners[len(out)], TenantID: h.TenantID}
		if _, err := Leases.Get(l.Store, lease.Key()); err == nil {
			continue
		}
		if _, err := Leases.Get(tx, lease.Key()); err == nil {
			continue // taken by a request that is committed together with this one
		}
		if err := Leases.Put(tx, lease); err != nil {
			return nil, err
		}
		out = append(out, a)
	}
	out, err := leaseKept(l, tx, s, h, owners, out)
	if err != nil {
		return nil, err
	}
	if len(out) < len(owners) {
		return nil, tooFewAddresses(s, len(out), total, len(owners))
	}
	if overLimit != nil { // reported second, because a higher limit does not help in a full subnet
		return nil, overLimit
	}
	if len(out) > 0 {
		l.cursors.set(s.ID, out[len(out)-1])
	}
	return out, nil
}

// leaseKept gives the addresses of deleted VMs to the owners that have none in leased yet.
func leaseKept(l *Ledger, tx *store.Tx, s *model.Subnet, h Holder, owners []string, leased []netip.Addr) ([]netip.Addr, error) {
	for len(leased) < len(owners) && h.TenantID != "" { // a warm pool takes only what is free
		freed, err := reclaim(tx, l.Store, s.ID, h.TenantID)
		if err != nil || len(freed) == 0 {
			return leased, err
		}

		for _, lease := range freed {
			if len(leased) == len(owners) || !InRange(s, lease.Address) {
				continue
			}
			lease.OwnerID, lease.TenantID = owners[len(leased)], h.TenantID
			if err := Leases.Put(tx, &lease); err != nil {
				return nil, err
			}
			leased = append(leased, netip.MustParseAddr(lease.Address))
		}
	}
	return leased, nil
}

// LeaseGiven leases a specific address of a subnet to an owner, even one outside the subnet's range.
func (l *Ledger) LeaseGiven(tx *store.Tx, s *model.Subnet, h Holder, address, owner string) error {
	if err := cmp.Or(CheckGiven(tx, s, address), l.CheckLimit(tx, s, h, 1)); err != nil {
		return err
	}
	return Leases.Put(tx, &model.Lease{SubnetID: s.ID, Address: address, OwnerID: owner, TenantID: h.TenantID})
}

// CheckGiven returns an error if a specific address of a subnet is taken.
func CheckGiven(r store.Reader, s *model.Subnet, address string) error {
	lease := model.Lease{SubnetID: s.ID, Address: address}
	_, err := Leases.Get(r, lease.Key())
	if err == nil {
		return model.Errorf(model.CodeInsufficientCapacity, "address %s of subnet %s is taken", address, s.Name).
			With("subnet", s.ID).With("address", address).WithAction("choose another address, or leave it out")
	}
	return store.IgnoreNotFound(err)
}

// CheckAddresses returns an error if a subnet has fewer free addresses than needed.
func (l *Ledger) CheckAddresses(s *model.Subnet, needed int) error {
	end := netip.MustParseAddr(s.RangeEnd)
	reserved := append(slices.Clone(s.DNS), s.Gateway)
	free, total := 0, 0
	for a := netip.MustParseAddr(s.RangeStart); !end.Less(a) && free < needed; a = a.Next() {
		if slices.Contains(reserved, a.String()) {
			continue
		}
		total++
		lease := model.Lease{SubnetID: s.ID, Address: a.String()}
		if taken, err := Leases.Get(l.Store, lease.Key()); errors.Is(err, store.ErrNotFound) || err == nil && taken.Kept {
			free++
		} else if err != nil {
			return err
		}
	}
	if free >= needed {
		return nil
	}
	return tooFewAddresses(s, free, total, needed)
}

func tooFewAddresses(s *model.Subnet, free, total, needed int) *model.Error {
	return model.Errorf(model.CodeInsufficientCapacity,
		"subnet %s has %d free addresses of %d (%s to %s), and %d are needed",
		s.Name, free, total, s.RangeStart, s.RangeEnd, needed).
		With("subnet", s.ID).With("free", fmt.Sprint(free)).With("needed", fmt.Sprint(needed)).
		WithAction("delete unused VMs or clusters, use another subnet, or ask an operator to enlarge the range with 'pleiad subnet update SUBNET --range START-END'")
}

// MAC derives a locally administered hardware address from an IPv4 address. It is unique within
// a network, and neighbour tables stay valid when another node reuses the IP address.
func MAC(a netip.Addr) string {
	b := a.As4()
	return fmt.Sprintf("02:50:%02x:%02x:%02x:%02x", b[0], b[1], b[2], b[3])
}

// RandomMAC returns a hardware address for an interface that uses DHCP. It never collides with
// a result of MAC.
func RandomMAC() string {
	n := rand.Uint64()
	return fmt.Sprintf("12:%02x:%02x:%02x:%02x:%02x", byte(n>>32), byte(n>>24), byte(n>>16), byte(n>>8), byte(n))
}
