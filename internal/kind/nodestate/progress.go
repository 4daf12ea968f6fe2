package nodestate

import (
	"fmt"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Activity describes what the node is doing. idle is the description after all its steps are
// done, e.g. "is done".
func (s *State) Activity(idle string) string {
	name := s.Spec.Name
	switch {
	case s.Node == nil:
		return name + " has not been created yet"
	case s.Node.VM.State != model.VMStarted:
		return name + " is starting"
	case s.Node.Report == nil:
		return name + " has not reported yet"
	case len(s.Plan.Steps) == 0:
		return name + " is waiting for its plan"
	}
	i := s.current()
	if i < 0 {
		return name + " " + idle
	}
	at := name + ": " + s.Plan.Steps[i].Title
	switch r := s.result(i); {
	case s.failing(i) && isPatient(s.Plan.Steps[i]):
		return at + ": " + OwnWords(r.Error)
	case r != nil && r.State == plan.StepFailed:
		return fmt.Sprintf("%s: attempt %d failed: %s", at, r.Attempts, r.Error)
	case r != nil && r.Attempts > 1 && r.Error != "":
		return fmt.Sprintf("%s: attempt %d after a failure: %s", at, r.Attempts, r.Error)
	default:
		return at
	}
}

// Progress returns the progress of an operation that is first queued, then started, then
// completed. A queued operation has no message.
func Progress(started, done bool, message string) kind.Progress {
	switch {
	case done:
		return kind.Progress{State: model.TaskCompleted, Message: message}
	case started:
		return kind.Progress{State: model.TaskStarted, Message: message}
	default:
		return kind.Progress{State: model.TaskQueued}
	}
}

// CountCondition returns a condition that is true if n equals total. what completes the message
// "2 of 3 …", e.g. "nodes are Ready".
func CountCondition(condition string, n, total int, what string) model.Condition {
	c := model.Condition{Type: condition, Status: "False", Reason: "Waiting", Message: fmt.Sprintf("%d of %d %s", n, total, what)}
	if n == total {
		c.Status, c.Reason = "True", "AllNodes"
	}
	return c
}

// FormatMinutes formats a duration in minutes.
func FormatMinutes(d time.Duration) string {
	if n := int(d.Minutes()); n != 1 {
		return fmt.Sprintf("%d minutes", n)
	}
	return "1 minute"
}

// Failure returns why the node cannot finish its plan without help, or nil. If replaceable is
// set, silence is not a failure because the node will be replaced. next is what to do after
// fixing a failed step, e.g. "resume the cluster".
func (s *State) Failure(replaceable bool, next string) *model.Error {
	name, vm := s.Spec.Name, s.Node.VM
	if vm.State == model.VMError {
		cause := vm.Error
		if cause == nil {
			cause = model.Errorf(model.CodeHypervisorError, "the hypervisor gave no reason")
		}
		err := *cause
		err.Message = fmt.Sprintf("node %s: %s", name, cause.Message)
		return &err
	}
	isOverdue := s.Health.overdue() >= BootTime(s.Health.node.BootsSlowly)
	if silence := s.Health.Silence(); vm.State == model.VMStarted && isOverdue && !replaceable {
		if fault := s.Health.HostFault(); fault != "" {
			return model.Errorf(model.CodeHypervisorError, "%s", fault).With("node", name).
				WithAction("ask an operator to remove the cause on the host, and %s", next)
		}

		what := "has not reported for"
		if s.Node.Report == nil {
			what = "has started, but has not reported for"
		}
		return model.Errorf(model.CodeNodeNotReporting, "node %s %s %s", name, what, FormatMinutes(silence)).
			With("node", name).
			WithAction("an owner of the cluster can check on the console of VM %s on host %s whether it can reach this server's advertised address", vm.ID, vm.Host)
	}
	for _, i := range s.pending() {
		if r := s.result(i); r != nil && r.State == plan.StepFailed {
			if err := s.stepFailure(s.Plan.Steps[i], r, next); err != nil {
				return err
			}
		}
	}
	return nil
}

// stepFailure returns an error if a step that has failed is out of attempts, or out of time.
func (s *State) stepFailure(step plan.Step, r *plan.StepResult, next string) *model.Error {
	failure := func() *model.Error { return s.Node.Report.Failure(s.Spec.Name, plan.Plan{Steps: []plan.Step{step}}) }
	timeout, told := s.Health.view.Cluster.DrainTimeout(), s.Node.Plan
	// The attempts may have been reset, although the node's report does not show this yet.
	retried := func() bool { return told == nil || told.Retry != s.Plan.Retry || s.Node.Report.PlanHash != told.Hash() }
	switch {
	case isPatient(step) && s.Clock.Age(step) >= timeout:
		return failure().WithAction("it has waited for %s, and keeps trying; remove the obstacle, or %s", timeout, next)
	case !isPatient(step) && r.Attempts >= maxAttempts && !retried():
		return failure().WithAction("%d attempts failed; fix the cause, then %s; an owner of the cluster can read more on the node's console", r.Attempts, next)
	}
	return nil
}
