package model

import "cmp"

// CPU overcommitment is the number of virtual CPUs that VMs can reserve for each CPU of a host.
const (
	// DefaultCPUOvercommit is 4 because cluster nodes are idle most of the time.
	DefaultCPUOvercommit = 4
	MaxCPUOvercommit     = 64
)

// ValidateCPUOvercommit checks a setting. 0 means that it is not set.
func ValidateCPUOvercommit(factor float64) error {
	if factor == 0 || factor >= 1 && factor <= MaxCPUOvercommit {
		return nil
	}
	return Errorf(CodeInvalidEntity, "cpuOvercommit must be 1 to %d virtual CPUs for each CPU (was %v)", MaxCPUOvercommit, factor).
		WithAction("choose a number in that range, or 0 to remove the setting")
}

// OvercommitOf returns the CPU overcommitment of a host or, if h is nil, of hosts without a setting
// of their own. d may be nil too.
func OvercommitOf(d *Deployment, h *Host) float64 {
	var own, common float64
	if h != nil && !h.Facts.sharesCPUs() {
		return 1
	}
	if h != nil {
		own = h.CPUOvercommit
	}
	if d != nil {
		common = d.CPUOvercommit
	}
	return cmp.Or(own, common, DefaultCPUOvercommit)
}

// sharesCPUs reports whether VMs can reserve more CPUs than the host has.
func (f HostFacts) sharesCPUs() bool { return len(f.Sizes) == 0 && !f.CapacityIsQuota }

// CheckOvercommit returns an error if a host's own setting cannot have an effect.
func (h *Host) CheckOvercommit() error {
	if h.CPUOvercommit <= 1 || h.Facts.sharesCPUs() {
		return nil
	}
	return Errorf(CodeUnsupported, "cpuOvercommit: host %s has fixed sizes or a quota, so its CPUs cannot be overcommitted", h.Title()).
		WithAction("leave the setting out")
}
