package lifecycle

import (
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// recovery carries out Cluster.Recovery. Once the abandoned voters are off, each survivor makes itself the
// only voter of its group. No other plan changes until then, and no node is deleted. Afterwards the abandoned
// nodes are replaced like any that are lost.
type recovery struct{ *Cluster }

func (c recovery) abandons(n *Node) bool {
	r := c.View.Cluster.Recovery
	return r != nil && HasAddress(n) && slices.Contains(r.Abandoned, n.Node.VM.ID)
}

func (c recovery) survivors() (nodes Nodes) {
	if r := c.View.Cluster.Recovery; r != nil {
		for _, id := range r.Survivors {
			nodes = append(nodes, c.All.Where(func(n *Node) bool { return HasAddress(n) && n.Node.VM.ID == id })...)
		}
	}
	return nodes
}

func (c recovery) stepID() string { return fmt.Sprint("revive/", c.View.Cluster.Recovery.StartedTime) }

// next returns the survivor that the cluster waits for, or nil.
func (c recovery) next() *Node {
	return c.survivors().First(func(n *Node) bool { return !n.Did(c.stepID()) })
}

// stillRunning returns an abandoned node that could disturb the survivors, or nil.
func (c recovery) stillRunning() *Node {
	return c.All.First(func(n *Node) bool { return c.abandons(n) && !n.Health.Gone() })
}

// revive puts the step in front of a survivor's last plan. It drops the observations, and the unfinished work in
// other lanes, such as a remedy.
func (c recovery) revive(n *Node, step plan.Step) (d kind.Decision) {
	if step.ID = c.stepID(); c.stillRunning() != nil && !n.ToldTo(step.ID) {
		return d
	}
	steps := []plan.Step{step}
	for _, s := range n.Node.Plan.Steps {
		switch unfinished := !n.Did(s.ID); {
		case s.ID == step.ID, s.ID == StepRemedy, unfinished && s.Lane != "":
			continue
		case unfinished && s.Command != nil && !n.ToldTo(step.ID):
			s = nodestate.WithVariable(s, "AFTER", step.ID) // a change interrupts a command that waits for the quorum
		}
		steps = append(steps, s)
	}
	n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: steps})
	n.Tell(&d)
	return d
}

// Revive returns the decision for a cluster that waits for a survivor, in place of Decide and Report. step
// returns the command with which a node continues alone.
func Revive(c *Cluster, step func(*Node) plan.Step) (d kind.Decision, waits bool) {
	r := recovery{c}
	n := r.next()
	if n == nil {
		return d, false
	}
	d = r.revive(n, step(n))
	status := c.Activity(n)
	if running := r.stillRunning(); running != nil {
		status = running.Spec.Name + " is being powered off"
	}
	next := "resume the cluster"
	if c.Restorable {
		next += ", or run 'pleiad cluster recover CLUSTER' with --backup"
	}
	d.Failed = n.Failure(false, next)
	d.Progress = map[string]kind.Progress{kind.StepRevive: nodestate.Progress(true, false, status)}
	d.NotReady = c.View.Cluster.NotReadyNodes
	for _, condition := range []string{ConditionControlPlane, ConditionNodes} {
		d.Conditions = append(d.Conditions, model.Condition{Type: condition, Status: "False", Reason: "Recovering", Message: status,
			Action: "wait for the recovery", Time: c.View.Now})
	}
	return d, true
}

// remember keeps the finished steps in the survivors' plans, which are the only record of them.
func (c recovery) remember() {
	for _, n := range c.survivors() {
		if len(n.Plan.Steps) > 0 {
			n.Prepend(*n.Told(c.stepID()))
		}
	}
}

func (c recovery) replacements() (out []kind.Replacement) {
	for _, n := range c.Wanted.Where(c.abandons) {
		out = append(out, replace(n, model.OpRecover, "the cluster has recovered without it")...)
	}
	return out
}

// Retire replaces the nodes that a restore has retired. If stop is set, it also powers them off and deletes them.
func Retire(c *Cluster, d *kind.Decision, stop bool) {
	for _, n := range c.Retired {
		switch vm := n.Node.VM; {
		case n.Wanted:
			d.Replace = append(d.Replace, replace(n, model.OpRestore, "the cluster is restored from a backup")...)
		case !stop || vm.Deleting:
		case n.Health.Gone():
			d.Remove = append(d.Remove, vm.ID)
		case !vm.PowerOff:
			d.Stop = append(d.Stop, vm.ID)
		}
	}
}
