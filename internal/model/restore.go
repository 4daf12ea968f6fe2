package model

import (
	"time"

	"github.com/google/uuid"
)

// clockSkew is the largest expected difference between the clocks of servers.
const clockSkew = time.Hour

// Restore records that the store was restored from a backup. VMs that the store does not
// know and that are older than the restore may have been created after the backup, so they
// are only deleted when an operator asks for it.
type Restore struct {
	ID string `json:"id"`
	// Time is when the store was restored, BackupTime when the backup was made, in
	// milliseconds since the Unix epoch.
	Time       int64 `json:"time"`
	BackupTime int64 `json:"backupTime"`
	// BackupRevision is the store revision in the backup, BackupVersion the version of the
	// program that made it.
	BackupRevision int64  `json:"backupRevision"`
	BackupVersion  string `json:"backupVersion"`
}

// MayContain reports whether the backup may have had an object that was created at a time.
func (r *Restore) MayContain(created int64) bool {
	return created <= min(r.Time, r.BackupTime+clockSkew.Milliseconds())
}

// MayHaveForgotten reports whether an object that the store does not know may have been
// created between the backup and the restore. Our ids contain their creation time; for
// other ids the answer is true.
func (r *Restore) MayHaveForgotten(id string) bool {
	parsed, err := uuid.Parse(id)
	if err != nil || parsed.Version() != 7 {
		return true
	}
	made := time.Unix(parsed.Time().UnixTime())
	return made.Before(time.UnixMilli(r.Time).Add(clockSkew))
}
