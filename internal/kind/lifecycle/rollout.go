package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Ids of the steps with which a node takes new settings.
const (
	// StepSettings is a command that records the node's values, and applies new ones. In that case it is Timed.
	StepSettings = "settings"
	// StepConfirm then waits until the node serves.
	StepConfirm = "confirm-settings"
)

const (
	// confirmWithin is how long a node gets to serve again after it has applied new values.
	confirmWithin = 2 * time.Minute
	// applyAttempts is lower than for other steps, because the node may be down meanwhile.
	applyAttempts = 3
)

// Rollout brings one node after another to the cluster's settings. A node keeps its values until it is
// its turn. So a bad value reaches only one node, and a rollback is a change like any other.
type Rollout struct {
	c *Cluster
	// Behind are the nodes whose plans had other values than the cluster, and Busy those that have not
	// confirmed theirs.
	Behind, Busy Nodes
	// taking are those of Behind that get the cluster's values in this decision.
	taking Nodes
}

// NewRollout returns the rollout to some of the wanted nodes. differs reports whether a node's last plan
// has other values than the cluster.
func NewRollout(c *Cluster, nodes Nodes, differs func(*Node) bool) Rollout {
	isBusy := func(n *Node) bool { return unconfirmed(n) || crashesWithUpdate(c.View, n) }
	return Rollout{c: c, Behind: nodes.Where(differs), Busy: nodes.Where(isBusy)}
}

// crashesWithUpdate reports whether a program keeps crashing on a node that has taken the values of the running
// update. It may have served for a moment, and so confirmed them.
func crashesWithUpdate(v *kind.View, n *Node) bool {
	update, step := v.Cluster.Update, n.Told(StepSettings)
	if n.Crash == nil || update == nil || update.RollingBack || update.StartedTime == 0 || !n.ToldTo(StepConfirm) || step == nil {
		return false
	}
	return v.Now-n.Clock.Age(*step).Milliseconds() >= update.StartedTime
}

func unconfirmed(n *Node) bool { return n.ToldTo(StepConfirm) && !n.Did(StepConfirm) }

// UnderWay reports whether a node has yet to serve with the cluster's values.
func (o *Rollout) UnderWay() bool { return len(o.Behind)+len(o.Busy) > 0 }

// Advance returns the nodes whose turn begins now. While the rollout is paused, those are only the nodes
// on which other values have failed. restarts reports whether a node stops serving while it takes its values.
func (o *Rollout) Advance(paused bool, restarts func(*Node) bool) Nodes {
	claim := Claim{Operation: model.OpUpdateCluster, Reason: "it restarts with other settings", Steps: []string{StepSettings, StepConfirm}}

	o.taking = o.Behind.Where(func(n *Node) bool { return unconfirmed(n) || o.RollingBack() && !n.Member })
	if len(o.taking) == 0 && len(o.Behind) > 0 && len(o.Busy) == 0 && !paused {
		o.taking = o.next(func(n *Node) bool { return !restarts(n) || o.c.Budget.Allows(n, claim) })
	}

	for _, n := range o.taking.Where(IsMember).Where(restarts) {
		o.c.Budget.Grant(n, claim)
	}
	return o.taking
}

// RollingBack reports whether the nodes are returning to their previous values.
func (o *Rollout) RollingBack() bool {
	update := o.c.View.Cluster.Update
	return update != nil && update.RollingBack
}

func (o *Rollout) next(canSpare func(*Node) bool) Nodes {
	able := o.Behind.Where(func(n *Node) bool { return n.Health.Responsive() && !n.Symptoms.Working })
	// A node that does not serve costs nothing, and the new values may be what mends it.
	if n := able.First((*Node).Unhealthy); n != nil {
		return Nodes{n}
	}
	if n := able.Where(hasCrash).First(canSpare); n != nil { // likewise, and a replacement may be waiting for it
		return Nodes{n}
	}
	atRest := len(o.c.Surplus) == 0 && o.c.Wanted.Every(IsMember)
	if n := able.NextInTurn(IsMember); atRest && n != nil && canSpare(n) {
		return Nodes{n}
	}
	return nil
}

// Report adds the progress to a decision, and fails an update whose values do not come up.
func (o *Rollout) Report(d *kind.Decision) {
	if !o.UnderWay() {
		return
	}
	c := o.c
	confirming := o.Busy.Where(func(n *Node) bool { return !slices.Contains(o.Behind, n) })
	message := fmt.Sprintf("%d of %d nodes have the settings", len(c.Wanted)-len(o.Behind)-len(confirming), len(c.Wanted))
	if working := slices.Concat(o.taking, confirming); len(working) > 0 {
		message += "; " + o.activity(working[0])
	} else {
		message += "; waiting until all nodes work"
	}
	d.Progress[kind.StepUpdateNodes] = nodestate.Progress(true, false, message)

	if c.View.Cluster.Update == nil || o.RollingBack() {
		return
	}
	for _, n := range confirming {
		d.Failed = cmp.Or(d.Failed, o.failureOf(n))
	}
}

func (o *Rollout) activity(n *Node) string {
	if n.Crash != nil && n.AllDone() {
		return n.Crash.On(n.Spec.Name)
	}
	return o.c.Activity(n)
}

// failureOf returns why a node cannot take the values in its plan, or nil.
func (o *Rollout) failureOf(n *Node) *model.Error {
	if r := n.FailedStep(); r != nil && r.ID == StepSettings && r.Attempts >= applyAttempts {
		return n.Node.Report.Failure(n.Spec.Name, plan.Plan{Steps: []plan.Step{*n.Told(StepSettings)}})
	}
	if !lateWithSettings(n) {
		return nil
	}
	if n.Crash != nil {
		return NotServing(n, n.Crash.String())
	}
	return NotServing(n, cmp.Or(n.Symptoms.Cause, o.c.Activity(n)))
}

// NotServing returns the error for a node that its new settings keep from working.
func NotServing(n *Node, cause string) *model.Error {
	return model.Errorf(model.CodeNodeStepFailed, "node %s does not serve with the new settings: %s", n.Spec.Name, cause).With("node", n.Spec.Name)
}

// lateWithSettings reports whether a node has had enough time for new values, and is not loading its data.
func lateWithSettings(n *Node) bool {
	step := n.Told(StepSettings)
	allowed := time.Duration(step.Command.TimeoutSeconds) * time.Second
	if n.Did(StepSettings) {
		r := n.Node.Report.Result(StepSettings)
		allowed = time.Duration(r.Ended-r.Started) * time.Millisecond
	}
	return !n.Symptoms.Working && n.Clock.Age(*step) > allowed+confirmWithin
}
