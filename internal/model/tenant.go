package model

import "github.com/pleiad/pleiad/internal/input"

// Unit of a quota line.
type Unit string

// Units as in Photon's API. Sizes are powers of 1024.
const (
	UnitGB    Unit = "GB"
	UnitMB    Unit = "MB"
	UnitKB    Unit = "KB"
	UnitB     Unit = "B"
	UnitCount Unit = "COUNT"
)

// QuotaLineItem is a limit, a usage or a cost of one resource.
type QuotaLineItem struct {
	Key   string  `json:"key" example:"vm.memory" minLength:"1" maxLength:"127"`
	Value float64 `json:"value" minimum:"0" example:"4"`
	Unit  Unit    `json:"unit" enum:"GB,MB,KB,B,COUNT"`
}

// Tenant is an organization or a department. Resource tickets and projects belong to a
// tenant.
type Tenant struct {
	Meta
	SecurityGroups []SecurityGroup `json:"securityGroups,omitempty" doc:"The deployment's groups are inherited."`
	RoleBindings   []RoleBinding   `json:"roleBindings,omitempty"`
	AddressLimit   string          `json:"addressLimit,omitempty" example:"50%" doc:"Addresses that the tenant may hold in each shared subnet: a percentage of its range, a number, or none. Omitted for tenants of earlier releases, which have no limit."`
	// ResourceTickets and Quota are stored as separate objects, and added to answers.
	ResourceTickets []ResourceTicket `json:"resourceTickets,omitzero" doc:"The tenant's resource tickets."`
	Quota           *Quota           `json:"quota,omitempty" doc:"Limits and usage of the only resource ticket, or else of the one named quota."`
}

// QuotaTicket is the name of the resource ticket that clients of Photon 1.2, which has no
// tickets, see as the tenant's quota.
const QuotaTicket = "quota"

// TicketNamed returns the one of a tenant's tickets that has a name in any case, or nil. QuotaTicket also
// stands for the only one.
func TicketNamed(tickets []*ResourceTicket, name string) *ResourceTicket {
	if name == QuotaTicket && len(tickets) == 1 {
		return tickets[0]
	}
	if found := input.Find(tickets, name, func(t *ResourceTicket) string { return t.Name }); found != nil {
		return *found
	}
	return nil
}

// SecurityGroup names a group of users who own a tenant or contribute to a project.
type SecurityGroup struct {
	Name      string `json:"name"`
	Inherited bool   `json:"inherited"`
}

// ResourceTicket grants resources to a tenant. Usage is what the tenant's projects have
// reserved.
type ResourceTicket struct {
	Meta
	TenantID string          `json:"tenantId"`
	Limits   []QuotaLineItem `json:"limits"`
	Usage    []QuotaLineItem `json:"usage"`
}

// Project reserves a part of a resource ticket. VMs, disks and clusters belong to a
// project.
type Project struct {
	Meta
	TenantID       string          `json:"tenantId"`
	ResourceTicket ProjectTicket   `json:"resourceTicket"`
	SecurityGroups []SecurityGroup `json:"securityGroups,omitempty" doc:"The tenant's groups are inherited."`
	RoleBindings   []RoleBinding   `json:"roleBindings,omitempty"`

	DefaultDeletionProtection bool `json:"defaultDeletionProtection,omitempty" doc:"Whether new clusters, VMs and disks get deletion protection."`

	Rules ClusterRules `json:"rules,omitzero" doc:"What the tenant's owner requires of its clusters."`

	// WarmFor is set in the project of a warm pool, or of a trial. It is the tenant that the pool serves. A pool
	// for all tenants has its own id here, so placement treats it as one more tenant.
	WarmFor string `json:"warmFor,omitempty" client:"-"`
	// Quota is ResourceTicket in the form of Photon 1.2, added to answers.
	Quota *Quota `json:"quota,omitempty" doc:"Limits and usage of the project's resource ticket, by key."`
}

// ProjectTicket is the project's share of a resource ticket, and how much of it is used.
type ProjectTicket struct {
	TenantTicketID   string          `json:"tenantTicketId"`
	TenantTicketName string          `json:"tenantTicketName"`
	Limits           []QuotaLineItem `json:"limits"`
	Usage            []QuotaLineItem `json:"usage"`
}
