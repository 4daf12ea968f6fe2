package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// Reasons of the condition NodesReady for the complaints of a cluster.
const (
	ReasonNotReady = "NodeNotReady"
	ReasonDown     = "NodeDown"
	ReasonMissing  = "NodeMissing"
)

// ConditionControlPlane is True while all control plane nodes serve.
const ConditionControlPlane = "ControlPlaneReady"

// ConditionNodes is True while all nodes are Ready.
const ConditionNodes = "NodesReady"

const conditionUpToDate = "UpToDate"

const (
	actionSilent = "check that the node runs and reaches the server; Pleiad replaces it once it is lost"
	actionRemedy = "wait: Pleiad tries to mend the node, and replaces it if it stays unusable for 10 minutes"
)

// assessor derives the conditions that all clusters have.
type assessor struct{ *Cluster }

// conditions returns these conditions, around those of the kind.
func (c assessor) conditions(s Status) []model.Condition {
	control, nodes := c.controlPlaneCondition(), c.nodesCondition(s.Obstacle)
	outage(c).explain(&control, &nodes)
	all := slices.Concat([]model.Condition{control, nodes}, s.Conditions,
		c.haltConditions(), c.crashConditions(), c.diskConditions(), c.spreadConditions(), c.upToDateConditions())
	for i := range all {
		all[i].Time = c.View.Now
	}
	return all
}

func (c assessor) controlPlaneCondition() model.Condition {
	g := c.Control
	cond := model.Condition{Type: ConditionControlPlane, Status: "False", Reason: "Starting", Message: c.ControlPlaneStatus()}
	silent := g.Wanted.First(func(n *Node) bool { return n.Up && !n.Health.Responsive() })
	switch {
	case c.heir() != nil:
		cond.Reason, cond.Action = "Lost", "wait for the new node; if a new image keeps it from serving, go back with 'pleiad cluster change-version CLUSTER --image-id IMAGE'"
	case !g.Up() && c.EverUp:
		cond.Reason, cond.Action = "Lost", "start the control plane's hosts; if its nodes are gone, restore a backup or create a new cluster"
	case !g.Up():
	case isHalted(g.Leader):
		cond.Reason, cond.Action = "NotServing", c.haltAdvice(g.Leader)
	case !g.Responsive():
		cond.Status, cond.Reason, cond.Action = "Unknown", "NodeSilent", actionSilent
	case g.Leader.Unhealthy():
		cond.Reason, cond.Action = "NotServing", cmp.Or(g.Leader.Symptoms.Advice, "if it does not recover, read 'pleiad node logs "+g.Leader.Spec.Name+"'")
	case g.Serving() < len(g.Wanted):
		cond.Reason = "NodesMissing"
		if n := g.Wanted.First((*Node).Troubled); n != nil {
			cond.Action = cmp.Or(n.Symptoms.Advice, actionRemedy)
		}
	case silent != nil:
		cond.Status, cond.Reason, cond.Message, cond.Action = "Unknown", "NodeSilent", silent.silence(), actionSilent
	default:
		cond.Status, cond.Reason = "True", "Initialised"
	}
	return c.Confirm(cond, g.Sight) // the leader asks through the API's address, as users do
}

// nodesCondition describes the worst of the nodes: one that is lost, troubled, joining, or silent.
func (c assessor) nodesCondition(obstacle string) model.Condition {
	nodes := c.InCharge(c.Control, c.Wanted)
	silent := c.Wanted.Where(isSilent)
	working := nodes.Count(func(n *Node) bool { return ready(n) && !isSilent(n) && !isHalted(n) })
	cond := nodestate.CountCondition(ConditionNodes, working, len(nodes), "nodes are Ready")
	halted, crashing := c.Wanted.First(isHalted), c.crashing().First(func(n *Node) bool { return slices.Contains(nodes, n) })
	lost := silent.First(func(n *Node) bool { return lostReason(n) != "" })
	troubled := nodes.First(func(n *Node) bool { return n.Troubled() && !slices.Contains(silent, n) })
	joining := nodes.First(func(n *Node) bool { return !n.Member && n.Node != nil && n.Node.Report != nil })
	switch {
	case lost != nil:
		cond.Status, cond.Reason, cond.Message = "False", "NodeLost", fmt.Sprintf("node %s is lost: %s", lost.Spec.Name, lostReason(lost))
		cond.Action = "wait for its replacement; the condition NodesReplaced says if there is no room"
	case halted != nil:
		cond.Status, cond.Reason, cond.Action = "False", ReasonDown, c.haltAdvice(halted)
		cond.Message += "; " + halted.silence()
	case crashing != nil && crashing.Symptoms.Advice == "":
		cond.Reason, cond.Action = ReasonNotReady, c.crashAdvice(crashing)
		cond.Message += "; " + crashing.Crash.On(crashing.Spec.Name)
	case troubled != nil:
		cond.Reason, cond.Action = cmp.Or(troubled.Complaint.Reason, ReasonNotReady), cmp.Or(troubled.Symptoms.Advice, actionRemedy)
		cond.Message += "; " + troubled.Spec.Name + ": " + troubled.trouble()
		if len(silent) > 0 {
			cond.Message += "; " + silent[0].silence()
		}
	case len(silent) > 0:
		cond.Status, cond.Reason, cond.Message, cond.Action = "Unknown", "NodeSilent", "node "+silent[0].silence(), actionSilent
	case joining != nil:
		cond.Message += "; " + c.Activity(joining)
	case len(c.Surplus) > 0 && cond.Status == "True":
		cond.Message += "; " + c.removalStatus()
	}
	if cond.Status == "False" && obstacle != "" {
		cond.Message += "; " + obstacle
	}
	return c.Confirm(cond, c.Control.Sight, ReasonNotReady, ReasonDown, ReasonMissing)
}

// isSilent reports whether a node has stopped reporting.
func isSilent(n *Node) bool { return HasReported(n) && n.Health.Silence() >= nodestate.SilentAfter }

// upToDateConditions tells the owner about work on nodes that only they can start. There is no
// condition if there has never been any.
func (c assessor) upToDateConditions() []model.Condition {
	cond := model.Condition{Type: conditionUpToDate, Status: "False"}
	spec := c.View.Cluster
	kept := c.Wanted.Count(func(n *Node) bool { return spec.UpgradeCanceled && n.Health.Outdated() })
	const safeRevision = 1 // later ones only add features
	older := c.Wanted.Count(func(n *Node) bool { return n.Member && n.Node.Report.Facts.Revision < safeRevision })
	switch {
	case kept > 0:
		cond.Reason, cond.Message = "UpgradeCanceled", fmt.Sprintf("the change of version was canceled, and %d of %d nodes have another image", kept, len(c.Wanted))
		cond.Action = "finish or undo it with 'pleiad cluster change-version CLUSTER --image-id IMAGE'"
	case spec.Version != c.View.Image.Version && spec.Conversion == nil:
		cond.Reason, cond.Message = "NotConverted", fmt.Sprintf("its image has version %s, but its data still has %s", c.View.Image.Version, spec.Version)
		cond.Action = "when it suits you, run 'pleiad cluster upgrade CLUSTER --image-id " + spec.ImageID + "'"
	case older > 0:
		cond.Reason, cond.Message = "OlderNodes", fmt.Sprintf("%d of %d nodes have the agent and the settings of an earlier release of Pleiad", older, len(c.Wanted))
		cond.Action = "when it suits you, run 'pleiad cluster change-version CLUSTER --image-id IMAGE' with an image that this release has built"
	case model.ConditionOf(spec.Conditions, conditionUpToDate).Type != "":
		cond.Status, cond.Reason, cond.Message = "True", "AllNodes", "all nodes have the agent and the settings of this release of Pleiad"
	default:
		return nil
	}
	return []model.Condition{cond}
}

// listOf joins the first few of the texts that nodes have reported, and counts the rest.
func listOf(items []string) string {
	const most, longest = 5, 160
	var named []string
	for _, item := range items[:min(len(items), most)] {
		named = append(named, model.ClipBytes(item, longest))
	}
	text := strings.Join(named, ", ")
	if more := len(items) - most; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
