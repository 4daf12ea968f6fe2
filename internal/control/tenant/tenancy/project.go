package tenancy

import (
	"context"
	"errors"
	"fmt"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// CreateProject reserves a part of a ticket for a project.
func (s *Service) CreateProject(ctx context.Context, tenantID string, spec model.ProjectCreateSpec) (*model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	groups, err := SecurityGroups(spec.SecurityGroups)
	if err != nil {
		return nil, err
	}
	if spec.Quota != nil && spec.ResourceTicket.Name == "" {
		if err := requireLimit(model.LimitLines(spec.Quota.Items)); err != nil {
			return nil, err
		}
		spec.ResourceTicket = model.ResourceTicketReservation{Name: model.QuotaTicket, Limits: model.LimitLines(spec.Quota.Items)}
	}
	p := &model.Project{Meta: s.NewMeta("project", spec.Name), TenantID: tenantID, SecurityGroups: groups}
	task := s.CompletedTask("CREATE_PROJECT", model.Entity{ID: p.ID, Kind: "project"})
	task.TenantID, task.ProjectID = tenantID, p.ID
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		if _, err := store.Lookup(tx, store.Tenants, tenantID, model.CodeTenantNotFound); err != nil {
			return err
		}
		ticket, lines, err := reservation(tx, tenantID, spec.ResourceTicket)
		if err != nil {
			return err
		}
		limits, err := s.reserveFromTicket(ctx, task, ticket, lines, nil)
		if err != nil {
			return err
		}
		p.ResourceTicket = model.ProjectTicket{
			TenantTicketID: ticket.ID, TenantTicketName: ticket.Name,
			Limits: limits.Lines(), Usage: limits.Zero().Lines(),
		}
		return errors.Join(store.ResourceTickets.Put(tx, ticket), store.Projects.Put(tx, p), store.Tasks.Put(tx, task))
	})
}

// reservation returns the ticket that a project reserves from, and what it reserves. A
// project that names no ticket gets what is left of the tenant's quota.
func reservation(tx *store.Tx, tenantID string, spec model.ResourceTicketReservation) (*model.ResourceTicket, []model.QuotaLineItem, error) {
	if spec.Name != "" {
		t, err := ticketNamed(tx, tenantID, spec.Name)
		return t, spec.Limits, err
	}
	t, err := ticketNamed(tx, tenantID, model.QuotaTicket)
	if errors.Is(err, model.ErrorOf(model.CodeResourceTicketNotFound)) {
		err = model.Errorf(model.CodeInvalidEntity, "resourceTicket.name is required, because the tenant has no quota").
			WithAction("name one of the tenant's resource tickets and what to reserve from it, or set a quota for the tenant")
	}
	if err != nil {
		return nil, nil, err
	}
	limits, err := quota.Parse("ticket limits", t.Limits)
	if err != nil {
		return nil, nil, err
	}
	usage, err := quota.Parse("ticket usage", t.Usage)
	return t, quota.Left(limits, usage).Lines(), err
}

// reserveFromTicket takes lines out of a ticket and returns the project's limits. stored are its
// present ones. Warnings about the limits go into the task.
func (s *Service) reserveFromTicket(
	ctx context.Context, task *model.Task, t *model.ResourceTicket, lines, stored []model.QuotaLineItem,
) (quota.Set, error) {
	charges, err := s.charges()
	if err != nil {
		return nil, err
	}
	if lines, err = accept(ctx, charges, "resourceTicket.limits", lines, stored, t.Limits); err != nil {
		return nil, err
	}
	limits, err := quota.Parse("ticket limits", t.Limits)
	if err != nil {
		return nil, err
	}
	usage, err := quota.Parse("ticket usage", t.Usage)
	if err != nil {
		return nil, err
	}
	part, err := quota.Subdivide("resourceTicket.limits", limits, lines)
	if err != nil {
		return nil, err
	}
	usage, err = quota.Reserve(limits, usage, part)
	if err != nil {
		return nil, quota.Within(err, "resource ticket "+t.Name)
	}
	t.Usage, task.Steps[0].Warnings = usage.Lines(), charges.LimitWarnings(part.Lines())
	return part, nil
}

// UpdateProject changes what a project reserves from its ticket. It cannot be less than
// what the project uses.
func (s *Service) UpdateProject(ctx context.Context, id string, spec model.LimitsSpec) (*model.Task, error) {
	return s.SetProjectQuota(ctx, "UPDATE_PROJECT", id, func([]model.QuotaLineItem) []model.QuotaLineItem { return spec.Limits })
}

// SetProjectQuota changes the limits that a project has reserved from its ticket.
func (s *Service) SetProjectQuota(ctx context.Context, operation, id string, change func([]model.QuotaLineItem) []model.QuotaLineItem) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: "project"})
	task.ProjectID = id
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		p, err := store.Lookup(tx, store.Projects, id, model.CodeProjectNotFound)
		if err != nil {
			return err
		}
		task.TenantID = p.TenantID
		own := &p.ResourceTicket
		ticket, err := ticketOf(tx, p)
		if err != nil {
			return err
		}
		if err := s.Ledger.Return(ticket.Limits, &ticket.Usage, own.Limits, ticket.ID); err != nil {
			return err
		}
		limits, err := s.reserveFromTicket(ctx, task, ticket, change(own.Limits), own.Limits)
		if err != nil {
			return err
		}
		if own.Limits, own.Usage, err = limitUsage(limits, own.Usage); err != nil {
			return err
		}
		return errors.Join(store.ResourceTickets.Put(tx, ticket), store.Projects.Put(tx, p), store.Tasks.Put(tx, task))
	})
}

// SetProjectGroups replaces the security groups of a project.
func (s *Service) SetProjectGroups(ctx context.Context, id string, names []string) (*model.Task, error) {
	groups, err := SecurityGroups(names)
	if err != nil {
		return nil, err
	}
	return s.changeProject(ctx, "SET_PROJECT_SECURITY_GROUPS", id, func(p *model.Project) { p.SecurityGroups = groups })
}

// changeProject changes a project. It uses UpdateLedgers because quota updates write the same
// record.
func (s *Service) changeProject(ctx context.Context, operation, id string, change func(*model.Project)) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: "project"})
	task.ProjectID = id
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		p, err := store.Lookup(tx, store.Projects, id, model.CodeProjectNotFound)
		if err != nil {
			return err
		}
		task.TenantID = p.TenantID
		change(p)
		return errors.Join(store.Projects.Put(tx, p), store.Tasks.Put(tx, task))
	})
}

// DeleteProject deletes an empty project and releases its share of the resource ticket.
func (s *Service) DeleteProject(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_PROJECT", model.Entity{ID: id, Kind: "project"})
	task.ProjectID = id
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		p, err := store.Lookup(tx, store.Projects, id, model.CodeProjectNotFound)
		if err != nil {
			return err
		}
		task.TenantID = p.TenantID
		in := store.Query{Index: "projectId", Value: id}
		clusters, err1 := store.Clusters.Count(tx, in)
		vms, err2 := store.VMs.Count(tx, in)
		disks, err3 := ledger.DisksInUse(tx, in)
		images, err4 := store.Images.Count(tx, in)
		accounts, err5 := store.ServiceAccounts.Count(tx, in)
		if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
			return err
		}
		if clusters+vms+len(disks) > 0 {
			return tasks.NotEmpty("project", p.Meta, fmt.Sprintf("%s, %s and %s", model.Count(clusters, "cluster"), model.Count(vms, "VM"), model.Count(len(disks), "disk")))
		}
		if images+accounts > 0 {
			return tasks.NotEmpty("project", p.Meta, model.Count(images, "image")+" and "+model.Count(accounts, "service account"))
		}
		if n, err := store.ClusterBackups.Count(tx, store.Query{Index: "manual", Value: id}); err != nil {
			return err
		} else if n > 0 {
			return tasks.NotEmpty("project", p.Meta, model.Count(n, "manual backup"))
		}
		if n, err := store.DataBackups.Count(tx, store.Query{Index: "manual", Value: id}); err != nil {
			return err
		} else if n > 0 {
			return tasks.NotEmpty("project", p.Meta, model.Count(n, "manual backup")+" of VMs and disks").
				WithAction("see them with 'pleiad vm backup list' and 'pleiad disk backup list', and delete them first")
		}
		if n, err := store.Subnets.Count(tx, store.Query{Index: "owner", Value: id}); err != nil {
			return err
		} else if n > 0 {
			return tasks.NotEmpty("project", p.Meta, model.Count(n, "subnet")).WithAction("ask an operator to delete them first")
		}
		ticket, err := ticketOf(tx, p)
		if err != nil {
			return err
		}
		if err := s.Ledger.Return(ticket.Limits, &ticket.Usage, p.ResourceTicket.Limits, ticket.ID); err != nil {
			return err
		}
		if err := leaveBackups(tx, p, s.Now()); err != nil {
			return err
		}
		return errors.Join(store.ResourceTickets.Put(tx, ticket), store.Projects.Delete(tx, id), store.Tasks.Put(tx, task))
	})
}

// leaveBackups hands the scheduled backups of a project's deleted clusters to its tenant. The reconciler of
// backups has usually done that already.
func leaveBackups(tx *store.Tx, p *model.Project, now int64) error {
	all, _, err := store.ClusterBackups.List(tx, store.Query{Index: "projectId", Value: p.ID})
	if err != nil {
		return err
	}

	for _, b := range all {
		if b.ClusterDeletedTime != 0 {
			continue
		}
		b.OutliveCluster(p, now)
		if err := store.ClusterBackups.Put(tx, b); err != nil {
			return err
		}
	}
	return nil
}

// ticketOf returns the ticket that a project has a share of.
func ticketOf(tx *store.Tx, p *model.Project) (*model.ResourceTicket, error) {
	if p.WarmFor != "" {
		return nil, model.Errorf(model.CodeStateError, "project %s belongs to a warm pool, or to the trial of a host", p.Name).
			WithAction("resize or delete the warm pool instead, or cancel the trial's task")
	}
	return store.ResourceTickets.Get(tx, p.ResourceTicket.TenantTicketID)
}
