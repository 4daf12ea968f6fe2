package restoretests

import (
	"fmt"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// firstAfter is the time from the creation of a cluster to its first test.
	firstAfter = time.Hour
	// retryAfter follows a test that has not passed. A test that is due and cannot begin is reported after that time too.
	retryAfter = 24 * time.Hour
	// restartAfter keeps a busy cluster from starting one test after another.
	restartAfter = 5 * time.Minute
)

// dueTime returns when a cluster with scheduled tests needs the next one.
func dueTime(cl *model.Cluster) time.Time {
	since, wait := cl.RestoreTests.EndedTime, cl.RestoreTestInterval()
	switch {
	case since == 0:
		since, wait = cl.CreatedTime, min(wait, firstAfter)
	case since != cl.RestoreTests.PassedTime:
		wait = min(wait, retryAfter)
	}
	return time.UnixMilli(since).Add(wait)
}

// conclude records the result of a test in its cluster. It returns the error for the test's task, or nil.
func conclude(cl *model.Cluster, backup string, result kind.TestResult, now int64) *model.Error {
	cond := model.Condition{Type: model.ConditionRestoreTested, Time: now}
	cause, code := model.ClipBytes(result.Message, 400), model.CodeStateError

	switch result.State {
	case kind.TestPassed:
		seconds := max(int(result.Took.Round(time.Second).Seconds()), 1)
		cl.RestoreTests.PassedTime, cl.RestoreTests.PassedSeconds, cl.RestoreTests.PassedBackup = now, seconds, backup
		cond.Status, cond.Reason = "True", "Passed"
		cond.Message = fmt.Sprintf("backup %s was restored in %s", backup, time.Duration(seconds)*time.Second)
	case kind.TestFailed:
		cond.Status, cond.Reason, code = "False", "Failed", model.CodeNodeStepFailed
		cond.Message = fmt.Sprintf("backup %s cannot be restored: %s", backup, cause)
		cond.Action = fmt.Sprintf("run 'pleiad cluster backup create %[1]s', and then 'pleiad cluster backup test %[1]s'", cl.Name)
	case kind.TestImpossible:
		cond.Status, cond.Reason, cond.Message = "Unknown", model.ReasonNotTested, "not tested: "+cause
		cond.Action = fmt.Sprintf("remove the cause, as with 'pleiad cluster update %[1]s --data-disk-size GB', "+
			"or try a backup with 'pleiad cluster create --from-backup %[1]s'", cl.Name)
		if model.ConditionOf(cl.Conditions, cond.Type).Status == "False" {
			cond.Status, cond.Message = "False", "not tested since a restore has failed: "+cause
		}
	default:
		return interruption(cause)
	}

	cl.RestoreTests.EndedTime, cl.Conditions = now, model.SetCondition(cl.Conditions, cond)
	if result.State == kind.TestPassed {
		return nil
	}
	return model.Errorf(code, "%s", cond.Message).WithAction("%s", cond.Action)
}
