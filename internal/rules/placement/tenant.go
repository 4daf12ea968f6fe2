package placement

// Tenant is the owner of a request's nodes.
type Tenant struct {
	ID string
	// Dedicated is set if the tenant has dedicated hosts. Its VMs then run only there.
	Dedicated bool
	// Separate forbids sharing a kernel with another tenant.
	Separate bool
}

// Admits reports whether the host may take a VM of a tenant or, if vm is false, a disk.
func (h *Host) Admits(t Tenant, vm bool) bool {
	switch {
	case h.DedicatedTo != "" && h.DedicatedTo != t.ID, h.UsedBy != "" && h.UsedBy != t.ID:
		return false
	case !vm: // another tenant must never become root next to the disk
		return !h.TenantIsRoot || h.UsedBy != "" || h.VMs > 0 && h.Occupant == t.ID
	case h.RunsServer, t.Dedicated && h.DedicatedTo == "":
		return false
	}
	return !t.Separate || !h.SharedKernel || h.VMs == 0 || h.Occupant == t.ID
}

// reservedFor reports whether only this tenant can use the host. Such hosts are filled first.
func (h *Host) reservedFor(t Tenant) bool {
	return h.UsedBy != "" || t.Dedicated && h.DedicatedTo == t.ID || t.Separate && h.SharedKernel && h.Occupant == t.ID
}

// OccupantWith returns the host's occupant after it has taken a VM of a tenant.
func (h *Host) OccupantWith(tenantID string) string {
	if h.VMs == 0 || h.Occupant == tenantID {
		return tenantID
	}
	return ""
}
