package plan

import (
	"errors"
	"fmt"
	"strings"
)

// BackupVariable in the environment of a command lets it read the backup with that id, and its base.
const BackupVariable = "PLEIAD_BACKUP_ID"

// Transfer downloads a backup from the controllers, or uploads it. Backups are too large for
// plans and reports.
type Transfer struct {
	BackupID string `json:"backupId"`
	Path     string `json:"path"`
	Upload   bool   `json:"upload,omitempty"`
	// TimeoutSeconds limits each run. 0 means 60.
	TimeoutSeconds int `json:"timeoutSeconds,omitempty"`
	// From takes the place of Path in an upload. The backup is this command's standard output, if it
	// succeeds. Only Argv, Env and Stdin apply. Agents of v0.5.0 and earlier refuse it.
	From *Command `json:"from,omitempty"`
}

func (t *Transfer) validate() error {
	switch {
	case t.BackupID == "" || t.From == nil && !isFilePath(t.Path):
		return fmt.Errorf("a transfer needs a backupId and an absolute and clean path (was %q)", t.Path)
	case t.From != nil && (!t.Upload || t.Path != "" || len(t.From.Argv) == 0):
		return errors.New("a transfer from a command needs argv, and must be an upload without a path")
	}
	return checkTimeout(t.TimeoutSeconds)
}

// Downloads returns the id of the backup that a step may read, or "".
func (s Step) Downloads() string {
	if s.Transfer != nil && !s.Transfer.Upload {
		return s.Transfer.BackupID
	}
	if s.Command != nil {
		for _, v := range s.Command.Env {
			if id, ok := strings.CutPrefix(v, BackupVariable+"="); ok {
				return id
			}
		}
	}
	return ""
}
