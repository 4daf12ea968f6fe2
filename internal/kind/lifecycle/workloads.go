package lifecycle

import (
	_ "embed"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A task that takes nodes away or restarts them asks the leader twice which of the users' workloads do not run: before
// it drains a node, and when all nodes work again. It warns of those that only the second answer has.

//go:embed workloads.sh
var workloadsScript string

const (
	stepWorkloadsBefore = "workloads-before"
	stepWorkloadsAfter  = "workloads-after"

	// workloadsWait is how many seconds the workloads get to start, and listTimeout how long one answer may take on top.
	workloadsWait, listTimeout = 90, 60
)

type census struct{ *Cluster }

// applies reports whether the cluster has a task, and a leader that can list its workloads.
func (c census) applies() bool {
	spec := c.View.Cluster
	return c.ListsWorkloads && spec.TaskID != "" && c.Control.Responsive() && c.Control.Leader.Node.Report.HasLanes()
}

// isUnnoted reports whether the first answer is still to come. After a restore or a recovery, it would be about the damage.
func (c census) isUnnoted() bool {
	spec := c.View.Cluster
	return c.applies() && spec.Workloads == nil && spec.State != model.ClusterCreating && spec.Restore == nil && spec.Recovery == nil
}

func (c census) disrupts() bool {
	return len(c.Surplus) > 0 || c.isUpgrading() || c.Control.Leader.ToldTo(stepWorkloadsBefore)
}

// CheckWorkloads extends the leader's plan, which must be complete otherwise. list is a command that prints a line
// for each of the users' workloads that does not run.
func CheckWorkloads(c *Cluster, d *kind.Decision, list []string) {
	survey, spec := census{c}, c.View.Cluster
	if !survey.applies() || len(c.Control.Leader.Plan.Steps) == 0 {
		return
	}

	restoresOnlyObjects := spec.Restore != nil && spec.VolumesTaskID == "" // or pods would wait for their volumes

	switch noted := spec.Workloads; {
	case survey.isUnnoted():
		if !survey.disrupts() {
			return
		}
		if idle, answered := survey.ask(stepWorkloadsBefore, "Note which workloads run", 0, nil, list); answered {
			d.Workloads, c.awaitsWorkloads = &model.WorkloadCheck{Idle: idle}, true
		}
	case noted == nil && (restoresOnlyObjects || spec.Recovery != nil):
		d.Workloads, c.awaitsWorkloads = &model.WorkloadCheck{}, true
	case noted != nil && noted.TaskID != spec.TaskID && c.isComplete() && !c.Restoring:
		if stopped, answered := survey.ask(stepWorkloadsAfter, "Wait for the workloads", workloadsWait, noted.Idle, list); answered {
			d.Workloads = &model.WorkloadCheck{Idle: noted.Idle, TaskID: spec.TaskID, Stopped: stopped}
		}
	}
}

// ask gives the leader a step, and holds the task until it has tried that. A failure counts as an empty answer, because the
// task must not depend on it.
func (c census) ask(id, title string, seconds int, excused, list []string) (names []string, answered bool) {
	leader := c.Control.Leader
	step := plan.Step{ID: id, Title: title, Command: &plan.Command{
		Argv:  slices.Concat([]string{"sh", "-c", workloadsScript, "sh", strconv.Itoa(seconds)}, list),
		Stdin: []byte(strings.Join(excused, "\n") + "\n"), Env: []string{"TASK=" + c.View.Cluster.TaskID},
		Report: true, TimeoutSeconds: seconds + listTimeout,
	}}
	leader.Append(nodestate.LaneWorkloads, step)

	if !leader.hasTried(step) {
		c.awaitsWorkloads = true
		return nil, false
	}
	for line := range strings.Lines(leader.Node.Report.Result(id).Output) {
		if line = strings.TrimSpace(line); line != "" && len(names) < model.MaxIdleWorkloads {
			names = append(names, model.ClipBytes(line, model.MaxWorkloadName))
		}
	}
	return names, true
}
