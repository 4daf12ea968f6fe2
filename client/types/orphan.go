// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Orphan is a VM or disk of ours that may still be on a host although no other record
// refers to it: it could not be deleted, or a sweep of the host found it. It has the id of
// the VM or disk, and is deleted as soon as its host allows.
type Orphan struct {
	Meta
	HostID string `json:"hostId"`
	// Name of the host, or its address if it has no name.
	Host string `json:"host"`
	// NOT_DELETED: its host could not delete it. UNKNOWN: it has our tag, but the store has no record of it. REPLACED: a restore has put the VM on another host.
	Cause string `json:"cause"`
	// Since is when it became an orphan. It is not deleted before RemoveAfter. Both are
	// milliseconds since the Unix epoch.
	Since       int64 `json:"since"`
	RemoveAfter int64 `json:"removeAfter"`
	// It is only deleted on request: it may be newer than the backup that was restored, or is the other copy of a VM that does not start after a move, or was restored without a last backup.
	Held bool `json:"held,omitempty"`
	// Why the last attempt to delete it failed.
	Error *Error `json:"error,omitempty"`
	// VM is the last known record. Its host capacity and addresses stay reserved while it
	// may still exist.
	VM   *VM   `json:"vm,omitempty"`
	Disk *Disk `json:"disk,omitempty"`

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *Orphan) UnmarshalJSON(data []byte) error {
	type plain Orphan
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v Orphan) MarshalJSON() ([]byte, error) {
	type plain Orphan
	return v.others.marshal(plain(v))
}

// Causes of orphans.
const (
	OrphanNotDeleted = "NOT_DELETED"
	OrphanReplaced   = "REPLACED" // a restore has put the VM on another host
	OrphanUnknown    = "UNKNOWN"
)
