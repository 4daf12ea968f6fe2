package api

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/control/base/preconditions"
	"github.com/pleiad/pleiad/internal/model"
)

// Tenants is the service that manages tenants.
type Tenants interface {
	CreateTenant(ctx context.Context, spec model.TenantCreateSpec) (*model.Task, error)
	DeleteTenant(ctx context.Context, id string) (*model.Task, error)
	SetTenantGroups(ctx context.Context, id string, groups []string) (*model.Task, error)
	SetAddressLimit(ctx context.Context, id string, spec model.AddressLimitSpec) (*model.Task, error)
	TenantAddresses(ctx context.Context, id string) ([]model.AddressUse, error)
	// SetTenantQuota replaces the limits of a tenant with the result of change.
	SetTenantQuota(ctx context.Context, operation, id string, change func([]model.QuotaLineItem) []model.QuotaLineItem) (*model.Task, error)
}

var tenants = &noun[model.Tenant]{
	description: description{tag: "tenants", kind: "tenant", path: "/v1/tenants", notFound: model.CodeTenantNotFound},
	source:      tenantSource,
	head:        func(v *model.Tenant) head { return headOf(&v.Meta) },
	place:       func(v *model.Tenant) place { return place{tenantID: v.ID} },
	filters: map[string]func(*model.Tenant) []string{
		"name": value(func(v *model.Tenant) string { return v.Name }),
	},
	relate: relateTenant,
	outline: func(v *model.Tenant) *model.Tenant {
		return &model.Tenant{Meta: model.Meta{ID: v.ID, Name: v.Name}, ResourceTickets: []model.ResourceTicket{}}
	},
}

func tenantRoutes(s *server) {
	list(s, tenants.op("listTenants", "GET /v1/tenants", "List tenants"), tenants, "name")
	create(s, tenants.op("createTenant", "POST /v1/tenants", "Create a tenant"), s.Tenants.CreateTenant)
	get(s, tenants.op("getTenant", "GET /v1/tenants/{id}", "Show a tenant"), tenants)
	act(s, tenants.op("deleteTenant", "DELETE /v1/tenants/{id}", "Delete a tenant that has no projects or resource tickets"), tenants, s.Tenants.DeleteTenant)
	change(s, withStatusOK(tenants.op("setTenantSecurityGroups", "POST /v1/tenants/{id}/set_security_groups", "Replace the security groups of a tenant")), tenants, names(s.Tenants.SetTenantGroups))
	quotaRoutes(s, "Tenant", tenants, func(t model.Tenant) *model.Quota { return t.Quota }, s.Tenants.SetTenantQuota)
	change(s, tenants.op("setTenantAddressLimit", "PUT /v1/tenants/{id}/address_limit", "Limit the addresses that a tenant may hold in each shared subnet"), tenants, s.Tenants.SetAddressLimit)
	huma.Register(s.huma, tenants.op("listTenantAddresses", "GET /v1/tenants/{id}/addresses", "Count the addresses that a tenant holds in each subnet"),
		func(ctx context.Context, in *byID) (*answer[[]model.AddressUse], error) {
			if _, err := tenants.get(ctx, s.objects, in.ID); err != nil {
				return answered[[]model.AddressUse](ctx, s, nil, err)
			}
			uses, err := s.Tenants.TenantAddresses(ctx, in.ID)
			return answered(ctx, s, uses, err)
		})
	roleRoutes(s, "Tenant", tenants, func(t model.Tenant) []model.RoleBinding { return t.RoleBindings })
	listIn(s, tenants.op("listTenantTasks", "GET /v1/tenants/{id}/tasks", "List the tasks of a tenant"), tenants, "tenantId", tasks, "state")
}

// relateTenant adds the resource tickets with their warnings, the quota and the inherited groups of a tenant.
func relateTenant(ctx context.Context, from objects, t *model.Tenant) error {
	found, err := resourceTickets.matching(ctx, from, map[string]string{"tenantId": t.ID}, "", scanSize)
	if err != nil {
		return err
	}
	t.ResourceTickets = []model.ResourceTicket{}
	for _, ticket := range found {
		shown, err := resourceTickets.presentRelated(ctx, from, ticket)
		if err != nil {
			return err
		}
		t.ResourceTickets = append(t.ResourceTickets, shown)
		for _, w := range shown.Warnings {
			t.Warnings = append(t.Warnings, "resource ticket "+ticket.Name+": "+w)
		}
		if ticket.Name == model.QuotaTicket || len(found) == 1 {
			t.Quota = model.QuotaOf(ticket.Limits, ticket.Usage)
		}
	}
	t.ResourceVersion = preconditions.VersionOf(t)
	return inheritGroups(ctx, from, &t.SecurityGroups, nil)
}
