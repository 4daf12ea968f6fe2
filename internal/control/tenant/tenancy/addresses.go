package tenancy

import (
	"cmp"
	"context"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// SetAddressLimit changes how many addresses a tenant may hold in each shared subnet. A tenant that
// has more keeps them.
func (s *Service) SetAddressLimit(ctx context.Context, id string, spec model.AddressLimitSpec) (*model.Task, error) {
	limit, err := quota.ParseAddressLimit("limit", spec.Limit)
	if err != nil {
		return nil, err
	}
	return s.changeTenant(ctx, "SET_ADDRESS_LIMIT", id, func(t *model.Tenant) { t.AddressLimit = limit.String() })
}

// TenantAddresses returns how many addresses a tenant holds in each subnet.
func (s *Service) TenantAddresses(_ context.Context, id string) ([]model.AddressUse, error) {
	t, err := store.Lookup(s.Store, store.Tenants, id, model.CodeTenantNotFound)
	if err != nil {
		return nil, err
	}
	return ledger.AddressesOf(s.Store, t)
}

// defaultAddressLimit returns the limit that a new tenant gets.
func defaultAddressLimit(r store.Reader) (string, error) {
	all, _, err := store.Deployments.List(r, store.Query{})
	if err != nil || len(all) == 0 {
		return model.DefaultAddressLimit, err
	}
	return cmp.Or(all[0].AddressLimit, model.DefaultAddressLimit), nil
}
