package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
)

type fakeTenants struct {
	ids     *idSequence
	tenants *memSource[model.Tenant]
}

func (f *fakeTenants) CreateTenant(_ context.Context, spec model.TenantCreateSpec) (*model.Task, error) {
	if spec.Name == "acme" {
		return nil, model.Errorf(model.CodeNameTaken, "there is a tenant named %q already", spec.Name).With("id", tenantID)
	}
	task := doneTask("CREATE_TENANT", "tenant", f.ids.next())
	f.tenants.put(model.Tenant{Meta: meta(task.Entity.ID, spec.Name)})
	return task, nil
}

func (f *fakeTenants) DeleteTenant(_ context.Context, id string) (*model.Task, error) {
	return doneTask("DELETE_TENANT", "tenant", id), nil
}

func (f *fakeTenants) SetTenantGroups(_ context.Context, _ string, groups []string) (*model.Task, error) {
	return doneTask("SET_TENANT_SECURITY_GROUPS "+strings.Join(groups, " "), "tenant", f.ids.next()), nil
}

func (f *fakeTenants) SetTenantQuota(_ context.Context, _, _ string, change func([]model.QuotaLineItem) []model.QuotaLineItem) (*model.Task, error) {
	return doneTask("SET_TENANT_QUOTA "+kit.QuotaText(
		convert.To[[]types.QuotaLineItem](change([]model.QuotaLineItem{{Key: "vm", Value: 1, Unit: model.UnitCount}})),
	), "tenant", f.ids.next()), nil
}

type fakeResourceTickets struct {
	api.ResourceTickets
	ids *idSequence
}

func (f *fakeResourceTickets) CreateResourceTicket(context.Context, string, model.ResourceTicketCreateSpec) (*model.Task, error) {
	return doneTask("CREATE_RESOURCE_TICKET", "resource-ticket", f.ids.next()), nil
}

func (f *fakeResourceTickets) UpdateResourceTicket(_ context.Context, id string, _ model.LimitsSpec) (*model.Task, error) {
	return doneTask("UPDATE_RESOURCE_TICKET", "resource-ticket", id), nil
}

type fakeProjects struct {
	api.Projects
	ids *idSequence
}

func (f *fakeProjects) CreateProject(_ context.Context, _ string, spec model.ProjectCreateSpec) (*model.Task, error) {
	for _, l := range spec.ResourceTicket.Limits {
		if l.Key == "vm.memory" && l.Value > 48 {
			return nil, model.Errorf(model.CodeQuotaError, "resource ticket gold: vm.memory: %g GB more would exceed the limit", l.Value).
				With("limit", "vm.memory, 64 GB").With("usage", "vm.memory, 16 GB").With("newUsage", fmt.Sprintf("vm.memory, %g GB", 16+l.Value)).
				WithAction("ask for 48 GB or less, or have the ticket's limit raised")
		}
	}
	return doneTask("CREATE_PROJECT", "project", f.ids.next()), nil
}

func (f *fakeProjects) UpdateProject(_ context.Context, id string, _ model.LimitsSpec) (*model.Task, error) {
	return doneTask("UPDATE_PROJECT", "project", id), nil
}

func (f *fakeProjects) SetProjectGroups(_ context.Context, _ string, groups []string) (*model.Task, error) {
	return doneTask("SET_PROJECT_SECURITY_GROUPS "+strings.Join(groups, " "), "project", f.ids.next()), nil
}

type fakeRoles struct {
	ids *idSequence
}

func (f *fakeRoles) SetRoles(_ context.Context, _, noun, _ string, change func([]model.RoleBinding) []model.RoleBinding) (*model.Task, error) {
	return doneTask(fmt.Sprint("SET_IAM ", change([]model.RoleBinding{{Principal: "ada", Roles: []model.Role{model.RoleOwner}}})), noun, f.ids.next()), nil
}

type fakeFlavors struct {
	api.Flavors
	ids     *idSequence
	flavors *memSource[model.Flavor]
}

func (f *fakeFlavors) CreateFlavor(_ context.Context, spec model.FlavorCreateSpec) (*model.Task, error) {
	task := doneTask("CREATE_FLAVOR", "flavor", f.ids.next())
	f.flavors.put(model.Flavor{ID: task.Entity.ID, Name: spec.Name, Kind: spec.Kind, State: model.StateReady, Cost: spec.Cost})
	return task, nil
}
