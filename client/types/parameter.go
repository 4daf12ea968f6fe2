// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"slices"
)

// ClusterParameter is a parameter of a cluster's software, under the software's own name. A cluster has its value among its
// settings, but only if a user has set one.
type ClusterParameter struct {
	Name string `json:"name"`
	// Values: string, integer, real, boolean, list.
	Type string `json:"type"`
	// Unit of the range, and of a value that names none.
	Unit    string  `json:"unit,omitempty"`
	Minimum float64 `json:"minimum,omitempty"`
	// Default: 2147483647.
	Maximum *float64 `json:"maximum,omitempty"`
	Choices []string `json:"choices,omitempty"`
	// Regular expression that a string must match in full.
	Pattern string `json:"pattern,omitempty"`
	// Omitted if it is empty, or depends on the node.
	Default string `json:"default,omitempty"`
	// How a running cluster takes a new value.
	// Values: fixed, reload, restart.
	Change SettingChange `json:"change,omitempty"`
	// Set if the parameter is another name for this setting, which then gets its value.
	Setting string `json:"setting,omitempty"`
}

const (
	// typeParameter is the type of a ClusterSetting that stands for a parameter. Its value is any text, or empty for the default.
	typeParameter = "parameter"
	maxParameter  = 1024 // bytes
)

// AsSetting describes how a cluster stores and changes the parameter.
func (p ClusterParameter) AsSetting() ClusterSetting {
	return ClusterSetting{Name: p.Name, Type: typeParameter, Change: p.Change}
}

// Parameter returns the parameter with this name, or nil.
func (k ClusterKind) Parameter(name string) *ClusterParameter {
	if i := slices.IndexFunc(k.Parameters, func(p ClusterParameter) bool { return p.Name == name }); i >= 0 {
		return &k.Parameters[i]
	}
	return nil
}
