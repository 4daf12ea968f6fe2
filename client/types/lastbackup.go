// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"strings"
)

// StepLastBackup is the step in which a deletion or a restore waits for a last backup. If that succeeds, the step has
// the option OptionBackup.
const StepLastBackup = "LAST_BACKUP"

// OptionBackup is the key of a backup's name in Step.Options.
const OptionBackup = "backup"

// CodeNoLastBackup warns that a deletion or a restore has continued without a last backup.
const CodeNoLastBackup Code = "NoLastBackup"

// Values of ClusterBackup.Precedes.
const (
	PrecedesDeletion = "deletion"
	PrecedesRestore  = "restore"
	PrecedesUpgrade  = "upgrade"
)

// ClusterDeleteOptions say how to delete a cluster.
type ClusterDeleteOptions struct {
	// Volumes also deletes its volumes, their snapshots and its data disks.
	Volumes bool
	// SkipLastBackup takes no backup first.
	SkipLastBackup bool

	others otherFields
}

// UnmarshalJSON keeps the fields that this type does not have.
func (v *ClusterDeleteOptions) UnmarshalJSON(data []byte) error {
	type plain ClusterDeleteOptions
	return v.others.unmarshal(data, (*plain)(v))
}

// MarshalJSON also writes the fields that UnmarshalJSON has kept.
func (v ClusterDeleteOptions) MarshalJSON() ([]byte, error) {
	type plain ClusterDeleteOptions
	return v.others.marshal(plain(v))
}

// Query returns the end of the path that asks for the options. It is empty, or starts with a question mark.
func (o ClusterDeleteOptions) Query() string {
	var parameters []string
	if o.Volumes {
		parameters = append(parameters, "volumes=delete")
	}
	if o.SkipLastBackup {
		parameters = append(parameters, "skipLastBackup=true")
	}
	return strings.TrimSuffix("?"+strings.Join(parameters, "&"), "?")
}
