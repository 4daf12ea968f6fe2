// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// AllowedSourcesSpec says who may connect to a VM.
type AllowedSourcesSpec struct {
	// List such as 10.1.0.0/16,cluster:web,vm:jump, or none. An empty one allows everybody.
	AllowedSources string `json:"allowedSources"`
}
