package kit

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// ExampleLimits is the value of --limits in examples.
const ExampleLimits = "'vm.memory 64 GB, vm.cpu 32 COUNT'"

var projectListing = Listing[types.Project]{Columns: func(*Directory) []Column[types.Project] {
	return []Column[types.Project]{
		{"Name", func(p types.Project) string { return p.Name }},
		{"Default protection", func(p types.Project) string { return OnText(p.DefaultDeletionProtection) }},
		{"Quota in use", func(p types.Project) string { return Joined(limitsOf(p), ", ", quotaUse.String) }},
	}
}}

// quotaUse is how much of one limit a project uses.
type quotaUse struct {
	key string
	types.QuotaStatus
}

func (u quotaUse) String() string {
	number := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	return strings.TrimSuffix(u.key+" "+number(u.Usage)+"/"+number(u.Limit)+" "+u.Unit, " "+string(types.UnitCount))
}

// limitsOf returns the keys of a project's quota that have a limit.
func limitsOf(p types.Project) (uses []quotaUse) {
	items := cmp.Or(p.Quota, &types.Quota{}).Items
	for _, key := range slices.Sorted(maps.Keys(items)) {
		if slices.ContainsFunc(p.ResourceTicket.Limits, func(l types.QuotaLineItem) bool { return l.Key == key }) {
			uses = append(uses, quotaUse{key, items[key]})
		}
	}
	return uses
}

var Projects = Resource[types.Project, client.Projects]{
	Noun: "project", Short: "Manage a tenant's projects", Example: "web", Scope: InTenant,
	Client: func(c *client.Client) client.Projects { return c.Projects },
	Ref:    func(p types.Project) Ref { return Ref{p.ID, p.Name} },
	Columns: []Column[types.Project]{
		{"ID", func(p types.Project) string { return p.ID }},
		{"Name", func(p types.Project) string { return p.Name }},
		{"Limits", func(p types.Project) string { return QuotaText(p.ResourceTicket.Limits) }},
		{"Usage", func(p types.Project) string { return QuotaText(p.ResourceTicket.Usage) }},
	},
	Details: []Column[types.Project]{
		{"ID", func(p types.Project) string { return p.ID }},
		{"Name", func(p types.Project) string { return p.Name }},
		{"Tenant ID", func(p types.Project) string { return p.TenantID }},
		{"Resource ticket", func(p types.Project) string { return p.ResourceTicket.TenantTicketName }},
		{"Security groups", func(p types.Project) string { return groupsText(p.SecurityGroups) }},
		{"Used", func(p types.Project) string { return UsageText(p.ResourceTicket.Limits, p.ResourceTicket.Usage) }},
	},
	ForPeople: []Column[types.Project]{{"Default protection", func(v types.Project) string { return OnText(v.DefaultDeletionProtection) }}},
	Scripted: map[string]func(types.Project) string{
		"Limits": func(v types.Project) string { return ScriptedQuota(v.ResourceTicket.Limits) },
		"Usage":  func(v types.Project) string { return ScriptedQuota(v.ResourceTicket.Usage) },
	},
	People:     projectListing,
	Everywhere: Everywhere[types.Project]{KindProject, func(v types.Project) string { return v.ID }},
	List:       client.Projects.List,
	Get:        client.Projects.Get,
	Remove:     client.Projects.Delete,
	Tasks:      client.Projects.Tasks,
}

var Tenants = Resource[types.Tenant, client.Tenants]{
	Noun: "tenant", Short: "Manage companies and departments", Example: "acme",
	Client: func(c *client.Client) client.Tenants { return c.Tenants },
	Ref:    func(t types.Tenant) Ref { return Ref{t.ID, t.Name} },
	Columns: []Column[types.Tenant]{
		{"ID", func(t types.Tenant) string { return t.ID }},
		{"Name", func(t types.Tenant) string { return t.Name }},
		{"Security groups", func(t types.Tenant) string { return groupsText(t.SecurityGroups) }},
	},
	Optional: []Column[types.Tenant]{{"Address limit", func(t types.Tenant) string { return t.AddressLimit }}},
	List:     All(client.Tenants.List),
	Get:      client.Tenants.Get,
	Remove:   client.Tenants.Delete,
	Tasks:    client.Tenants.Tasks,
}
