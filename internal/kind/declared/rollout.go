package declared

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// Each node's plan records the values of the settings that can change. A node keeps them in all its
// files and scripts until it is its turn to take the cluster's. So a bad value reaches only one node,
// and a rollback is a change like any other.

const (
	stepSettings = "settings"
	stepConfirm  = "confirm-settings"
	// recordPrefix starts the names of the variables that hold the values in stepSettings.
	recordPrefix = "SETTING_"
	// confirmWithin is how long a node gets to serve again after it has applied new values.
	confirmWithin = 2 * time.Minute
	// applyAttempts is lower than for other steps, because the node may be down meanwhile.
	applyAttempts = 3
)

// rollout says which settings the nodes have in one decision.
type rollout struct {
	c *cluster
	// kept has the values of the nodes that do not get the cluster's yet.
	kept map[*node]map[string]string
	// behind are the wanted nodes whose plans had other values than the cluster, and busy those that
	// have not confirmed theirs.
	behind, busy nodeList
	// postponed is set while nodes that are too small for the values are being replaced.
	postponed bool
}

func newRollout(c *cluster) rollout {
	o := rollout{c: c, kept: map[*node]map[string]string{}}
	for _, n := range c.All.Where(hasAddress) {
		if len(o.changesOf(n)) > 0 {
			o.kept[n] = o.valuesOf(n)
		}
	}
	current := c.Wanted.Where(func(n *node) bool { return n.ToldTo(stepSettings) && hasAddress(n) && !n.Health.Outdated() })
	o.behind, o.busy = current.Where(func(n *node) bool { return o.kept[n] != nil }), current.Where(unconfirmed)

	if small := c.All.First(o.isTooSmall); small != nil {
		o.postponed = true
		for _, n := range c.Wanted.Where(hasAddress) { // a successor must match the other nodes
			if !n.ToldTo(stepSettings) && o.fits(n, o.kept[small]) {
				o.kept[n] = o.kept[small]
			}
		}
		return o
	}
	for _, n := range o.next() {
		delete(o.kept, n)
	}
	return o
}

func (o rollout) underWay() bool { return !o.postponed && len(o.behind)+len(o.busy) > 0 }

func unconfirmed(n *node) bool { return n.ToldTo(stepConfirm) && !n.Did(stepConfirm) }

// applying reports whether a node is making its first attempt at new values.
func applying(n *node) bool {
	r := n.Node.Report.Result(stepSettings)
	return r != nil && r.State == plan.StepRunning && r.Error == ""
}

// changesOf returns the settings whose values differ between a node's last plan and the cluster.
func (o rollout) changesOf(n *node) (changes []model.ClusterSetting) {
	record := n.Told(stepSettings)
	if record == nil {
		return nil
	}
	for _, s := range o.c.roleOf(n).kind.spec.Settings {
		if s.Changeable() && nodestate.Variable(record, recordPrefix+s.Name) != cmp.Or(o.c.View.Cluster.Settings[s.Name], s.Default) {
			changes = append(changes, s)
		}
	}
	return changes
}

// valuesOf returns all settings as a node's last plan has them.
func (o rollout) valuesOf(n *node) map[string]string {
	values := map[string]string{}
	maps.Copy(values, o.c.View.Cluster.Settings)
	for _, s := range o.changesOf(n) {
		values[s.Name] = nodestate.Variable(n.Told(stepSettings), recordPrefix+s.Name)
	}
	return values
}

func (o rollout) needsRestart(n *node) bool {
	return slices.ContainsFunc(o.changesOf(n), func(s model.ClusterSetting) bool { return s.Change == model.ChangeRestart })
}

func (o rollout) isTooSmall(n *node) bool {
	spec := o.c.View.Cluster
	return o.kept[n] != nil && spec.ChangesFlavorOf(n.Node.VM) && !o.fits(n, spec.Settings)
}

func (o rollout) fits(n *node, values map[string]string) bool {
	spec := *o.c.View.Cluster
	spec.Settings = values
	return operator{o.c.kind}.fit(&spec, o.c.kind.spec.Settings, o.c.facts(n), n.Node.VM.Flavor) == nil
}

// next returns the nodes whose turn begins now.
func (o rollout) next() nodeList {
	c, update := o.c, o.c.View.Cluster.Update
	rollingBack := update != nil && update.RollingBack
	if failed := o.behind.Where(func(n *node) bool { return unconfirmed(n) || rollingBack && !n.Member }); len(failed) > 0 {
		return failed
	}
	if len(o.behind) == 0 || len(o.busy) > 0 || c.restoring() {
		return nil
	}
	able := o.behind.Where(func(n *node) bool { return n.Health.Responsive() && !n.Symptoms.Working })
	// A node that does not serve costs nothing, and the new values may be what mends it.
	if n := able.First((*node).Unhealthy); n != nil {
		return nodeList{n}
	}
	atRest := len(c.Surplus) == 0 && c.Wanted.Every(lifecycle.IsMember)
	n := able.NextInTurn(lifecycle.IsMember)
	if !atRest || n == nil || o.needsRestart(n) && !c.canSpare(n) {
		return nil
	}
	return nodeList{n}
}

// steps returns the step that records a node's values and applies new ones, and the step that then
// waits until the node serves. Each may be empty.
func (o rollout) steps(n *node, in scope) (apply, confirm []plan.Step) {
	r, values := o.c.roleOf(n), o.kept[n]
	takesNew := values == nil && len(o.changesOf(n)) > 0
	if n.ToldTo(stepSettings) && !takesNew || !slices.ContainsFunc(r.kind.spec.Settings, model.ClusterSetting.Changeable) {
		return told(n, stepSettings), told(n, stepConfirm)
	}
	if values == nil {
		values = o.c.View.Cluster.Settings
	}
	step := (*script)(nil).step(in, stepSettings, "Record the settings")
	started := takesNew && admitted(n)
	if started {
		step = n.Clock.Timed(applyStep(r, in, o.needsRestart(n)), 0)
	}
	for _, s := range r.kind.spec.Settings {
		if s.Changeable() {
			step = nodestate.WithVariable(step, recordPrefix+s.Name, cmp.Or(values[s.Name], s.Default))
		}
	}
	if started {
		confirm = []plan.Step{r.servesAgain(in, stepConfirm, "SETTINGS="+step.Hash())}
	}
	return []plan.Step{step}, confirm
}

// applyStep makes running services take new values. It precedes the role's reload or restart, which
// may need services that a bad value has stopped.
func applyStep(r *role, in scope, restart bool) plan.Step {
	step, change := r.Apply.step(in, stepSettings, "Apply the new settings"), model.ChangeReload
	if restart {
		change = model.ChangeRestart
	}
	switch units := r.units(in); {
	case r.Apply != nil:
		step.Command.Argv = append(step.Command.Argv, string(change))
	case restart && r.Restart == nil && len(units) > 0:
		const code = `systemctl reset-failed "$@"; systemctl restart "$@"`
		step.Command, step.LogUnits = &plan.Command{Argv: shell(code, units...), TimeoutSeconds: defaultTimeout}, in.logs
	}
	return step
}

// report adds the progress to a decision, and fails an update whose values do not come up.
func (o rollout) report(d *kind.Decision) {
	c := o.c
	if c.View.Cluster.Update != nil && c.Wanted.Any(recovering) {
		d.Ready = false
	}
	if !o.underWay() {
		return
	}
	left := c.Wanted.Where(func(n *node) bool { return slices.Contains(o.behind, n) || slices.Contains(o.busy, n) })
	message := fmt.Sprintf("%d of %d nodes have the settings", len(c.Wanted)-len(left), len(c.Wanted))
	if n := left.First(func(n *node) bool { return o.kept[n] == nil }); n != nil {
		message += "; " + c.Activity(n)
	} else {
		message += "; waiting until all nodes work"
	}
	d.Progress[kind.StepUpdateNodes] = nodestate.Progress(true, false, message)

	if update := c.View.Cluster.Update; update == nil || update.RollingBack || d.Failed != nil {
		return
	}
	for _, n := range o.busy.Where(func(n *node) bool { return !slices.Contains(o.behind, n) }) {
		d.Failed = cmp.Or(d.Failed, o.failureOf(n))
	}
}

// recovering reports whether a node's trouble is so recent that its next check may find it gone. The
// restart of a primary troubles the others for a moment.
func recovering(n *node) bool {
	return n.Unhealthy() && n.TroubledFor() < 2*lifecycle.ObserveEvery*time.Second
}

// failureOf returns why a node cannot take the values in its plan, or nil.
func (o rollout) failureOf(n *node) *model.Error {
	if r := n.FailedStep(); r != nil && r.ID == stepSettings && r.Attempts >= applyAttempts {
		return n.Node.Report.Failure(n.Spec.Name, plan.Plan{Steps: told(n, stepSettings)})
	}
	if !overdue(n) {
		return nil
	}
	return model.Errorf(model.CodeNodeStepFailed, "node %s does not serve with the new settings: %s",
		n.Spec.Name, cmp.Or(n.Symptoms.Cause, o.c.Activity(n))).With("node", n.Spec.Name)
}

// overdue reports whether a node has had enough time for new values, and is not loading its data.
func overdue(n *node) bool {
	step := n.Told(stepSettings)
	allowed := time.Duration(step.Command.TimeoutSeconds) * time.Second
	if n.Did(stepSettings) {
		r := n.Node.Report.Result(stepSettings)
		allowed = time.Duration(r.Ended-r.Started) * time.Millisecond
	}
	return !n.Symptoms.Working && n.Clock.Age(*step) > allowed+confirmWithin
}
