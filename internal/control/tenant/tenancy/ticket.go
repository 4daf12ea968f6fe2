package tenancy

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// CreateResourceTicket grants resources to a tenant.
func (s *Service) CreateResourceTicket(ctx context.Context, tenantID string, spec model.ResourceTicketCreateSpec) (*model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	task := s.CompletedTask("CREATE_RESOURCE_TICKET", model.Entity{})
	t, err := s.newTicket(ctx, task, tenantID, spec.Name, spec.Limits)
	if err != nil {
		return nil, err
	}
	task.Entity, task.TenantID = model.Entity{ID: t.ID, Kind: t.Kind}, tenantID
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if _, err := store.Lookup(tx, store.Tenants, tenantID, model.CodeTenantNotFound); err != nil {
			return err
		}
		return errors.Join(store.ResourceTickets.Put(tx, t), store.Tasks.Put(tx, task))
	})
}

func (s *Service) newTicket(
	ctx context.Context, task *model.Task, tenantID, name string, lines []model.QuotaLineItem,
) (*model.ResourceTicket, error) {
	limits, err := s.acceptTicketLimits(ctx, task, lines, nil)
	if err != nil {
		return nil, err
	}
	return &model.ResourceTicket{
		Meta: s.NewMeta("resource-ticket", name), TenantID: tenantID,
		Limits: limits.Lines(), Usage: limits.Zero().Lines(),
	}, nil
}

// requireLimit refuses a quota without any limit, which would allow everything.
func requireLimit(lines []model.QuotaLineItem) error {
	if len(lines) == 0 {
		return model.Errorf(model.CodeInvalidEntity, "the quota must have at least one limit").WithAction("add one, such as vm.memory")
	}
	return nil
}

// DeleteResourceTicket deletes a ticket that no project uses.
func (s *Service) DeleteResourceTicket(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_RESOURCE_TICKET", model.Entity{ID: id, Kind: "resource-ticket"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		t, err := store.Lookup(tx, store.ResourceTickets, id, model.CodeResourceTicketNotFound)
		if err != nil {
			return err
		}
		task.TenantID = t.TenantID
		if n, err := store.Projects.Count(tx, store.Query{Index: "ticket", Value: id}); err != nil {
			return err
		} else if n > 0 {
			return tasks.NotEmpty("resource-ticket", t.Meta, model.Count(n, "project"))
		}
		return errors.Join(store.ResourceTickets.Delete(tx, id), store.Tasks.Put(tx, task))
	})
}

// UpdateResourceTicket changes the limits of a ticket. They cannot be lower than what its
// projects have reserved.
func (s *Service) UpdateResourceTicket(ctx context.Context, id string, spec model.LimitsSpec) (*model.Task, error) {
	task := s.CompletedTask("UPDATE_RESOURCE_TICKET", model.Entity{ID: id, Kind: "resource-ticket"})
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		t, err := store.Lookup(tx, store.ResourceTickets, id, model.CodeResourceTicketNotFound)
		if err != nil {
			return err
		}
		task.TenantID = t.TenantID
		if err := s.setTicketLimits(ctx, tx, task, t, spec.Limits); err != nil {
			return err
		}
		return errors.Join(store.ResourceTickets.Put(tx, t), store.Tasks.Put(tx, task))
	})
}

// setTicketLimits changes a ticket's limits, provided that they cover its projects. Each
// project needs a limit for every key of its ticket, so a new key is set to the project's
// current usage.
func (s *Service) setTicketLimits(
	ctx context.Context, tx *store.Tx, task *model.Task, t *model.ResourceTicket, lines []model.QuotaLineItem,
) error {
	limits, err := s.acceptTicketLimits(ctx, task, lines, t.Limits)
	if err != nil {
		return err
	}
	reserved, err := quota.Parse("ticket usage", t.Usage)
	if err != nil {
		return err
	}
	for key := range reserved.OtherSort(limits) { // addMissingLimits replaces the projects' parts of it
		delete(reserved, key)
	}
	projects, _, err := store.Projects.List(tx, store.Query{Index: "ticket", Value: t.ID})
	if err != nil {
		return err
	}
	for _, p := range projects {
		added, err := addMissingLimits(&p.ResourceTicket, limits)
		if err != nil {
			return err
		}
		if len(added) == 0 {
			continue
		}
		if reserved, err = reserved.Add(added); err != nil {
			return err
		}
		if err := store.Projects.Put(tx, p); err != nil {
			return err
		}
	}
	t.Limits, t.Usage, err = limitUsage(limits, reserved.Lines())
	return err
}

// addMissingLimits gives a project a limit for each key that only its ticket limits, and
// returns these limits. That includes a key whose unit the ticket has corrected.
func addMissingLimits(own *model.ProjectTicket, ticketLimits quota.Set) (added quota.Set, err error) {
	limits, err := quota.Parse("project limits", own.Limits)
	if err != nil {
		return nil, err
	}
	usage, err := quota.Parse("project usage", own.Usage)
	if err != nil {
		return nil, err
	}
	for key := range limits.OtherSort(ticketLimits) {
		delete(limits, key)
		if usage[key].IsZero() {
			delete(usage, key)
		}
	}
	added = quota.Unlimited(ticketLimits, limits, usage)
	if limits, err = limits.Add(added); err == nil {
		own.Limits, own.Usage, err = limitUsage(limits, own.Usage)
	}
	return added, err
}

// limitUsage applies limits to a usage and returns both, or an error if the usage exceeds them.
func limitUsage(limits quota.Set, usage []model.QuotaLineItem) (limitLines, usageLines []model.QuotaLineItem, err error) {
	used, err := quota.Parse("usage", usage)
	if err != nil {
		return nil, nil, err
	}
	if used, err = quota.Relimit("limits", limits, used); err != nil {
		return nil, nil, err
	}
	return limits.Lines(), used.Lines(), nil
}

func ticketNamed(tx *store.Tx, tenantID, name string) (*model.ResourceTicket, error) {
	tickets, _, err := store.ResourceTickets.List(tx, store.Query{Index: "tenantId", Value: tenantID})
	if err != nil {
		return nil, err
	}
	if t := model.TicketNamed(tickets, name); t != nil {
		return t, nil
	}
	return nil, model.Errorf(model.CodeResourceTicketNotFound, "the tenant has no resource ticket named %q", model.Clip(name)).
		With("id", model.Clip(name))
}
