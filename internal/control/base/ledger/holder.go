package ledger

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// A tenant's addresses are counted by an index of the leases. There is no counter that could
// drift: an address counts exactly as long as it is leased.
const byTenant = "tenant"

func tenantIndex(subnetID, tenantID string) string { return subnetID + "," + tenantID }

// Holder is the tenant that new leases count against.
type Holder struct {
	// TenantID is empty for the clusters of warm pools.
	TenantID string
	// Replacing lifts the limit for a node whose predecessor is about to return its addresses.
	Replacing bool
}

// IsOverLimit reports whether an error says that a tenant may not hold more addresses.
func IsOverLimit(err error) bool {
	e, ok := errors.AsType[*model.Error](err)
	return ok && e.Code == model.CodeQuotaError && e.Data["subnet"] != ""
}

// CheckLimit returns an error if the holder may not take more addresses of a subnet.
func (l *Ledger) CheckLimit(r store.Reader, s *model.Subnet, h Holder, more int) error {
	if more == 0 || h.Replacing || h.TenantID == "" || s.Owner() != model.SystemOwner {
		return nil
	}
	t, err := store.Lookup(r, store.Tenants, h.TenantID, model.CodeTenantNotFound)
	if err != nil {
		return err
	}
	limit, err := limitOf(t, s)
	if err != nil || limit == nil {
		return err
	}
	held, err := countHeld(r, l.Store, s.ID, t.ID)
	if err != nil || held+more <= *limit {
		return err
	}
	return model.Errorf(model.CodeQuotaError, "address limit exceeded: tenant %s needs %d addresses of the shared subnet %s, limit is %d (%d in use, %d requested)",
		t.Name, held+more, s.Name, *limit, held, more).
		With("subnet", s.ID).With("limit", fmt.Sprint(*limit, " COUNT")).
		With("usage", fmt.Sprint(held, " COUNT")).With("newUsage", fmt.Sprint(held+more, " COUNT")).
		WithAction("request less, delete unused VMs or clusters, or ask an operator for a subnet of the tenant's own or to run 'pleiad tenant set-address-limit %s LIMIT'", t.Name)
}

// limitOf returns how many addresses a tenant may hold in a subnet, or nil if there is no limit.
func limitOf(t *model.Tenant, s *model.Subnet) (*int, error) {
	limit, err := quota.ParseAddressLimit("addressLimit", cmp.Or(t.AddressLimit, model.NoAddressLimit))
	allowed, limited := limit.Of(rangeSize(s))
	if err != nil || !limited || s.Owner() != model.SystemOwner {
		return nil, err
	}
	return &allowed, nil
}

// countHeld counts a tenant's leases in a subnet. Those of earlier releases name no tenant, so it
// looks up their owners. They can only become fewer, so a transaction need not depend on them.
func countHeld(r, cache store.Reader, subnetID, tenantID string) (int, error) {
	held, err := Leases.Count(r, store.Query{Index: byTenant, Value: tenantIndex(subnetID, tenantID)})
	if err != nil {
		return 0, err
	}
	unnamed, _, err := Leases.List(cache, store.Query{Index: byTenant, Value: tenantIndex(subnetID, "")})
	for _, lease := range unnamed {
		if TenantOfOwner(cache, lease.OwnerID) == tenantID {
			held++
		}
	}
	return held, err
}

// TenantOfOwner returns the tenant of a VM or a cluster, or "" if it has none.
func TenantOfOwner(r store.Reader, id string) string {
	var projectID string
	if v, err := store.VMs.Get(r, id); err == nil {
		projectID = v.ProjectID
	} else if cl, err := store.Clusters.Get(r, id); err == nil {
		projectID = cl.ProjectID
	}
	if p, err := store.Projects.Get(r, projectID); err == nil {
		return p.TenantID
	}
	return ""
}

// TransferLeases makes the leases of a warm cluster or a spare node count against the tenant that claims it.
func TransferLeases(tx *store.Tx, l *Ledger, leases []model.Lease, h Holder) error {
	counts := map[string]int{}
	for _, lease := range leases {
		if !lease.HostAssigned {
			counts[lease.SubnetID]++
		}
	}
	for id, count := range counts {
		s, err := store.Lookup(tx, store.Subnets, id, model.CodeNetworkNotFound)
		if err != nil {
			return err
		}
		if err := l.CheckLimit(tx, s, h, count); err != nil {
			return err
		}
	}
	for _, lease := range leases {
		lease.TenantID = h.TenantID
		if err := Leases.Put(tx, &lease); err != nil {
			return err
		}
	}
	return nil
}

// AddressesOf returns a tenant's addresses in each subnet with a range that it may use.
func AddressesOf(cache store.Reader, t *model.Tenant) ([]model.AddressUse, error) {
	all, _, err := store.Subnets.List(cache, store.Query{})
	if err != nil {
		return nil, err
	}
	uses := []model.AddressUse{}
	for _, s := range all {
		if s.CIDR == "" || cmp.Or(s.TenantID, t.ID) != t.ID {
			continue
		}
		use := model.AddressUse{SubnetID: s.ID, SubnetName: s.Name}
		if use.Limit, err = limitOf(t, s); err != nil {
			return nil, err
		}
		if use.Used, err = countHeld(cache, cache, s.ID, t.ID); err != nil {
			return nil, err
		}
		uses = append(uses, use)
	}
	return uses, nil
}
