package declared

import (
	"cmp"
	_ "embed"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

//go:embed scripts/action.sh
var actionScript string

const (
	stepAction   = "action"
	actionFolder = "/var/lib/pleiad/action"
	taskVariable = "TASK"
	// dutyWithin is how long a node may take to report the duty that an action has given it.
	dutyWithin = time.Minute
)

type actionSpec struct {
	Name        string   `yaml:"name"`
	Description string   `yaml:"description" input:"text ..1024"`
	Roles       []string `yaml:"roles"`
	Duty        string   `yaml:"duty"`
	Becomes     string   `yaml:"becomes"`
	NeedsNode   bool     `yaml:"needsNode"`
	Destroys    string   `yaml:"destroys" input:"text ..255"`
	Script      *script  `yaml:"script"`

	// Pleiad's own actions have these in place of a script. One of the steps is the command stepAction.
	steps    func(r *role, in scope, taskID string) []plan.Step
	obstacle func(*cluster, *node) string
}

// action returns the action with this name, or nil.
func (s *spec) action(name string) *actionSpec {
	if i := slices.IndexFunc(s.Actions, func(a actionSpec) bool { return a.Name == name }); i >= 0 {
		return &s.Actions[i]
	}
	return nil
}

// actionObstacle says why a node cannot run an action now, or returns "".
func actionObstacle(c *cluster, n *node, name string) string {
	switch a := c.roleOf(n).kind.spec.action(name); {
	case a == nil:
		return "its image does not have that action"
	case len(a.Roles) > 0 && !slices.Contains(a.Roles, n.Spec.Role):
		return "it is not a " + input.Alternatives(a.Roles)
	case !n.Wanted || !n.Did(stepInit) && !n.Did(stepJoin):
		return "it is joining or leaving the cluster"
	case !n.Health.Responsive() || n.Health.Gone():
		return "it does not report"
	case a.Duty != "" && n.Duty != a.Duty:
		return "its duty is " + cmp.Or(n.Duty, "unknown") + ", not " + a.Duty
	case a.obstacle != nil:
		return a.obstacle(c, n)
	}
	return ""
}

func withID(id string) func(*node) bool {
	return func(n *node) bool { return hasAddress(n) && n.Node.VM.ID == id }
}

func (o operator) PlanAction(v kind.View, name, nodeID string) (*model.VM, error) {
	c := newCluster(o.kind, &v)
	candidates := c.Wanted.Where(hasAddress)
	if nodeID != "" {
		candidates = c.All.Where(withID(nodeID))
	}
	able := candidates.Where(func(n *node) bool { return actionObstacle(c, n, name) == "" })
	if len(able) > 0 {
		return cmp.Or(able.First(func(n *node) bool { return !n.Troubled() }), able[0]).Node.VM, nil
	}
	err := model.Errorf(model.CodeStateError, "cannot run %s", name).WithAction("see the nodes with 'pleiad cluster list-vms %s'", v.Cluster.Name)
	const maxNamed = 5
	var causes []string
	for _, n := range candidates[:min(len(candidates), maxNamed)] {
		causes = append(causes, " on "+n.Spec.Name+": "+actionObstacle(c, n, name))
	}
	err.Message += strings.Join(causes, ";")
	return nil, err
}

// actor returns the node of the cluster's running action, or nil. A task of the cluster ends an action.
func actor(c *cluster) *node {
	if spec := c.View.Cluster; spec.Action != nil && spec.TaskID == "" {
		return c.Wanted.First(withID(spec.Action.NodeID))
	}
	return nil
}

// acting reports whether the node may be running the command of an action, which no remedy must disturb.
func acting(n *node) bool { return n.Planned(stepAction) && !n.Done(stepAction) }

// toldAction returns the steps that a node has got for an action's task. They must not change, or the
// node would start them again.
func toldAction(n *node, taskID string) []plan.Step {
	if nodestate.Variable(n.Told(stepAction), taskVariable) != taskID {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(n.Node.Plan.Steps), func(s plan.Step) bool { return s.Lane != nodestate.LaneAction })
}

// admitAction lets the running action begin once no other node of its group is down for planned work. It does not
// wait for nodes that have failed, because it may be what mends them.
func admitAction(c *cluster) {
	n, running := actor(c), c.View.Cluster.Action
	if n == nil || c.Budget.Has(n, model.OpRunAction) {
		return
	}

	hasBegun := toldAction(n, running.TaskID) != nil // in a release that stored no reasons
	if hasBegun || c.Budget.PlannedWork(n) == nil && actionObstacle(c, n, running.Name) == "" {
		c.Budget.Grant(n, lifecycle.Claim{Operation: model.OpRunAction, Reason: "it runs the action " + running.Name})
	}
}

// appendAction adds the running action to its node's plan.
func appendAction(c *cluster) {
	n, running := actor(c), c.View.Cluster.Action
	if n == nil || !c.Budget.Has(n, model.OpRunAction) {
		return
	}
	steps := toldAction(n, running.TaskID)
	if steps == nil {
		r := c.roleOf(n)
		steps = r.kind.spec.action(running.Name).stepsFor(r, c.scopeOf(n), running.TaskID)
		if running.Import != nil {
			giveRequest(steps[0].Command, running.Import, c.View.Passwords[kind.ImportPassword])
		}
		for i, step := range steps {
			if step.Command != nil {
				steps[i] = n.Clock.Timed(nodestate.WithVariable(step, taskVariable, running.TaskID), 0)
			}
		}
	}
	n.Append(nodestate.LaneAction, steps...)
}

func (a *actionSpec) stepsFor(r *role, in scope, taskID string) []plan.Step {
	if a.steps != nil {
		return a.steps(r, in, taskID)
	}
	step := a.Script.step(in, stepAction, "Run "+a.Name)
	step.Command.Argv = slices.Concat(shell(actionScript, actionFolder, taskID), step.Command.Argv)
	return []plan.Step{step}
}

func (o operator) ActionProgress(v kind.View) kind.Progress {
	c, running := newCluster(o.kind, &v), v.Cluster.Action
	fail := func(err *model.Error) kind.Progress {
		return kind.Progress{State: model.TaskError, Error: err.WithAction("remove the cause, and run the action again; 'pleiad cluster check %s' shows what is wrong", v.Cluster.Name)}
	}
	n := actor(c)
	if n == nil || n.Health.Gone() || n.Health.LongSilent() {
		return fail(model.Errorf(model.CodeNodeNotReporting, "the node that was running %s is gone or silent", running.Name))
	}
	name, steps := n.Spec.Name, toldAction(n, running.TaskID)
	switch other := c.Budget.PlannedWork(n); {
	case steps != nil:
	case c.Budget.Has(n, model.OpRunAction):
		return nodestate.Progress(true, false, name+" is waiting for its plan")
	case other != nil:
		return nodestate.Progress(true, false, "waiting while "+other.String())
	default:
		return fail(model.Errorf(model.CodeStateError, "cannot run %s on %s: %s", running.Name, name, actionObstacle(c, n, running.Name)))
	}
	for _, step := range steps {
		if r := n.Node.Report.Result(step.ID); r != nil && r.Hash == step.Hash() && r.Error != "" {
			if running.Import != nil {
				return kind.Progress{State: model.TaskError, Error: importFailure(r)}
			}
			return fail(model.Errorf(model.CodeNodeStepFailed, "node %s: %s: %s", name, step.Title, r.Error).With("node", name).With("log", r.LogTail))
		}
		if !n.Did(step.ID) {
			return nodestate.Progress(true, false, name+": "+step.Title)
		}
	}

	duty, command := c.roleOf(n).kind.spec.action(running.Name).Becomes, n.Told(stepAction)
	switch {
	case duty == "":
		return kind.Progress{State: model.TaskCompleted, Warnings: importWarnings(n.Node.Report.Result(stepAction).Output)}
	case showsDuty(c, n, duty):
		return nodestate.Progress(true, true, name+" is now "+duty)
	case isLateWithDuty(n, command):
		return fail(model.Errorf(model.CodeNodeStepFailed, "node %s has run %s, but has not become %s", name, running.Name, duty))
	}
	return nodestate.Progress(true, false, "waiting until "+name+" is "+duty)
}

// isLateWithDuty reports whether a node has had enough time since the end of its command. Its clock
// may be wrong, so the server's must agree.
func isLateWithDuty(n *node, command *plan.Step) bool {
	r, age := n.Node.Report.Result(command.ID), n.Clock.Age(*command)
	ran, since := time.Duration(r.Ended-r.Started)*time.Millisecond, time.Duration(int64(n.Clock)-r.Ended)*time.Millisecond
	return age > ran+dutyWithin && since > dutyWithin || age > time.Duration(command.Command.TimeoutSeconds)*time.Second+dutyWithin
}

// showsDuty reports whether users see that a node has a duty, and see no second primary.
func showsDuty(c *cluster, n *node, duty string) bool {
	primaries := c.All.Where(hasAddress).Count(func(o *node) bool { return o.Node.VM.Duty == model.DutyPrimary })
	return n.Node.VM.Duty == duty && (!lifecycle.IsPrimary(n) || primaries == 1)
}
