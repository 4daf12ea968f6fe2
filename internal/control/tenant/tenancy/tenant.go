package tenancy

import (
	"context"
	"errors"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// CreateTenant creates a tenant.
func (s *Service) CreateTenant(ctx context.Context, spec model.TenantCreateSpec) (*model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	groups, err := SecurityGroups(spec.SecurityGroups)
	if err != nil {
		return nil, err
	}
	t := &model.Tenant{Meta: s.NewMeta("tenant", spec.Name), SecurityGroups: groups}
	if t.AddressLimit, err = defaultAddressLimit(s.Store); err != nil {
		return nil, err
	}
	task := s.CompletedTask("CREATE_TENANT", model.Entity{ID: t.ID, Kind: "tenant"})
	task.TenantID = t.ID
	var ticket *model.ResourceTicket
	if spec.Quota != nil {
		if ticket, err = s.newTicket(ctx, task, t.ID, model.QuotaTicket, model.LimitLines(spec.Quota.Items)); err != nil {
			return nil, err
		}
	}
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if ticket != nil {
			if err := store.ResourceTickets.Put(tx, ticket); err != nil {
				return err
			}
		}
		return errors.Join(store.Tenants.Put(tx, t), store.Tasks.Put(tx, task))
	})
}

// DeleteTenant deletes a tenant without projects, and its resource tickets.
func (s *Service) DeleteTenant(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_TENANT", model.Entity{ID: id, Kind: "tenant"})
	task.TenantID = id
	return task, s.Update(ctx, func(tx *store.Tx) error {
		t, err := store.Lookup(tx, store.Tenants, id, model.CodeTenantNotFound)
		if err != nil {
			return err
		}
		if n, err := store.Projects.Count(tx, store.Query{Index: "tenantId", Value: id}); err != nil {
			return err
		} else if n > 0 {
			return tasks.NotEmpty("tenant", t.Meta, model.Count(n, "project"))
		}
		subnets, err1 := store.Subnets.Count(tx, store.Query{Index: "owner", Value: id})
		hosts, err2 := store.Hosts.Count(tx, store.Query{Index: "tenantId", Value: id})
		if err := errors.Join(err1, err2); err != nil {
			return err
		} else if subnets+hosts > 0 {
			return tasks.NotEmpty("tenant", t.Meta, model.Count(subnets, "subnet")+" and "+model.Count(hosts, "dedicated host")).
				WithAction("delete its subnets, and release its hosts with \"pleiad host update HOST --tenant ''\"")
		}
		if n, err := store.WarmPools.Count(tx, store.Query{Index: "tenantId", Value: id}); err != nil {
			return err
		} else if n > 0 {
			return tasks.NotEmpty("tenant", t.Meta, model.Count(n, "warm pool"))
		}
		tickets, _, err := store.ResourceTickets.List(tx, store.Query{Index: "tenantId", Value: id})
		if err != nil {
			return err
		}
		for _, t := range tickets {
			if err := store.ResourceTickets.Delete(tx, t.ID); err != nil {
				return err
			}
		}
		return errors.Join(store.Tenants.Delete(tx, id), store.Tasks.Put(tx, task))
	})
}

// SetTenantQuota changes the limits of a tenant's only resource ticket.
// It creates the ticket if there is none.
func (s *Service) SetTenantQuota(ctx context.Context, operation, id string, change func([]model.QuotaLineItem) []model.QuotaLineItem) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: "tenant"})
	task.TenantID = id
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		tenant, err := store.Lookup(tx, store.Tenants, id, model.CodeTenantNotFound)
		if err != nil {
			return err
		}
		var t *model.ResourceTicket
		tickets, _, err := store.ResourceTickets.List(tx, store.Query{Index: "tenantId", Value: id})
		switch {
		case err != nil:
		case len(tickets) == 0:
			t, err = s.newTicket(ctx, task, id, model.QuotaTicket, change(nil))
		case len(tickets) == 1:
			t = tickets[0]
			err = s.setTicketLimits(ctx, tx, task, t, change(t.Limits))
		default:
			err = severalTickets(tenant, tickets)
		}
		if err != nil {
			return err
		}
		return errors.Join(store.ResourceTickets.Put(tx, t), store.Tasks.Put(tx, task))
	})
}

func severalTickets(tenant *model.Tenant, tickets []*model.ResourceTicket) error {
	var names []string
	for _, t := range tickets {
		names = append(names, t.Name)
	}
	return model.Errorf(model.CodeInvalidEntity, "the quota of tenant %s is the sum of its resource tickets %s", tenant.Name, strings.Join(names, ", ")).
		WithAction("change one of them with 'pleiad resource-ticket update %s --tenant %s --limits LIMITS'", names[0], tenant.Name)
}

// SetTenantGroups replaces the security groups of a tenant.
func (s *Service) SetTenantGroups(ctx context.Context, id string, names []string) (*model.Task, error) {
	groups, err := SecurityGroups(names)
	if err != nil {
		return nil, err
	}
	return s.changeTenant(ctx, "SET_TENANT_SECURITY_GROUPS", id, func(t *model.Tenant) { t.SecurityGroups = groups })
}

// SecurityGroups validates the names of security groups.
func SecurityGroups(names []string) ([]model.SecurityGroup, error) {
	if len(names) > policy.MaxBindings {
		return nil, model.Errorf(model.CodeInvalidEntity, "securityGroups must have at most %d items", policy.MaxBindings)
	}
	var groups []model.SecurityGroup
	for i, n := range names {
		if n == "" || input.Length(n) > 255 {
			return nil, model.Errorf(model.CodeInvalidEntity, "securityGroups[%d] must have 1 to 255 characters", i)
		}
		groups = append(groups, model.SecurityGroup{Name: n})
	}
	return groups, nil
}

func (s *Service) changeTenant(ctx context.Context, operation, id string, change func(*model.Tenant)) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: "tenant"})
	task.TenantID = id
	return task, s.Update(ctx, func(tx *store.Tx) error {
		t, err := store.Lookup(tx, store.Tenants, id, model.CodeTenantNotFound)
		if err != nil {
			return err
		}
		change(t)
		return errors.Join(store.Tenants.Put(tx, t), store.Tasks.Put(tx, task))
	})
}
