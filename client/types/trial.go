// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// HostTrialSpec starts a trial node.
type HostTrialSpec struct {
	// Node image. Default: that of the first enabled cluster type that the host can run.
	ImageID string `json:"imageId,omitempty"`
	// Default: the default subnet if the host has its network, or else the first one that it has.
	SubnetID string `json:"subnetId,omitempty"`
	// Default: that of the type's control plane.
	Flavor string `json:"flavor,omitempty"`
	// Required if the host's check has a trialCost.
	AcceptCost bool `json:"acceptCost,omitempty"`
}

// BucketReport is the result of trying the bucket for backups.
type BucketReport struct {
	Findings []Finding `json:"findings"`
}
