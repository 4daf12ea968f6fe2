package model

import "slices"

// Title returns the host's display name: its name, or its address and scope if it has none.
func (h *Host) Title() string {
	if h.Name != "" {
		return h.Name
	}
	if h.Scope != "" {
		return h.Address + " (" + h.Scope + ")"
	}
	return h.Address
}

// ConditionReachable records whether a host passed its last health check.
const ConditionReachable = "Reachable"

// ConditionQuotaKnown is False while a cloud answers, but does not report its quota. Otherwise a host does not have it.
const ConditionQuotaKnown = "QuotaKnown"

// SameHypervisor reports whether two hosts have the same type of hypervisor, so that each can use
// copies of the other's VMs and disks.
func (h *Host) SameHypervisor(other *Host) bool {
	return h.Driver == other.Driver && h.Facts.Isolation == other.Facts.Isolation
}

// IsRegistered reports whether the host has completed registration: it is ready, suspended or
// in maintenance.
func (h *Host) IsRegistered() bool {
	return slices.Contains([]HostState{HostReady, HostSuspended, HostMaintenance}, h.State)
}

// Unreachable returns the error from the host's last health check, such as a timeout or
// rejected credentials, or nil if there was none.
func (h *Host) Unreachable() *Error {
	if r := ConditionOf(h.Conditions, ConditionReachable); r.Status == "False" {
		return Errorf(Code(r.Reason), "%s", r.Message)
	}
	return nil
}

// Answers reports whether the host is registered and reachable. It returns false for a nil
// host.
func (h *Host) Answers() bool { return h != nil && h.IsRegistered() && h.Unreachable() == nil }

// IsOn reports whether the host has a copy of the image. It returns false for a nil image.
func (i *Image) IsOn(hostID string) bool { return i != nil && i.Hosts[hostID].State == StateReady }
