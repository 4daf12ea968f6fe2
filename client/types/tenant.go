// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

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
	Key   string  `json:"key"`
	Value float64 `json:"value"`
	// Values: GB, MB, KB, B, COUNT.
	Unit Unit `json:"unit"`
}

// Tenant is an organization or a department. Resource tickets and projects belong to a
// tenant.
type Tenant struct {
	Meta
	// The deployment's groups are inherited.
	SecurityGroups []SecurityGroup `json:"securityGroups,omitempty"`
	RoleBindings   []RoleBinding   `json:"roleBindings,omitempty"`
	// Addresses that the tenant may hold in each shared subnet: a percentage of its range, a number, or none. Omitted for tenants of earlier releases, which have no limit.
	AddressLimit string `json:"addressLimit,omitempty"`
	// The tenant's resource tickets.
	ResourceTickets []ResourceTicket `json:"resourceTickets,omitzero"`
	// Limits and usage of the only resource ticket, or else of the one named quota.
	Quota *Quota `json:"quota,omitempty"`
}

// QuotaTicket is the name of the resource ticket that clients of Photon 1.2, which has no
// tickets, see as the tenant's quota.
const QuotaTicket = "quota"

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
	TenantID       string        `json:"tenantId"`
	ResourceTicket ProjectTicket `json:"resourceTicket"`
	// The tenant's groups are inherited.
	SecurityGroups []SecurityGroup `json:"securityGroups,omitempty"`
	RoleBindings   []RoleBinding   `json:"roleBindings,omitempty"`
	// Whether new clusters, VMs and disks get deletion protection.
	DefaultDeletionProtection bool `json:"defaultDeletionProtection,omitempty"`
	// What the tenant's owner requires of its clusters.
	Rules ClusterRules `json:"rules,omitzero"`
	// Limits and usage of the project's resource ticket, by key.
	Quota *Quota `json:"quota,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *Project) UnmarshalJSON(data []byte) error {
	type plain Project
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v Project) MarshalJSON() ([]byte, error) {
	type plain Project
	return v.others.marshal(plain(v))
}

// ProjectTicket is the project's share of a resource ticket, and how much of it is used.
type ProjectTicket struct {
	TenantTicketID   string          `json:"tenantTicketId"`
	TenantTicketName string          `json:"tenantTicketName"`
	Limits           []QuotaLineItem `json:"limits"`
	Usage            []QuotaLineItem `json:"usage"`
}
