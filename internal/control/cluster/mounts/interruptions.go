package mounts

import (
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// RetryInterval is the pause before a job that was interrupted starts again.
	RetryInterval = 15 * time.Second
	// disruptionLimit is how long a job waits for a node that is down or leaving without a task, which would end by itself.
	disruptionLimit = 30 * time.Minute
)

// ofNodes are the errors that a job gets if a node goes down, leaves or has yet to join.
var ofNodes = []model.Code{
	model.CodeNodeNotReporting, model.CodeNodeStepFailed, model.CodeConcurrentTask, model.CodeVMNotFound, model.CodeInvalidVMState,
}

// unlessGone returns the failure of a call, or else says that its node has left. The operation that has removed it may be over.
func (j Job) unlessGone(node *model.VM, failure error) error {
	if now, err := store.VMs.Get(j.Store, node.ID); err == nil && !now.Deleting {
		return failure
	}

	return model.Errorf(model.CodeVMNotFound, "node %s has left the cluster", node.Name).WithAction("try again")
}

// IsInterrupted reports whether a failure may come from an operation that is changing the cluster's nodes. The job then starts again.
func (j Job) IsInterrupted(failure error) bool {
	cause, isForUsers := errors.AsType[*model.Error](failure)
	cl, err := store.Clusters.Get(j.Store, j.ClusterID)
	if !isForUsers || err != nil || !slices.Contains(ofNodes, cause.Code) {
		return false
	}

	if waitsForBackup := cl.Backup != nil && cl.Backup.Last; waitsForBackup || cl.State == model.ClusterPendingDelete {
		return false
	}
	if cause.Code == model.CodeVMNotFound { // the next attempt takes another node
		return true
	}
	if task, err := store.Tasks.Get(j.Store, cl.TaskID); err == nil && !task.State.Finished() {
		return true
	}

	return slices.ContainsFunc(cl.Disruptions, func(d model.Disruption) bool {
		return j.Now()-d.StartedTime < disruptionLimit.Milliseconds()
	})
}
