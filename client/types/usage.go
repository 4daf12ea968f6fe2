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
