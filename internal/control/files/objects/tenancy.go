package objects

import (
	"cmp"
	"net/http"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

func init() {
	nouns[manifest.KindTenant] = &noun[model.Tenant, *manifest.Tenant]{
		kind: "tenant", path: "/tenants", stored: store.Tenants,
		id: func(o *model.Tenant) string { return o.ID },
		key: func(_ View, o *model.Tenant) manifest.Key {
			return manifest.Key{Kind: manifest.KindTenant, Name: o.Name}
		},
		lookup: func(v View, k manifest.Key) []*model.Tenant { return named(v, store.Tenants, k.Name) },
		describe: func(_ View, t *model.Tenant) *manifest.Tenant {
			d := manifest.Carry[manifest.Tenant](t)
			d.AddressLimit, d.Groups, d.Access = cmp.Or(t.AddressLimit, model.NoAddressLimit), groupsOf(t.SecurityGroups), manifest.AccessOf(t.RoleBindings)
			return d
		},
		align: func(_ View, _ *model.Tenant, want, _ *manifest.Tenant) error {
			want.AddressLimit = plainAddressLimit(want.AddressLimit)
			return nil
		},
		create: func(_ View, d *manifest.Tenant) (*Operation, error) {
			return post("/tenants", manifest.Carry[model.TenantCreateSpec](d)), nil
		},
		update: func(_ View, _ *model.Tenant, want *manifest.Tenant, changed manifest.Differences) (*Operation, error) {
			return request(http.MethodPut, "/address_limit", model.AddressLimitSpec{Limit: want.AddressLimit}).
				says("set the address limit").removing(changed.In("addressLimit")), nil
		},
	}
}

func groupsOf(all []model.SecurityGroup) (g manifest.Groups) {
	for _, group := range all {
		g.SecurityGroups = append(g.SecurityGroups, group.Name)
	}
	return g
}

// plainAddressLimit leaves an invalid limit for the operation to refuse.
func plainAddressLimit(text string) string {
	if limit, err := quota.ParseAddressLimit("", text); err == nil && text != "" {
		return limit.String()
	}
	return text
}

func init() {
	nouns[manifest.KindQuota] = &noun[model.ResourceTicket, *manifest.Quota]{
		kind: "resource-ticket", path: "/resource-tickets", stored: store.ResourceTickets,
		id: func(o *model.ResourceTicket) string { return o.ID },
		key: func(v View, t *model.ResourceTicket) manifest.Key {
			return manifest.Key{Kind: manifest.KindQuota, In: get(v, store.Tenants, t.TenantID).Name, Name: t.Name}
		},
		lookup: func(v View, k manifest.Key) []*model.ResourceTicket {
			return named(v, store.ResourceTickets, v.ID(manifest.KindTenant, k.In), k.Name)
		},
		describe: func(v View, t *model.ResourceTicket) *manifest.Quota {
			d := manifest.Carry[manifest.Quota](t)
			d.Tenant, d.Limits = v.Path(manifest.KindTenant, t.TenantID), manifest.AmountsOf(t.Limits)
			return d
		},
		align: func(_ View, t *model.ResourceTicket, want, _ *manifest.Quota) error {
			want.Limits = spelledLike(want.Limits.Lines(), t.Limits)
			return nil
		},
		create: func(v View, d *manifest.Quota) (*Operation, error) {
			spec := manifest.Carry[model.ResourceTicketCreateSpec](d)
			spec.Limits = d.Limits.Lines()
			return post("/tenants/"+v.ID(manifest.KindTenant, d.Tenant)+"/resource-tickets", spec), nil
		},
		update: func(_ View, _ *model.ResourceTicket, want *manifest.Quota, changed manifest.Differences) (*Operation, error) {
			return setLimits(want.Limits, changed), nil
		},
	}
}

func setLimits(limits manifest.Amounts, changed manifest.Differences) *Operation {
	return patch(model.LimitsSpec{Limits: limits.Lines()}).says("set the limits").removing(changed.In("limits"))
}

// spelledLike gives lines the keys of stored ones, and also their units if the amounts are the same.
func spelledLike(lines, stored []model.QuotaLineItem) manifest.Amounts {
	text := func(l model.QuotaLineItem) string {
		amount, _ := quota.Of(l.Value, l.Unit) // both lines are valid
		return amount.Text()
	}
	for i, l := range lines {
		switch same := input.Find(stored, l.Key, func(s model.QuotaLineItem) string { return s.Key }); {
		case same == nil:
		case text(*same) == text(l):
			lines[i] = *same
		default:
			lines[i].Key = same.Key
		}
	}
	return manifest.AmountsOf(lines)
}

func init() {
	nouns[manifest.KindProject] = &noun[model.Project, *manifest.Project]{
		kind: "project", path: "/projects", stored: store.Projects,
		id:  func(o *model.Project) string { return o.ID },
		key: projectKey,
		lookup: func(v View, k manifest.Key) []*model.Project {
			return named(v, store.Projects, v.ID(manifest.KindTenant, k.In), k.Name)
		},
		describe: func(v View, p *model.Project) *manifest.Project {
			d := manifest.Carry[manifest.Project](p)
			d.Tenant, d.Quota, d.Limits = projectKey(v, p).In, p.ResourceTicket.TenantTicketName, manifest.AmountsOf(p.ResourceTicket.Limits)
			d.Groups, d.Access = groupsOf(p.SecurityGroups), manifest.AccessOf(p.RoleBindings)
			return d
		},
		align: alignProject,
		create: func(v View, d *manifest.Project) (*Operation, error) {
			spec := manifest.Carry[model.ProjectCreateSpec](d)
			spec.ResourceTicket = model.ResourceTicketReservation{Name: cmp.Or(d.Quota, model.QuotaTicket), Limits: d.Limits.Lines()}
			return post("/tenants/"+v.ID(manifest.KindTenant, d.Tenant)+"/projects", spec), nil
		},
		update: func(_ View, _ *model.Project, want *manifest.Project, changed manifest.Differences) (*Operation, error) {
			protect := request(http.MethodPut, "/default_protection", protectionSpec(want.DefaultDeletionProtection)).
				says("change the default deletion protection").removing(changed.In("defaultDeletionProtection"))
			rules := request(http.MethodPut, "/rules", cmp.Or(want.Rules, &model.ClusterRules{})).says("set the rules").removing(changed.In("rules"))
			return cmp.Or(setLimits(want.Limits, changed), protect, rules), nil
		},
		remove: func(*model.Project, *manifest.Project) *Operation {
			return deletion(model.EffectDelete, "delete the project, and leave the backups of its deleted clusters to the tenant")
		},
	}
}

func projectKey(v View, p *model.Project) manifest.Key {
	if p.TenantID == "" {
		return manifest.Key{}
	}
	return manifest.Key{Kind: manifest.KindProject, In: get(v, store.Tenants, p.TenantID).Name, Name: p.Name}
}

// alignProject turns a percentage into limits, which reveal those of the tenant.
func alignProject(v View, p *model.Project, want, _ *manifest.Project) error {
	lines, ticket := want.Limits.Lines(), p.ResourceTicket.TenantTicketID
	if want.Limits[quota.KeyPercent] != "" {
		if err := v.Require(policy.View, EntityOf(manifest.KindTenant, p.TenantID)); err != nil {
			return err
		}
		whole, err := quota.Parse("limits", get(v, store.ResourceTickets, ticket).Limits)
		if err != nil {
			return err
		}
		part, err := quota.Subdivide("limits", whole, lines)
		if err != nil {
			return err
		}
		lines = part.Lines()
	}
	want.Limits = spelledLike(lines, p.ResourceTicket.Limits)
	return nil
}

func init() {
	nouns[manifest.KindFlavor] = &noun[model.Flavor, *manifest.Flavor]{
		kind: "flavor", path: "/flavors", stored: store.Flavors,
		id: func(o *model.Flavor) string { return o.ID },
		key: func(_ View, f *model.Flavor) manifest.Key {
			return manifest.Key{Kind: manifest.KindFlavor, In: f.Kind, Name: f.Name}
		},
		lookup: func(v View, k manifest.Key) []*model.Flavor { return named(v, store.Flavors, k.In, k.Name) },
		describe: func(_ View, f *model.Flavor) *manifest.Flavor {
			d := manifest.Carry[manifest.Flavor](f)
			d.Type, d.Cost = f.Kind, manifest.AmountsOf(f.Cost)
			return d
		},
		align: func(_ View, f *model.Flavor, want, _ *manifest.Flavor) (err error) {
			want.Cost = spelledLike(want.Cost.Lines(), f.Cost)
			if len(want.Devices) > 0 {
				want.Devices, err = want.Devices.Accepted()
			}
			return err
		},
		create: func(_ View, d *manifest.Flavor) (*Operation, error) {
			spec := manifest.Carry[model.FlavorCreateSpec](d)
			spec.Kind, spec.Cost = d.Key().In, d.Cost.Lines()
			return post("/flavors", spec), nil
		},
	}
}
