package lifecycle

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// propertyVersion is the key of the published version, as in Photon.
const propertyVersion = "cluster_version"

// Status is what a kind adds to the report on its cluster.
type Status struct {
	// Progress reports on the kind's operations, other than Traits.Removal.
	Progress map[string]kind.Progress
	// Conditions follow ControlPlaneReady and NodesReady.
	Conditions []model.Condition
	// Obstacle is what the cluster says about nodes that do not become ready, or empty.
	Obstacle string
}

// Report sets the fields of a decision that users see. The plans must be set first.
func (c *Cluster) Report(d *kind.Decision, s Status) {
	spec := c.View.Cluster
	mixed := c.Wanted.Any(func(n *Node) bool { return n.Health.Outdated() })
	if c.Control.Up() {
		d.Endpoint = c.Endpoint
		if !c.Published() && !mixed {
			d.Publish = map[string]string{propertyVersion: spec.Version}
		}
	}
	d.Progress = s.Progress
	d.Progress[c.Removal] = nodestate.Progress(true, c.left() == 0 && !c.awaitsWorkloads, c.removalStatus())
	if spec.Recovery != nil {
		d.Progress[kind.StepRevive] = nodestate.Progress(true, true, "from "+listOf(recovery{c}.survivors().Names()))
	}
	if n, err := c.failure(); err != nil {
		if s.Obstacle != "" && !n.Member {
			err.Message += "; " + s.Obstacle
		}
		operation := c.software.Operation(n)
		p := d.Progress[operation]
		p.State, p.Error = model.TaskError, err
		d.Failed, d.Progress[operation] = err, p
	}
	d.Ready = d.Failed == nil && (c.Published() || mixed) && c.isComplete() && !c.awaitsWorkloads
	if notReady := c.Wanted.Where(func(n *Node) bool { return !ready(n) || !n.Health.Responsive() }); len(notReady) > 0 {
		d.NotReady = notReady.Names()
	}
	if leaving := c.Wanted.Where(func(n *Node) bool { return n.Node != nil && n.Node.VM.Leaving }); len(leaving) > 0 {
		d.ToEvacuate = leaving.Names()
	}
	d.Silent = ids(c.All.Where(isSilent))
	d.Untried = ids(c.Wanted.Where(func(n *Node) bool { return HasAddress(n) && !n.Member && !n.Up }))
	d.Duties = duties(c.All)
	d.Conditions = assessor{c}.conditions(s)
}

// isComplete reports whether the cluster has exactly the nodes that it wants, and they have done their plans.
func (c *Cluster) isComplete() bool {
	isDone := func(n *Node) bool { return n.Member && n.AllDone() && (isWorker(n) || n.Up) }
	return !c.isUpgrading() && c.left() == 0 && c.Control.Responsive() && c.Wanted.Every(isDone)
}

func (c *Cluster) isUpgrading() bool {
	return c.Reconfiguring || c.Wanted.Any(func(n *Node) bool { return n.Health.AwaitsUpgrade() })
}

// Published reports whether the cluster's properties have its version.
func (c *Cluster) Published() bool {
	return c.View.Cluster.ExtendedProperties[propertyVersion] == c.View.Cluster.Version
}

func ready(n *Node) bool { return n.Member && !n.Troubled() && n.Crash == nil }

// left returns the number of nodes that must still be deleted.
func (c *Cluster) left() int { return len(c.Surplus) + len(c.Retired) }

// failure returns why the cluster's task cannot continue. The service comes first, because nothing
// works without it, and the control plane comes before the workers.
func (c *Cluster) failure() (*Node, *model.Error) {
	for _, n := range slices.Concat(c.InCharge(c.Service, c.All), c.InCharge(c.Control, c.All)) {
		if n.Node == nil || n.AllDone() || !c.canFailTask(n) || (recovery{c}).abandons(n) {
			continue
		}
		next := "resume the cluster"
		if c.software.Operation(n) == c.Removal {
			next = "resume the cluster; with --force, that " + c.Force
		}
		// The loss of a member does not fail the task, because it is replaced.
		if err := n.Failure(n.Member && c.wardenOf(n).Responsive(), next); err != nil {
			return n, err
		}
	}
	return nil, nil
}

func (c *Cluster) canFailTask(n *Node) bool {
	if n.Wanted {
		return n.Member || !n.Health.AwaitsUpgrade() // otherwise it will be replaced
	}
	return n == c.Control.Leader || c.leavesByItself(n) && !n.absent()
}

// leavesByItself reports whether a surplus node is working on its own removal.
func (c *Cluster) leavesByItself(n *Node) bool {
	return n.Current() != nil && !n.Health.Gone() && c.software.Operation(n) == c.Removal
}

// Activity describes what a node is doing.
func (c *Cluster) Activity(n *Node) string { return n.Activity(c.software.Idle(n)) }

// Details appends to a summary what holds up an operation: the first node that is failing in it,
// and the obstacle that the cluster names, if there is one.
func (c *Cluster) Details(operation, summary, obstacle string) string {
	busy := c.InCharge(c.Control, c.Wanted).Where(func(n *Node) bool { return n.Current() != nil && c.software.Operation(n) == operation })
	if n := busy.First(func(n *Node) bool { return n.FailedStep() != nil }); n != nil {
		summary += "; " + c.Activity(n)
	}
	if len(busy) > 0 && obstacle != "" {
		summary += "; " + obstacle
	}
	return summary
}

// ControlPlaneStatus describes the state of the control plane.
func (c *Cluster) ControlPlaneStatus() string {
	g, server := c.Control, cmp.Or(c.Server, "the API")
	switch heir := c.heir(); {
	case heir != nil:
		return "no " + c.ControlNode + " is ready; " + c.Activity(heir)
	case !g.Up() && c.EverUp:
		return "no " + c.ControlNode + " is ready"
	case !g.Up():
		if founder := g.Nodes.First(func(n *Node) bool { return n.Founder }); founder != nil {
			return c.Activity(founder)
		}
		return c.Activity(g.Wanted[0])
	case !g.Responsive(): // it is only the leader if no other node works
		return "leader " + g.Leader.silence()
	case g.Leader.Unhealthy():
		return server + " does not answer; " + g.Leader.Spec.Name + ": " + g.Leader.trouble()
	}
	status := server + " answers at " + c.Endpoint
	if len(g.Wanted) > 1 {
		status += fmt.Sprintf("; %d of %d %ss are ready", g.Serving(), len(g.Wanted), c.ControlNode)
	}
	switch n := g.Wanted.First(func(n *Node) bool { return !serves(n) }); {
	case n == nil:
		return status
	case ownEndpoint{c}.delay() != "":
		return status + "; " + ownEndpoint{c}.delay()
	case !n.Up:
		return status + "; " + c.Activity(n)
	case n.absent() || isHalted(n):
		return status + "; " + n.silence()
	default:
		return status + "; " + n.Spec.Name + ": " + n.trouble()
	}
}

// heir returns the node that is about to take over a control plane of which no node is left, or nil.
func (c *Cluster) heir() *Node {
	if c.Control.Up() || !c.EverUp || !c.Stateless {
		return nil
	}
	return c.Control.Wanted.First(func(n *Node) bool { return HasReported(n) && !n.Up && n.alive() })
}

// removalStatus describes the progress of removing nodes.
func (c *Cluster) removalStatus() string {
	if c.left() == 0 && c.awaitsWorkloads {
		return "all nodes have been removed; waiting for the workloads"
	}
	if c.left() == 0 {
		return "all nodes have been removed"
	}
	left := model.Count(c.left(), "node") + " left to remove"
	for _, n := range c.Surplus {
		switch {
		case n.Node.VM.Deleting:
		case n.Node.VM.PowerOff && !n.Health.Gone():
			return left + "; " + n.Spec.Name + " is being powered off"
		case c.leavesByItself(n):
			return left + "; " + c.Activity(n)
		case c.Budget.isNeededForQuorum(n) && (n.Exit == nil || !n.Exit.Handover):
			return left + "; " + n.Spec.Name + " is still needed for the quorum of " + c.Quorum
		case n.Known && !n.Health.Gone() && (remover{c}).obstacle(n) != "":
			return left + "; " + n.Spec.Name + " waits for " + remover{c}.obstacle(n)
		}
	}
	if n := c.Control.Leader; n != nil && n.Current() != nil {
		return left + "; " + c.Activity(n)
	}
	return left
}
