package preconditions

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"github.com/pleiad/pleiad/internal/model"
)

// VersionOf returns a digest of what users can change in a stored object, or "" if there is no such thing.
// A tenant must have its ResourceTickets.
//
// The store's revision would not do: it also changes with health and usage, so that a writer would
// conflict with Pleiad itself.
func VersionOf(object any) string {
	values := changeable(object)
	if values == nil {
		return ""
	}
	text, _ := json.Marshal(values) // the store has encoded the same values
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:10])
}

func changeable(object any) []any {
	switch o := object.(type) {
	case *model.Cluster:
		return changeableInCluster(o)
	case *model.Deployment:
		return []any{o}
	case *model.Disk:
		return withSchedule(o.BackupSchedule, withSwitch(o.DeletionProtection, o.ID, o.CapacityGB, o.VMs, o.ClusterID, o.Protected))
	case *model.Host:
		values := []any{o.ID, o.State, o.Username, o.Fingerprint, o.Metadata, o.AvailabilityZone, o.TenantID, o.CPUOvercommit}
		if len(o.Labels) > 0 {
			values = append(values, o.Labels)
		}
		return values
	case *model.Image:
		return []any{o.ID, o.Name, o.RoleBindings}
	case *model.Project:
		values := withSwitch(o.DefaultDeletionProtection, o.ID, o.ResourceTicket.Limits, o.SecurityGroups, o.RoleBindings)
		if !o.Rules.IsZero() {
			values = append(values, o.Rules)
		}
		return values
	case *model.ResourceTicket:
		return []any{o.ID, append([]model.QuotaLineItem{}, o.Limits...)} // answers have an empty list in place of nil
	case *model.Subnet:
		return []any{o}
	case *model.Tenant:
		values := []any{o.ID, o.SecurityGroups, o.RoleBindings, o.AddressLimit}
		for _, ticket := range o.ResourceTickets {
			values = append(values, changeable(&ticket))
		}
		return values
	case *model.User:
		return []any{o.ID, o.Disabled, o.Password.Salt}
	case *model.VM:
		values := withSwitch(o.DeletionProtection, o.ID, o.Flavor, o.Tags, o.Metadata, o.AttachedDisks, o.AttachedISOs, o.RoleBindings)
		if o.AllowedSources != "" {
			values = append(values, o.AllowedSources)
		}
		return withSchedule(o.BackupSchedule, values)
	case *model.WarmPool:
		return []any{o.ID, o.Size}
	}
	return nil
}

// withSwitch counts a switch only while it is on, so that objects keep the versions that they had before it existed.
func withSwitch(on bool, values ...any) []any {
	if on {
		return append(values, on)
	}
	return values
}

// withSchedule is like withSwitch.
func withSchedule(s model.DataSchedule, values []any) []any {
	if s.IsOn() {
		return append(values, s)
	}
	return values
}

func changeableInCluster(c *model.Cluster) []any {
	values := []any{c.ID, c.ImageID, c.Hardened, c.Settings, c.DataDiskGB, c.DataDiskLimitGB, c.Egress, c.BackupSchedule, c.Logins, c.RoleBindings}
	if c.UpgradeWindow != "" {
		values = append(values, c.UpgradeWindow)
	}

	// All other options count only if they are set, so that a new option changes no cluster's version.
	others := c.ClusterOptions
	others.DataDiskLimitGB, others.UpgradeWindow = 0, ""
	if others != (model.ClusterOptions{}) {
		values = append(values, others)
	}

	if len(c.PasswordsFor) > 0 {
		values = append(values, c.PasswordsFor)
	}
	for _, p := range append([]model.Pool{{NodeGroup: c.ControlPlane}, {NodeGroup: c.Service}}, c.Pools...) {
		p.Numbers = nil // a repair changes them
		if p.Autoscales() {
			p.Count = 0
		}
		values = append(values, p)
	}
	for _, a := range c.AddOns {
		if !a.Removing {
			values = append(values, a.Name, a.Values)
		}
	}
	return values
}
