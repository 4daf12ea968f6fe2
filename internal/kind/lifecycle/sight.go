package lifecycle

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// ObserveEvery is the usual interval of an observation, in seconds. With the 50 seconds that
// Kubernetes takes to notice a dead kubelet, it keeps every condition within 90 seconds of the truth.
const ObserveEvery = 20

const noObserver = "no node is up that could check it"

// reasonNotObserved is the reason of a condition whose observation has failed or is stale.
const reasonNotObserved = "NotObserved"

// Sight is the result of an observation. An agent repeats its observations, limits their time, and
// reports each change. So a result is current as long as its node is heard from.
type Sight struct {
	// Output is empty unless the result is current.
	Output string
	// Pending is set until the first result arrives, which takes at most one interval.
	Pending bool
	// Failure says why there is no current result.
	Failure string
	// advice is set if the node reports, so that the cause of the failure is not on its way to the server.
	advice string
	// Observer is the id of the node.
	Observer string
}

// Look returns the result of one of the node's observations.
func (n *Node) Look(observation string) Sight {
	report, name, s := n.Node.Report, n.Spec.Name, Sight{Observer: n.Node.VM.ID}
	i := -1
	if report != nil {
		i = slices.IndexFunc(report.Observed, func(o plan.Observed) bool { return o.ID == observation })
	}
	switch {
	case !n.Health.Responsive():
		s.Failure = n.silence()
	case report != nil && report.Refused != "":
		s.Failure = name + " refuses its plan: " + model.Clip(report.Refused)
		s.advice = "give the cluster a current image with 'pleiad cluster change-version CLUSTER --image-id IMAGE'"
	case i < 0:
		s.Pending = true
	case report.Observed[i].Error != "":
		s.Failure = "the check on " + name + " fails: " + report.Observed[i].Error
		s.advice = adviceAfter(report.Observed[i].Error)
	default:
		s.Output = report.Observed[i].Output
	}
	return s
}

var refusal = regexp.MustCompile(`(?i)forbidden|unauthorized|must be logged in|(permission|access) denied|token not found|authentication failed|error: 40[13]|noauth|noperm|wrongpass`)

// adviceAfter says what to do about the error of a check.
func adviceAfter(failure string) string {
	if refusal.MatchString(failure) {
		return "the cluster refuses Pleiad's credentials; if this lasts, undo the last change to its roles or tokens, and see /manual/use/nodes#essentials on the server"
	}
	return "the node reports, but its check fails inside the cluster; if this lasts, remove the cause that the message names"
}

// Look returns the result of one of the leader's observations.
func (g *Group) Look(observation string) Sight {
	if !g.Up() {
		return Sight{Failure: noObserver}
	}
	return g.Leader.Look(observation)
}

// WorstSight returns the first of the nodes' results that has failed, or else one that is pending,
// or else any.
func (l Nodes) WorstSight(observation string) (worst Sight) {
	for _, n := range l {
		switch s := n.Look(observation); {
		case s.Failure != "":
			return s
		case worst.Observer == "", s.Pending && !worst.Pending:
			worst = s
		}
	}
	return worst
}

// Observes reports whether the plan that the node last received has an observation.
func (n *Node) Observes(observation string) bool {
	return n.Node.Plan != nil && slices.ContainsFunc(n.Node.Plan.Observe, func(o plan.Observation) bool { return o.ID == observation })
}

// silence says why a node is not responsive.
func (n *Node) silence() string {
	if n.Node.Halt.Type != "" {
		return cmp.Or(n.Health.HostFault(), n.Node.Halt.Message)
	}
	return n.Spec.Name + " has not reported for " + nodestate.FormatMinutes(max(n.Health.Silence(), nodestate.SilentAfter))
}

// Current reports whether Output is a recent result.
func (s Sight) Current() bool { return !s.Pending && s.Failure == "" }

// Has reports whether the output has this line.
func (s Sight) Has(line string) bool { return slices.Contains(strings.Split(s.Output, "\n"), line) }

// Confirm returns a condition as far as an observation supports it. Without a current result, True
// becomes Unknown. While the first result is pending, a problem that was observed before stays.
func (c *Cluster) Confirm(cond model.Condition, s Sight, observedReasons ...string) model.Condition {
	was := model.ConditionOf(c.View.Cluster.Conditions, cond.Type)
	switch {
	case cond.Status != "True":
	case s.Failure != "":
		cond.Status, cond.Reason, cond.Message = "Unknown", reasonNotObserved, s.Failure
		cond.Action = cmp.Or(s.advice, "if this lasts, check that the node runs and reaches the server")
	case s.Pending && (was.Reason == reasonNotObserved || slices.Contains(observedReasons, was.Reason)):
		cond = was
	}
	cond.ObserverID = s.Observer
	return cond
}

// Observed returns a condition that follows from an observation alone. There is none before the
// first result, so the cluster keeps the one that it has, if any.
func (c *Cluster) Observed(condition string, s Sight, read func(output string) model.Condition) []model.Condition {
	switch {
	case s.Current():
		return []model.Condition{c.Confirm(read(s.Output), s)}
	case s.Pending || model.ConditionOf(c.View.Cluster.Conditions, condition).Type == "":
		return nil
	}
	return []model.Condition{c.Confirm(model.Condition{Type: condition, Status: "True"}, s)}
}
