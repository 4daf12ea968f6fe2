// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// QuotaUse divides a limit into its used, reserved and free parts.
type QuotaUse struct {
	Key   string  `json:"key"`
	Unit  Unit    `json:"unit"`
	Limit float64 `json:"limit"`
	Used  float64 `json:"used"`
	// In a project, the cost of VMs that are being created. In a ticket, what projects have but do not use.
	Reserved float64 `json:"reserved"`
	Free     float64 `json:"free"`
	// Only in a preview. It is not subtracted from free.
	Requested float64 `json:"requested,omitempty"`
}

// UsageHours is how much of a quota key a project has held in a month.
type UsageHours struct {
	// In UTC.
	Month       string `json:"month"`
	TenantID    string `json:"tenantId"`
	TenantName  string `json:"tenantName"`
	ProjectID   string `json:"projectId"`
	ProjectName string `json:"projectName"`
	Key         string `json:"key"`
	// Values: GB, COUNT.
	Unit Unit `json:"unit"`
	// The amount times the hours for which it was held: 4 GB for half an hour are 2.
	Hours float64 `json:"hours"`
}

// UsageQuery selects UsageHours. An empty field selects all.
type UsageQuery struct {
	TenantID  string `json:"tenantId,omitempty"`
	ProjectID string `json:"projectId,omitempty"`
	// From and To are the first and the last month, such as 2027-01.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	Key  string `json:"key,omitempty"`
}
