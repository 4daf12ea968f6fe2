package clusters

import "github.com/pleiad/pleiad/internal/model"

// recordWorkloads stores what a decision has learned about the users' workloads, if anything. The task warns of those that have stopped.
func recordWorkloads(cl *model.Cluster, task *model.Task, check *model.WorkloadCheck) {
	isRepeated := cl.Workloads != nil && cl.Workloads.TaskID == task.ID
	if check == nil || isRepeated {
		return
	}

	cl.Workloads = check
	if warning := check.Warning(); warning != nil {
		task.Steps[0].Warnings = append(task.Steps[0].Warnings, *warning)
	}
}
