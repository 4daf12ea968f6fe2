package model

// OpSetAllowedSources is for a change of only the allowed sources of a cluster or a VM. It can run next to any other task.
const OpSetAllowedSources = "SET_ALLOWED_SOURCES"

// AllowedSourcesSpec says who may connect to a VM.
type AllowedSourcesSpec struct {
	AllowedSources string `json:"allowedSources" maxLength:"4096" doc:"List such as 10.1.0.0/16,cluster:web,vm:jump, or none. An empty one allows everybody."`
}
