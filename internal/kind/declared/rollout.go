package declared

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Each node's plan records the values of the settings that can change. A node keeps them in all its
// files and scripts until lifecycle.Rollout lets it take the cluster's.

const (
	stepSettings = lifecycle.StepSettings
	stepConfirm  = lifecycle.StepConfirm
	// recordPrefix starts the names of the variables that hold the values in stepSettings.
	recordPrefix = "SETTING_"
)

// rollout says which settings the nodes have in one decision.
type rollout struct {
	lifecycle.Rollout
	c *cluster
	// kept has the values of the nodes that do not get the cluster's yet.
	kept map[*node]map[string]string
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
	o.Rollout = lifecycle.NewRollout(c.Cluster, current, func(n *node) bool { return o.kept[n] != nil })

	if small := c.All.First(o.isTooSmall); small != nil {
		o.postponed = true
		for _, n := range c.Wanted.Where(hasAddress) { // a successor must match the other nodes
			if !n.ToldTo(stepSettings) && o.fits(n, o.kept[small]) {
				o.kept[n] = o.kept[small]
			}
		}
		return o
	}
	for _, n := range o.Advance(c.restoring(), o.needsRestart) {
		delete(o.kept, n)
	}
	return o
}

func (o rollout) underWay() bool { return !o.postponed && o.UnderWay() }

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
	for _, s := range o.c.roleOf(n).kind.changeable {
		if nodestate.Variable(record, recordPrefix+s.Name) != cmp.Or(o.c.View.Cluster.Settings[s.Name], s.Default) {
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
	return operator{o.c.kind}.fit(&spec, o.c.kind.spec.settable().SettingsIn(values), o.c.facts(n), n.Node.VM.Flavor) == nil
}

// steps returns the step that records a node's values and applies new ones, and the step that then
// waits until the node serves. Each may be empty.
func (o rollout) steps(n *node, in scope) (apply, confirm []plan.Step) {
	r, values := o.c.roleOf(n), o.kept[n]
	takesNew := values == nil && len(o.changesOf(n)) > 0
	if n.ToldTo(stepSettings) && !takesNew || len(r.kind.changeable) == 0 {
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
	for _, s := range r.kind.spec.settable().SettingsIn(values) {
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
	if o.c.View.Cluster.Update != nil && o.c.Wanted.Any(recovering) {
		d.Ready = false
	}
	if !o.postponed {
		o.Report(d)
	}
}

// recovering reports whether a node's trouble is so recent that its next check may find it gone. The
// restart of a primary troubles the others for a moment.
func recovering(n *node) bool {
	return n.Unhealthy() && n.TroubledFor() < 2*lifecycle.ObserveEvery*time.Second
}
