// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"time"
)

// Limits of BackupSchedule.TestIntervalMinutes.
const (
	defaultTestMinutes = 7 * 24 * 60
	maxTestMinutes     = 90 * 24 * 60
)

// RestoreTests is the record of a cluster's restore tests. Its times are milliseconds since the Unix epoch.
type RestoreTests struct {
	// Whether the cluster is tested weekly unless its schedule says otherwise. Those from before v0.7.0 are not.
	ByDefault bool `json:"byDefault,omitempty"`
	// When the last test began.
	StartedTime int64 `json:"startedTime,omitempty"`
	// When a test last had a result, which is in the condition RestoreTested.
	EndedTime int64 `json:"endedTime,omitempty"`
	// When a restore last worked.
	PassedTime int64 `json:"passedTime,omitempty"`
	// How long that restore took.
	PassedSeconds int `json:"passedSeconds,omitempty"`
	// Name of its backup.
	PassedBackup string `json:"passedBackup,omitempty"`
}

// RestoreTestInterval returns the time between the cluster's restore tests, or 0 if it has no scheduled ones.
func (c *Cluster) RestoreTestInterval() time.Duration {
	switch s := c.BackupSchedule; {
	case s.Disabled || s.SkipTests:
		return 0
	case s.TestIntervalMinutes != 0:
		return time.Duration(s.TestIntervalMinutes) * time.Minute
	case c.RestoreTests.ByDefault:
		return defaultTestMinutes * time.Minute
	}
	return 0
}
