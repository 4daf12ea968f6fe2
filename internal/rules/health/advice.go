package health

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Severity says whether a finding needs attention.
type Severity = model.HealthSeverity

// Severities. A cluster that has only notes is healthy.
const (
	Problem = model.HealthProblem
	Note    = model.HealthNote
)

const (
	actionRepair = "run 'pleiad cluster trigger-maintenance CLUSTER' if Pleiad does not repair it within a few minutes"
	actionNodes  = "see the nodes with 'pleiad cluster list-vms CLUSTER'; Pleiad repairs or replaces those that stay down"
	actionBackUp = "run 'pleiad cluster backup create CLUSTER'"
)

// SeverityOf returns what it means if a type of condition is not True. Unknown types are problems.
func SeverityOf(conditionType string) Severity {
	if typeOf(conditionType).IsNote {
		return Note
	}
	return Problem
}

// Rate is like SeverityOf, but also considers the status and the reason.
func Rate(c model.Condition) Severity {
	if c.Status == Unknown && c.Reason == model.ReasonNotTested {
		return Note
	}
	return SeverityOf(c.Type)
}

// ActionOf returns what to do about a condition that is not True: its own action, or else a default.
func ActionOf(cl *model.Cluster, c model.Condition) string {
	if c.AwaitsFirstBackup() {
		return cmp.Or(c.Action, named(cl, actionBackUp))
	}
	return cmp.Or(c.Action, named(cl, cmp.Or(typeOf(c.Type).Action, actionRepair)))
}

func named(cl *model.Cluster, action string) string {
	return strings.ReplaceAll(action, " CLUSTER", " "+cl.Name)
}

var backupCommand = regexp.MustCompile(`run '[^']*` + model.NewestBackup + `'`)

// withBackup names a cluster's newest backup in an action that needs it. backup is nil if there is none.
func withBackup(action string, backup *model.ClusterBackup) string {
	switch {
	case !strings.Contains(action, model.NewestBackup):
		return action
	case backup == nil:
		return backupCommand.ReplaceAllString(action, "create a new cluster, because this one has no backup")
	}
	return strings.ReplaceAll(action, model.NewestBackup, backup.ID)
}

// NewestBackup returns the newest of a cluster's complete backups, or nil.
func NewestBackup(cl *model.Cluster, backups []*model.ClusterBackup) (newest *model.ClusterBackup) {
	for _, b := range backups {
		if b.ClusterID == cl.ID && b.State == model.StateReady && (newest == nil || b.CreatedTime > newest.CreatedTime) {
			newest = b
		}
	}
	return newest
}
