package kubernetes

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// All nodes first check new settings with their own programs and their own kernel. Then
// lifecycle.Rollout lets one after another take them. A node that has never had a setting has none of these steps.

// rollout says which settings the nodes have in one decision.
type rollout struct {
	lifecycle.Rollout
	c *lifecycle.Cluster
	// wanted has the cluster's values by the name of a group.
	wanted map[string]nodeSettings
	// kept has the values of the nodes that do not get the cluster's yet.
	kept map[*node]nodeSettings
}

func newRollout(c *lifecycle.Cluster) *rollout {
	o := &rollout{c: c, wanted: map[string]nodeSettings{}, kept: map[*node]nodeSettings{}}
	for _, group := range c.View.Cluster.GroupNames() {
		o.wanted[group] = newNodeSettings(kubesettings.OfGroup(c.View.Cluster, group))
	}
	// A node that has not joined serves nobody, so it waits for no turn.
	running := c.All.Where(func(n *node) bool { return n.Member && lifecycle.HasAddress(n) && n.Spec.Role != RoleEtcd })
	for _, n := range running.Where(o.differs) {
		o.kept[n] = toldSettings(n)
	}
	// A node that is about to be replaced leaves the new values to its successor.
	o.Rollout = lifecycle.NewRollout(c, running.Where(stays), o.differs)
	unchecked := !o.RollingBack() && o.Behind.Any(func(n *node) bool { return n.Health.Responsive() && !o.accepts(n) })
	for _, n := range o.Advance(unchecked, restartsPrograms) {
		delete(o.kept, n)
	}
	c.Reconfiguring = o.UnderWay()
	return o
}

func mayHaveStarted(n *node) bool { return n.ToldTo(stepKubelet) || n.ToldTo(stepInit) }

func stays(n *node) bool { return n.Wanted && !n.Health.AwaitsUpgrade() }

func (o *rollout) differs(n *node) bool { return recordOf(n) != o.wanted[n.Spec.Pool].record }

// restartsPrograms is false for a worker, whose pods outlive its kubelet.
func restartsPrograms(n *node) bool { return n.Spec.Role == RoleMaster }

// accepts reports whether a running node has checked the cluster's values in this task, and has room for its pods with them.
func (o *rollout) accepts(n *node) bool { return o.hasChecked(n) && o.shortage(n) == nil }

func (o *rollout) hasChecked(n *node) bool {
	return n.Did(stepCheck) && nodestate.Variable(n.Told(stepCheck), checkedVariable) == o.checkOf(n)
}

// checkOf identifies the task and the values that a result is about.
func (o *rollout) checkOf(n *node) string {
	return shortHash(o.c.View.Cluster.TaskID + o.wanted[n.Spec.Pool].record)
}

func (o *rollout) shortage(n *node) *model.Error {
	return checkRoom(n.Spec.Name, o.wanted[n.Spec.Pool].Kubelet, n.Node.Report.Result(stepCheck).Output)
}

// settingsOf returns the values that a node's plan gets.
func (o *rollout) settingsOf(n *node) nodeSettings {
	if kept, ok := o.kept[n]; ok {
		return kept
	}
	return o.wanted[n.Spec.Pool]
}

// steps returns the steps that must come before a node's programs start, and those that end its plan.
// img is needed only for a control plane node.
func (o *rollout) steps(n *node, img images) (first, last []plan.Step) {
	wanted := o.wanted[n.Spec.Pool]
	_, waits := o.kept[n]
	switch {
	case waits && stays(n) && !o.RollingBack():
		first = []plan.Step{nodestate.WithVariable(wanted.checkStep(n, img), checkedVariable, o.checkOf(n))}
	case !n.Member && wanted.record != "":
		first = []plan.Step{wanted.checkStep(n, img)}
	}
	if waits || !o.differs(n) {
		return append(first, toldSteps(n, stepSettingsFiles, lifecycle.StepSettings)...), toldSteps(n, lifecycle.StepConfirm)
	}
	apply := wanted.applyStep()
	if mayHaveStarted(n) {
		apply = wanted.applyStep(wanted.restartsAfter(toldSettings(n), n.Spec.Role, len(o.c.Control.Nodes) > 1)...)
	}
	if n.Member {
		apply = n.Clock.Timed(apply, 0)
		last = []plan.Step{confirmStep(n, apply)}
	}
	return append(first, wanted.filesStep(), apply), last
}

func toldSteps(n *node, ids ...string) (steps []plan.Step) {
	for _, id := range ids {
		if told := n.Told(id); told != nil {
			steps = append(steps, *told)
		}
	}
	return steps
}

// observations make a new node with settings look for programs that keep crashing. Its steps would
// wait many minutes for them.
func (o *rollout) observations(n *node) []plan.Observation {
	if n.Member || recordOf(n) == "" || o.differs(n) || !n.Did(lifecycle.StepSettings) {
		return nil
	}
	return []plan.Observation{{ID: observeCrashes, IntervalSeconds: 10, Argv: shell(programsScript, "look", n.Spec.Name, o.checkOf(n))}}
}

// crashOf returns what a new node has seen in this task and with its present settings, or "".
func (o *rollout) crashOf(n *node) string {
	if output := n.Look(observeCrashes).Output; output != "" && !n.Member {
		if cause, current := strings.CutPrefix(output, o.checkOf(n)+" "); current {
			return plan.Cause(cause)
		}
	}
	return ""
}

// report adds the progress to a decision, and fails a task whose settings a node refuses or cannot run.
func (o *rollout) report(d *kind.Decision) {
	if !o.RollingBack() {
		for _, n := range o.c.Wanted.Where(func(n *node) bool { return stays(n) && len(n.Plan.Steps) > 0 && lifecycle.HasReported(n) }) {
			d.Failed = cmp.Or(o.failureOf(n), d.Failed)
		}
	}
	o.Report(d)
	if checking := o.Behind.Count(func(n *node) bool { return !o.hasChecked(n) && n.Planned(stepCheck) }); checking > 0 {
		d.Progress[kind.StepUpdateNodes] = nodestate.Progress(true, false, "checking the settings on "+model.Count(checking, "node"))
	}
}

func (o *rollout) failureOf(n *node) *model.Error {
	failed, name := cmp.Or(n.FailedStep(), &plan.StepResult{}), n.Spec.Name
	var err *model.Error
	switch crash := o.crashOf(n); {
	case failed.ID == stepCheck && strings.Contains(failed.Error, refusalStatus):
		err = model.Errorf(model.CodeInvalidEntity, "node %s refuses the settings: %s", name, nodestate.OwnWords(failed.Error)).With("node", name)
	case failed.ID == lifecycle.StepConfirm && o.c.View.Cluster.Update != nil:
		return lifecycle.NotServing(n, nodestate.OwnWords(failed.Error))
	case crash != "":
		err = lifecycle.NotServing(n, crash)
	case slices.Contains(o.Behind, n) && o.hasChecked(n):
		return o.shortage(n)
	default:
		return nil
	}
	return err.WithAction("%s", o.wayOut(n))
}

// wayOut says what to do about a new node that cannot run with its settings. An update rolls back instead.
func (o *rollout) wayOut(n *node) string {
	cl := o.c.View.Cluster
	switch {
	case cl.Endpoint == "":
		return "delete the cluster, and create it with other settings"
	case o.c.All.Any(func(other *node) bool { return other.Health.Outdated() }):
		return "go back with 'pleiad cluster upgrade " + cl.Name + " --image-id IMAGE', change the settings, and upgrade again"
	case cl.Pool(n.Spec.Pool) != nil && len(cl.Pool(n.Spec.Pool).Settings) > 0:
		return "change them with 'pleiad cluster pool update " + cl.Name + " " + n.Spec.Pool + " --set NAME=VALUE'"
	}
	return "change them with 'pleiad cluster update " + cl.Name + " --set NAME=VALUE'"
}

// nodeSettings are the settings of one node.
type nodeSettings struct {
	kubesettings.Settings
	// record is what the node's plan keeps of them. It is empty if all have their defaults.
	record string
}

func newNodeSettings(values kubesettings.Values) (s nodeSettings) {
	s.Settings, _ = kubesettings.Read(values) // validated before they were stored
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		lines = append(lines, name+"="+strings.ReplaceAll(values[name], "\n", " "))
	}
	s.record = strings.Join(lines, "\n")
	return s
}

func recordOf(n *node) string {
	return nodestate.Variable(n.Told(lifecycle.StepSettings), recordVariable)
}

// toldSettings returns the settings in a node's last plan.
func toldSettings(n *node) nodeSettings {
	values := kubesettings.Values{}
	for line := range strings.Lines(recordOf(n)) {
		name, text, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		values[name] = text
	}
	return newNodeSettings(values)
}
