package declared

import (
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// resetActions returns the actions that a kind gets for its roles with the remedy reset.
func resetActions(s *spec) []actionSpec {
	var roles []string
	for _, r := range s.Roles {
		if r.canReset() {
			roles = append(roles, r.Name)
		}
	}
	if roles == nil {
		return nil
	}
	return []actionSpec{
		{Name: "start-over", Description: "Set a node's files aside, and copy the data from the other nodes.",
			Roles: roles, NeedsNode: true, steps: startOverSteps, obstacle: startOverObstacle},
		{Name: "delete-old-files", Description: "Delete the files that a node has set aside when it started over. You cannot undo it.",
			Destroys: "the files that were set aside",
			Roles:    roles, NeedsNode: true, steps: deleteOldFilesSteps, obstacle: deleteOldFilesObstacle},
	}
}

func startOverObstacle(c *cluster, n *node) string {
	switch {
	case !hasSource(c, n):
		return "no other healthy node has the data"
	case lifecycle.IsPrimary(n):
		return "it is the primary, so another node must take over first"
	case c.Wanted.Any(resetting):
		return "a node is already starting over"
	case !c.Budget.CouldSpare(n):
		return "the cluster would lose its quorum"
	}
	return ""
}

func startOverSteps(r *role, in scope, taskID string) []plan.Step {
	reset := r.resetStep(in)
	reset.ID, reset.Title = stepAction, "Set the data aside"
	return []plan.Step{
		{ID: "room-for-copy", Title: "Check the free space", Command: &plan.Command{Argv: diskspace.RoomForCopy(r.Disk.Path), TimeoutSeconds: resetTimeout}},
		reset,
		r.servesAgain(in, "copy-data", taskVariable+"="+taskID),
	}
}

func deleteOldFilesObstacle(c *cluster, n *node) string {
	if !c.works(n) && !hasSource(c, n) {
		return "no healthy node has the data, so these files may be the last copy"
	}
	return ""
}

func deleteOldFilesSteps(r *role, _ scope, _ string) []plan.Step {
	return []plan.Step{{ID: stepAction, Title: "Delete the old files",
		Command: &plan.Command{Argv: []string{"rm", "-rf", r.Disk.Path + "/.pleiad/damaged"}, TimeoutSeconds: resetTimeout}}}
}
