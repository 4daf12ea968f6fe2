// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"cmp"
	"slices"
)

// CodeUnusedQuotaKey warns of a limit that has no effect.
const CodeUnusedQuotaKey Code = "UnusedQuotaKey"

// Quota holds limits and usage by key, in the form of Photon 1.2.
type Quota struct {
	Items map[string]QuotaStatus `json:"quotaItems"`
}

// QuotaStatus is a limit and its usage. Usage is ignored in requests.
type QuotaStatus struct {
	Unit  string  `json:"unit,omitempty"`
	Limit float64 `json:"limit"`
	Usage float64 `json:"usage"`
}

// LimitLines returns the limits, sorted by key.
func LimitLines(items map[string]QuotaStatus) []QuotaLineItem {
	lines := []QuotaLineItem{}
	for key, s := range items {
		lines = append(lines, QuotaLineItem{Key: key, Value: s.Limit, Unit: Unit(s.Unit)})
	}
	slices.SortFunc(lines, func(a, b QuotaLineItem) int { return cmp.Compare(a.Key, b.Key) })
	return lines
}
