package lifecycle

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// All nodes get the files of a new stage at once, because one stage works with the next. Only the programs that
// must restart to read them take turns. Each node's plan records the stages that its programs have.

// KeysVariable has that record in the environment of a round's first step.
const KeysVariable = "KEYS"

// Rekeying brings the programs of all nodes to the stages of the cluster's keys, in one round after another.
type Rekeying struct {
	c *Cluster
	// waitsFor is what holds up the first round that is not over, or empty.
	waitsFor string
}

// Round is the work that some nodes do for a stage.
type Round struct {
	// Nodes are wanted ones, whose plans are set.
	Nodes Nodes
	// Version names the stages that matter to these nodes. If it is empty, they have nothing to do.
	Version string
	// Steps are the ids of the steps that Work can return. The first is a command.
	Steps []string
	Work  func(*Node) []plan.Step
	// Started reports whether a node's programs may have read its earlier files.
	Started func(*Node) bool
	// Prepared, if set, reports whether a node has all that its work needs.
	Prepared func(*Node) bool
	// Interrupts is set if a node does not serve meanwhile. Otherwise a fifth of the nodes work at once.
	Interrupts bool
}

// NewRekeying returns the rekeying of one decision.
func NewRekeying(c *Cluster) *Rekeying {
	k := &Rekeying{c: c}
	switch spec := c.View.Cluster; {
	case spec.Rotation == nil:
		k.waitsFor = "no rotation is running"
	case spec.TaskID != "" || spec.SideTaskID() != "":
		k.waitsFor = "waiting for task " + cmp.Or(spec.TaskID, spec.SideTaskID())
	case spec.Restore != nil || spec.Recovery != nil:
		k.waitsFor = "waiting until the cluster is resumed"
	case len(c.Surplus) > 0:
		k.waitsFor = "waiting until " + c.Surplus[0].Spec.Name + " has left"
	case c.Reconfiguring:
		k.waitsFor = "waiting until all nodes have their settings"
	}
	return k
}

// Behind reports whether a node's programs have other stages than a round's.
func (r Round) Behind(n *Node) bool {
	return r.Version != "" && r.Started(n) && nodestate.Variable(n.Told(r.Steps[0]), KeysVariable) != r.Version
}

func (r Round) isUnfinished(n *Node) bool {
	return slices.ContainsFunc(r.Steps, func(id string) bool { return n.ToldTo(id) && !n.Did(id) })
}

func (r Round) isDone(n *Node) bool {
	return len(n.Plan.Steps) > 0 && r.Started(n) && !r.Behind(n) && !r.isUnfinished(n)
}

func (r Round) isBusy(n *Node) bool {
	isGranted := n.Interruption != nil && n.Interruption.Operation == model.OpRotateKeys
	return !n.absent() && n.Member && (r.isUnfinished(n) || isGranted)
}

func (r Round) canBegin(n *Node) bool {
	return r.Behind(n) && n.Member && n.alive() && n.AllDone() && !r.isBusy(n) && (r.Prepared == nil || r.Prepared(n))
}

// Run extends the plans of a round's nodes. Their turns begin once the earlier rounds are over.
func (k *Rekeying) Run(r Round) {
	if r.Version == "" {
		return
	}

	var turns Nodes
	if k.waitsFor == "" {
		turns = k.turns(r)
	}

	for _, n := range r.Nodes.Where(func(n *Node) bool { return len(n.Plan.Steps) > 0 }) {
		var steps []plan.Step
		switch {
		case !r.Started(n):
			steps = r.withVersion([]plan.Step{{ID: r.Steps[0], Title: "Record the keys", Command: &plan.Command{Argv: []string{"true"}}}})
		case slices.Contains(turns, n):
			steps = r.withVersion(r.Work(n))
		case !k.yields() || !r.hasFailed(n):
			steps = r.told(n)
		}
		n.Append("", steps...)
	}

	if left := r.Nodes.Where(func(n *Node) bool { return !r.isDone(n) || r.isBusy(n) }); len(left) > 0 && k.waitsFor == "" {
		k.waitsFor = k.describe(r, left, turns)
	}
}

// yields reports whether work that fails must leave the plans, where it would fail another task.
func (k *Rekeying) yields() bool {
	return k.c.View.Cluster.Rotation == nil || k.c.View.Cluster.TaskID != ""
}

func (r Round) hasFailed(n *Node) bool {
	return slices.ContainsFunc(r.told(n), func(s plan.Step) bool { return n.hasTried(s) && !n.Did(s.ID) })
}

func (r Round) withVersion(steps []plan.Step) []plan.Step {
	steps[0] = nodestate.WithVariable(steps[0], KeysVariable, r.Version)
	return steps
}

func (r Round) told(n *Node) (steps []plan.Step) {
	for _, id := range r.Steps {
		if told := n.Told(id); told != nil {
			steps = append(steps, *told)
		}
	}
	return steps
}

// turns returns the nodes whose work begins now.
func (k *Rekeying) turns(r Round) Nodes {
	able, busy := r.Nodes.Where(r.canBegin), r.Nodes.Count(r.isBusy)
	if !r.Interrupts {
		room := max(len(r.Nodes)/5, 1) - busy
		return able[:max(min(room, len(able)), 0)]
	}

	claim := Claim{Operation: model.OpRotateKeys, Reason: "it restarts with other keys", Steps: r.Steps}
	next := able.NextInTurn(func(n *Node) bool { return k.c.Budget.Allows(n, claim) })
	if busy > 0 || next == nil {
		return nil
	}

	k.c.Budget.Grant(next, claim)
	return Nodes{next}
}

func (k *Rekeying) describe(r Round, left, turns Nodes) string {
	count := fmt.Sprintf("%d of %d nodes are done; ", len(r.Nodes)-len(left), len(r.Nodes))
	isLost := func(n *Node) bool { return HasReported(n) && !n.alive() }
	working := cmp.Or(turns.First(IsMember), left.First(r.isBusy))
	lost := r.Nodes.First(isLost)

	switch n := cmp.Or(working, left[0]); {
	case working == nil && lost != nil:
		return count + "waiting for a node: " + lost.silence()
	case !n.AllDone():
		return count + k.c.Activity(n)
	case working != nil:
		return count + "waiting until " + n.Spec.Name + " serves again"
	default:
		return count + "waiting until the cluster can spare " + n.Spec.Name
	}
}

// Await holds the later rounds and the end of the stage, unless something else does.
func (k *Rekeying) Await(what string) { k.waitsFor = cmp.Or(k.waitsFor, what) }

// Conclude gives the leader a command once all rounds are over. It runs again in each task.
func (k *Rekeying) Conclude(step plan.Step) {
	if !k.c.Control.Responsive() {
		k.Await("waiting for a " + k.c.ControlNode + " that works")
	}
	if k.waitsFor != "" {
		return
	}

	leader := k.c.Control.Leader
	leader.Append("", nodestate.WithVariable(step, "PASS", model.RotationPass(k.c.View.Cluster)))
	if !leader.Done(step.ID) {
		k.Await(k.c.Activity(leader))
	}
}

// Report says in a decision what the present stages wait for. All plans must be complete.
func (k *Rekeying) Report(d *kind.Decision) {
	if k.c.View.Cluster.Rotation == nil {
		return
	}

	if n := k.c.Wanted.First(func(n *Node) bool { return !n.Member || !n.AllDone() }); n != nil {
		k.Await(k.c.Activity(n))
	}
	d.Rotation = model.RotationProgress{Pass: model.RotationPass(k.c.View.Cluster), WaitsFor: k.waitsFor}
}
