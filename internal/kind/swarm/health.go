package swarm

import (
	_ "embed"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/plan"
)

// Each node checks its own Engine, and the leader compares the nodes that the swarm has with those
// that it should have.

var (
	//go:embed scripts/self-check.sh
	selfCheckScript string
	//go:embed scripts/down.sh
	downScript string
	//go:embed scripts/rejoin.sh
	rejoinScript string
)

const (
	observeSelf = "self"
	observeDown = "down"

	addressUnit = "keepalived.service"
)

// The outputs of selfCheckScript.
const (
	seenEngine   = "engine"
	seenLeft     = "left"
	seenLocked   = "locked"
	seenPending  = "pending"
	seenDemoted  = "demoted"
	seenNoQuorum = "no-quorum"
	seenAddress  = "address"
)

var symptoms = map[string]lifecycle.Symptoms{
	seenEngine:  {Cause: "its Engine does not answer", Unhealthy: true},
	seenLeft:    {Cause: "it has left the swarm", Unhealthy: true, Permanent: true},
	seenPending: {Cause: "it cannot reach a manager", Unhealthy: true},
	seenDemoted: {Cause: "it has been demoted to a worker", Unhealthy: true, Advice: "promote it with 'docker node promote', or wait until Pleiad replaces it"},
	seenLocked: {Cause: "it is locked", Unhealthy: true,
		Advice: "run 'docker swarm unlock' with the node's own address in DOCKER_HOST; Pleiad replaces it if the other managers have a quorum"},
	seenNoQuorum: {Cause: "it has no quorum", Unhealthy: true, Advice: "start the other managers' hosts"},
	seenAddress:  {Cause: "keepalived is not running"},
}

func observations(c *lifecycle.Cluster, n *node) []plan.Observation {
	if !c.Observing() || !n.Member || n.Spec.Role == RoleManager && !n.Up {
		return nil
	}
	self := plan.Observation{ID: observeSelf, IntervalSeconds: lifecycle.ObserveEvery, Argv: []string{"sh", "-c", selfCheckScript, "sh", n.Spec.Role}}
	if n.Completed(floating.StepHold) {
		self.Argv = append(self.Argv, addressUnit)
	}
	if n != c.Control.Leader {
		return []plan.Observation{self}
	}
	return []plan.Observation{self, {ID: observeDown, IntervalSeconds: lifecycle.ObserveEvery,
		Argv: append([]string{"sh", "-c", downScript, "sh"}, c.All.Where(lifecycle.IsMember).Names()...)}}
}

func seen(n *node) string { return strings.TrimSpace(n.Look(observeSelf).Output) }

func (software) Symptoms(n *node) lifecycle.Symptoms {
	s := symptoms[seen(n)]
	s.Unhealthy = s.Unhealthy && n.Spec.Role == RoleManager
	return s
}

func (software) Complaints(leader *node) (map[string]lifecycle.Complaint, lifecycle.Sight) {
	sight, complaints := leader.Look(observeDown), map[string]lifecycle.Complaint{}
	for line := range strings.Lines(sight.Output) {
		name, missing := strings.CutSuffix(strings.TrimSpace(line), " missing")
		complaints[name] = lifecycle.Complaint{Reason: lifecycle.ReasonDown, Text: "the swarm reports it as down"}
		if missing {
			complaints[name] = lifecycle.Complaint{Reason: lifecycle.ReasonMissing, Text: "the swarm does not have it"}
		}
	}
	return complaints, sight
}

// mustRejoin reports whether a worker whose Engine runs is no longer in the swarm. A manager does
// not join again, because its former self would still count for the quorum.
func mustRejoin(n *node) bool {
	outside := n.Member && (seen(n) == seenLeft || n.Complaint.Reason == lifecycle.ReasonMissing && seen(n) != seenEngine)
	return outside && n.Spec.Role != RoleManager && n.Health.Responsive()
}

// remedy returns the cheapest command that may mend a troubled node, or nil. A restart of the Engine
// stops the node's tasks, so it is only for a node that the swarm cannot use anyway.
func (p *planner) remedy(n *node) *plan.Step {
	step := &plan.Step{LogUnits: engineUnits, Command: &plan.Command{TimeoutSeconds: 2 * drainSeconds}}
	switch self := seen(n); {
	case mustRejoin(n):
		_, token, ok := joinTokens(p.Control)
		if !ok {
			return nil
		}
		step.Title, step.Command.Argv = "Join the swarm again", []string{"sh", "-c", rejoinScript, "sh", joinScript}
		step.Command.Stdin = p.joinStep(n, token, remotes(p.Control)).Command.Stdin
	case self == seenAddress:
		step.Title, step.Command.Argv = "Start keepalived", []string{"systemctl", "start", addressUnit}
	case self == seenEngine, self == "" && (n.Spec.Role != RoleManager || p.Control.HoldsWithout(n)):
		step.Title, step.Command.Argv = "Restart the Docker Engine", []string{"systemctl", "restart", engineUnit}
	default:
		return nil
	}
	return step
}
