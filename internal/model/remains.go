package model

import "slices"

// Reasons why remains are purged. Those that no user has asked for are in the audit log.
const (
	PurgedOnRequest    = "a user has asked for it"
	PurgedByAge        = "its time was over"
	PurgedForSpace     = "another request needed its space"
	PurgedForAddress   = "another request needed its address"
	PurgedForLimit     = "its tenant is over the limit"
	PurgedWithItsBasis = "its host, subnet or image was deleted"
)

// Remains is the last record of a deleted cluster, VM or disk, under its id. No answer has it. A VM or a disk stays on its host,
// where it holds space and addresses, but no quota.
type Remains struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	TenantID string `json:"tenantId"`
	Undo     Undo   `json:"undo"`

	// Exactly one of these is set.
	Cluster *Cluster `json:"cluster,omitempty"`
	VM      *VM      `json:"vm,omitempty"`
	Disk    *Disk    `json:"disk,omitempty"`

	// Purged says why the remains must go. From then on they hold nothing, and cannot be restored.
	Purged string `json:"purged,omitempty"`
}

// Entity returns the object that was deleted.
func (r *Remains) Entity() Entity {
	switch {
	case r.VM != nil:
		return Entity{ID: r.ID, Kind: "vm"}
	case r.Disk != nil:
		return Entity{ID: r.ID, Kind: FlavorPersistentDisk}
	}
	return Entity{ID: r.ID, Kind: "cluster"}
}

// Place returns where the remains are, with the id that the host knows. It is zero for a cluster.
func (r *Remains) Place() DiskPlace {
	switch {
	case r.VM != nil:
		return DiskPlace{Host: r.VM.Host, HostID: r.VM.HostID, Datastore: r.VM.Datastore, Volume: r.VM.Instance()}
	case r.Disk != nil:
		return r.Disk.Place()
	}
	return DiskPlace{}
}

// Reserved returns the space that the remains use.
func (r *Remains) Reserved() Capacity {
	switch {
	case r.VM != nil:
		return Capacity{Disk: r.VM.Reserved.Disk}
	case r.Disk != nil:
		return r.Disk.Reserved()
	}
	return Capacity{}
}

// IsNewest reports whether the remains are a data disk with which its cluster starts again.
func (r *Remains) IsNewest() bool { return slices.Contains(r.Undo.Newest, r.ID) }
