package model

// OpTryHost is the operation that runs a trial node on a host.
const OpTryHost = "TRY_HOST"

// The steps of OpTryHost, in their order. The last one also runs after another has failed.
const (
	StepTrialImage    = "COPY_THE_IMAGE"
	StepTrialStart    = "START_A_NODE"
	StepTrialReport   = "HEAR_FROM_THE_NODE"
	StepTrialDisk     = "WRITE_TO_A_NEW_DISK"
	StepTrialFloating = "REACH_A_FLOATING_ADDRESS"
	StepTrialDelete   = "DELETE_EVERYTHING"
)

// HostTrialSpec starts a trial node.
type HostTrialSpec struct {
	ImageID    string `json:"imageId,omitempty" maxLength:"64" doc:"Node image. Default: that of the first enabled cluster type that the host can run."`
	SubnetID   string `json:"subnetId,omitempty" maxLength:"64" doc:"Default: the default subnet if the host has its network, or else the first one that it has."`
	Flavor     string `json:"flavor,omitempty" maxLength:"63" doc:"Default: that of the type's control plane."`
	AcceptCost bool   `json:"acceptCost,omitempty" doc:"Required if the host's check has a trialCost."`
}

// BucketReport is the result of trying the bucket for backups.
type BucketReport struct {
	Findings []Finding `json:"findings"`
}
