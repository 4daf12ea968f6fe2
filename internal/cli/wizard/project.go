package wizard

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

// projectStep creates a tenant with a quota, and a project.
type projectStep struct{ *run }

func (r projectStep) ensureProject(ctx context.Context) error {
	currentTenant, currentProject := r.Workstation.Scope()
	if err := r.ensureTenant(ctx, currentTenant); err != nil {
		return err
	}
	all, err := r.server.API.Projects.List(ctx, r.result.TenantID)
	if err != nil {
		return err
	}
	project, err := findOrName(r.run, projects, all, &r.plan.Project, currentProject)
	switch {
	case err != nil:
		return err
	case project != nil:
		r.result.ProjectID = project.ID
	default:
		if r.result.ProjectID, err = r.createProject(ctx); err != nil {
			return err
		}
	}
	return r.Workstation.SetScope(Ref{r.result.TenantID, r.plan.Tenant}, Ref{r.result.ProjectID, r.plan.Project})
}

func (r projectStep) ensureTenant(ctx context.Context, current Ref) error {
	all, err := r.server.API.Tenants.List(ctx)
	if err != nil {
		return err
	}
	if len(all) == 0 && r.Terminal.Interactive() {
		r.Terminal.Say("A tenant is a company or a department with a quota. Its clusters belong to projects.")
	}
	tenant, err := findOrName(r.run, tenants, all, &r.plan.Tenant, current)
	if err != nil {
		return err
	}
	if tenant != nil {
		r.result.TenantID = tenant.ID
		return nil
	}
	task, err := r.server.API.Tenants.Create(ctx, types.TenantCreateSpec{Name: r.plan.Tenant})
	r.result.TenantID, err = r.await(ctx, task, err)
	return err
}

// createProject gives the project --limits, or else all of the tenant's quota. It first gives the
// tenant a quota if it has none.
func (r projectStep) createProject(ctx context.Context) (id string, err error) {
	granted, err := r.server.API.ResourceTickets.List(ctx, r.result.TenantID)
	if err != nil {
		return "", err
	}
	limits, err := r.firstLimits(ctx)
	if err != nil {
		return "", err
	}
	reserved := types.ResourceTicketReservation{Name: types.QuotaTicket, Limits: limits}
	if len(granted) == 0 {
		task, err := r.server.API.ResourceTickets.Create(ctx, r.result.TenantID, types.ResourceTicketCreateSpec{Name: reserved.Name, Limits: limits})
		if err != nil {
			return "", err
		}
		if err := r.Progress.Follow(ctx, *task, reserved.Name); err != nil {
			return "", err
		}
		r.Terminal.Say("Set the quota of tenant %s to %s", r.plan.Tenant, notation.Quota(limits))
	} else if !slices.ContainsFunc(granted, func(t types.ResourceTicket) bool { return t.Name == reserved.Name }) {
		reserved.Name = granted[0].Name
	}
	if len(r.plan.Limits) == 0 {
		reserved.Limits = []types.QuotaLineItem{{Key: quota.KeyPercent, Value: 100, Unit: types.UnitCount}}
	}
	task, err := r.server.API.Projects.Create(ctx, r.result.TenantID, types.ProjectCreateSpec{Name: r.plan.Project, ResourceTicket: reserved})
	return r.await(ctx, task, err)
}

// firstLimits returns --limits, or else a limit that lets the tenant fill the hosts.
func (r projectStep) firstLimits(ctx context.Context) ([]types.QuotaLineItem, error) {
	if len(r.plan.Limits) > 0 {
		return r.plan.Limits, nil
	}
	all, err := r.server.API.Hosts.All(ctx)
	var memory int64
	for _, h := range all {
		memory += h.Facts.Capacity.Memory
	}
	return []types.QuotaLineItem{{Key: quota.KeyMemory, Value: float64(max(memory>>30, 1)), Unit: types.UnitGB}}, err
}
