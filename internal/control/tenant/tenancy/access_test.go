package tenancy_test

import (
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func TestGroupsAndRoles(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	w.Done(s.Deployment.SetDeploymentGroups(t.Context(), []string{"operators"}))
	w.Done(s.Tenancy.SetTenantGroups(t.Context(), w.Tenant, []string{"acme"}))
	w.Done(s.Tenancy.SetProjectGroups(t.Context(), w.Project, []string{"web", "ops"}))
	_, err := s.Tenancy.SetTenantGroups(t.Context(), w.Tenant, []string{""})
	controltest.Refused(t, err, model.CodeInvalidEntity)
	for noun, id := range map[string]string{"tenant": w.Tenant, "project": w.Project, "image": w.Image} {
		changeRole := func(d model.RoleBindingDelta) {
			w.Done(s.Tenancy.SetRoles(t.Context(), "MODIFY_IAM_POLICY", noun, id, func(before []model.RoleBinding) []model.RoleBinding { return model.ChangeRoles(before, d) }))
		}
		changeRole(model.RoleBindingDelta{Principal: "ada", Action: "ADD", Role: model.RoleOwner})
		changeRole(model.RoleBindingDelta{Principal: "bob", Action: "ADD", Role: model.RoleViewer})
		changeRole(model.RoleBindingDelta{Principal: "ada", Action: "REMOVE", Role: model.RoleOwner})
	}
	onlyBobIsViewer := func(b []model.RoleBinding) bool {
		return len(b) == 1 && b[0].Principal == "bob" && slices.Equal(b[0].Roles, []model.Role{model.RoleViewer})
	}
	tenant, err := store.Tenants.Get(w.Store, w.Tenant)
	if err != nil || len(tenant.SecurityGroups) != 1 || !onlyBobIsViewer(tenant.RoleBindings) {
		t.Errorf("got tenant %+v, %v; want 1 group and only bob as viewer", tenant, err)
	}
	project, err := store.Projects.Get(w.Store, w.Project)
	if err != nil || len(project.SecurityGroups) != 2 || !onlyBobIsViewer(project.RoleBindings) {
		t.Errorf("got project %+v, %v; want 2 groups and only bob as viewer", project, err)
	}
	image, err := store.Images.Get(w.Store, w.Image)
	if err != nil || !onlyBobIsViewer(image.RoleBindings) {
		t.Errorf("got image %+v, %v; want only bob as viewer", image, err)
	}
}

// As in Photon 1.2, projects take their quota from the tenant's.
func TestTenantQuota(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	c := w.Controller("a")
	quota := func(gb float64) *model.Quota {
		return &model.Quota{Items: map[string]model.QuotaStatus{"vm.memory": {Unit: "GB", Limit: gb}}}
	}
	tenant := w.Done(c.Tenancy.CreateTenant(t.Context(), model.TenantCreateSpec{Name: "acme", Quota: quota(8)}))
	project := w.Done(c.Tenancy.CreateProject(t.Context(), tenant, model.ProjectCreateSpec{Name: "web", Quota: quota(6)}))
	_, err := c.Tenancy.CreateProject(t.Context(), tenant, model.ProjectCreateSpec{Name: "more", Quota: quota(3)})
	controltest.Refused(t, err, model.CodeQuotaError)
	rest := w.Done(c.Tenancy.CreateProject(t.Context(), tenant, model.ProjectCreateSpec{Name: "rest"}))
	if p, err := store.Projects.Get(w.Store, rest); err != nil || controltest.Parse(w, p.ResourceTicket.Limits).String() != "vm.memory 2 GB" {
		t.Errorf("project without a quota: got %+v, %v; want the remaining 2 GB", p, err)
	}
	w.Done(c.Tenancy.DeleteProject(t.Context(), rest))

	to := func(gb float64) func([]model.QuotaLineItem) []model.QuotaLineItem {
		return func([]model.QuotaLineItem) []model.QuotaLineItem { return controltest.Memory(gb) }
	}
	_, err = c.Tenancy.SetTenantQuota(t.Context(), "SET_QUOTA", tenant, to(5))
	controltest.Refused(t, err, model.CodeQuotaError)
	w.Done(c.Tenancy.SetProjectQuota(t.Context(), "SET_QUOTA", project, to(4)))
	w.Done(c.Tenancy.SetTenantQuota(t.Context(), "SET_QUOTA", tenant, to(5)))
	_, err = c.Tenancy.SetProjectQuota(t.Context(), "SET_QUOTA", project, to(6))
	controltest.Refused(t, err, model.CodeQuotaError)
	tickets, _, err := store.ResourceTickets.List(w.Store, store.Query{Index: "tenantId", Value: tenant})
	if err != nil || len(tickets) != 1 || tickets[0].Name != model.QuotaTicket || tickets[0].Limits[0].Value != 5 || tickets[0].Usage[0].Value != 4 {
		t.Errorf("got tickets %+v, %v; want one quota ticket with limit 5 and usage 4", tickets, err)
	}

	other := w.Done(c.Tenancy.CreateTenant(t.Context(), model.TenantCreateSpec{Name: "other"}))
	_, err = c.Tenancy.CreateProject(t.Context(), other, model.ProjectCreateSpec{Name: "none"})
	controltest.Refused(t, err, model.CodeInvalidEntity)
	nothing := func([]model.QuotaLineItem) []model.QuotaLineItem { return nil }
	for _, id := range []string{tenant, other} { // an empty quota would be unlimited
		_, err = c.Tenancy.SetTenantQuota(t.Context(), "SET_QUOTA", id, nothing)
		controltest.Refused(t, err, model.CodeInvalidEntity)
	}
	_, err = c.Tenancy.CreateTenant(t.Context(), model.TenantCreateSpec{Name: "third", Quota: &model.Quota{}})
	controltest.Refused(t, err, model.CodeInvalidEntity)
	_, err = c.Tenancy.CreateProject(t.Context(), tenant, model.ProjectCreateSpec{Name: "third", Quota: &model.Quota{}})
	controltest.Refused(t, err, model.CodeInvalidEntity)
	w.Done(c.Tenancy.SetTenantQuota(t.Context(), "SET_QUOTA", other, to(1)))
	_, err = c.Tenancy.SetTenantQuota(t.Context(), "SET_QUOTA", "nobody", to(1))
	controltest.Refused(t, err, model.CodeTenantNotFound)
}
