package lifecycle

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/kind/programs"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// watch adds the observation of its disks and programs to a node that serves or is observed. A leader that is
// at its limit of observations does without for that time.
func (n *Node) watch(software Software, settled bool) {
	serving := settled && n.Wanted && n.Up
	switch others := len(n.Plan.Observe); {
	case others == 0 && !serving, others == plan.MaxObservations:
	case n.Wanted:
		disks := diskspace.Observation(n.Spec.Workload, n.Spec.DataDisk.Path)
		n.Plan.Observe = append(n.Plan.Observe, programs.Watch(disks, software.Programs(n)))
	case n.Observes(diskspace.ObservationID): // a surplus node needs no new plan for this
		told := n.Node.Plan.Observe
		n.Plan.Observe = append(n.Plan.Observe, told[slices.IndexFunc(told, isDiskObservation)])
	}
}

// restarts returns the programs that a node has restarted. It is empty unless the node reports.
func (n *Node) restarts() []model.ProgramRestarts {
	return programs.Restarts(n.Look(diskspace.ObservationID).Output)
}

func (n *Node) firstCrash(software Software) *programs.Crash {
	restarts := n.restarts()
	if len(restarts) == 0 {
		return nil
	}
	return programs.FirstCrash(software.Programs(n), restarts)
}

func isDiskObservation(o plan.Observation) bool { return o.ID == diskspace.ObservationID }

// diskConditions returns the condition about the disks of the nodes that report. Other conditions
// name the silent ones.
func (c assessor) diskConditions() []model.Condition {
	watched := c.Wanted.Where(func(n *Node) bool { return HasReported(n) && n.Observes(diskspace.ObservationID) })
	if watched.Any((*Node).alive) {
		watched = watched.Where((*Node).alive)
	}
	var short []diskspace.Shortage
	for _, n := range watched {
		short = append(short, diskspace.Shortages(n.Spec.Name, n.Look(diskspace.ObservationID).Output)...)
	}
	cond, sight := diskspace.Condition(short), watched.WorstSight(diskspace.ObservationID)
	if len(short) > 0 {
		return []model.Condition{cond}
	}
	if len(watched) == 0 {
		sight.Failure = noObserver
	}
	return c.Observed(cond.Type, sight, func(string) model.Condition { return cond })
}
