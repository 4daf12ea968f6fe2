package lifecycle

import (
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// Service implements kind.Serviceable. It sets no plans.
func Service(c *Cluster) map[string]kind.NodeService {
	all, s := map[string]kind.NodeService{}, servicer{c}
	for _, n := range c.All.Where(func(n *Node) bool { return n.Node != nil }) {
		service := kind.NodeService{Problem: problem(n), Programs: n.restarts(), RestartRisk: s.departure(n), ReplaceRisk: s.departure(n)}
		if n.Wanted {
			service.RestartRisk, service.ReplaceRisk = s.restartRisk(n), s.replaceRisk(n)
		}
		all[n.Node.VM.ID] = service
	}
	return all
}

func problem(n *Node) string {
	switch {
	case n.Exit != nil:
		return "it " + n.Exit.Predicate()
	case !n.Wanted:
		return "it is being removed"
	case !HasReported(n):
		return "it has not reported yet"
	case !n.alive():
		return n.silence()
	case n.Crash != nil:
		return n.Crash.String()
	case n.Troubled():
		return n.trouble()
	case !n.Member:
		return "it has not joined yet"
	}
	return ""
}

// servicer decides whether a cluster can spare a node that a user names.
type servicer struct{ *Cluster }

func (c servicer) departure(n *Node) error {
	return model.Errorf(model.CodeStateError, "node %s %s", n.Spec.Name, strings.TrimPrefix(problem(n), "it ")).
		WithAction("follow that with 'pleiad cluster check %s'", c.View.Cluster.Name)
}

// restartRisk is nil if the restart only has to wait for its turn.
func (c servicer) restartRisk(n *Node) error {
	if other := missingShard(c.Cluster, n); other != nil && !c.Budget.CouldSpare(n) {
		return model.Errorf(model.CodeStateError, "some data would be unavailable while %s restarts, because %s does not work", n.Spec.Name, other.Spec.Name).
			WithAction("mend that node first, or accept the outage with --force")
	}
	if !n.Voter || c.Budget.CouldSpare(n) {
		return nil
	}
	return model.Errorf(model.CodeStateError, "%s would lose its quorum while %s restarts, because %s", c.Quorum, n.Spec.Name, weakness(n)).
		WithAction("mend that node first, or accept the outage with --force")
}

func (c servicer) replaceRisk(n *Node) error {
	name, warden := c.View.Cluster.Name, c.wardenOf(n)
	switch {
	case len(c.Surplus) > 0 && n.Member && c.Surplus[0].Exit != nil:
		return model.Errorf(model.CodeStateError, "cluster %s is still removing a node: %s", name, c.Surplus[0].Exit).
			WithAction("wait until that node is gone; 'pleiad cluster check %s' shows the progress", name)
	case len(c.Surplus) > 0 && n.Member:
		return model.Errorf(model.CodeStateError, "cluster %s is still removing %s", name, listOf(c.Surplus.Names())).
			WithAction("wait until that node is gone; 'pleiad cluster check %s' shows the progress", name)
	case warden == c.Control && c.Stateless && n.group == c.Control && len(warden.Wanted) == 1: // its successor starts over
		return nil
	case !warden.Responsive() || lacksMajority(warden, failed):
		return model.Errorf(model.CodeStateError, "no node can join cluster %s while %s does not work", name, c.Quorum).
			WithAction("restart the failed nodes; if they are lost, run 'pleiad cluster recover %s'", name)
	case n.Member && missingShard(c.Cluster, n) != nil && !c.Budget.CouldSpare(n):
		return model.Errorf(model.CodeStateError, "some data would be unavailable without %s, because %s does not work", n.Spec.Name, missingShard(c.Cluster, n).Spec.Name).
			WithAction("restart or replace that node first")
	case n.Voter && !c.Budget.CouldSpare(n):
		return model.Errorf(model.CodeStateError, "%s needs %s for its quorum, because %s", c.Quorum, n.Spec.Name, weakness(n)).
			WithAction("restart or replace that node first")
	}
	return nil
}

// weakness names another node of the group that does not work.
func weakness(n *Node) string {
	other := n.group.Nodes.First(func(o *Node) bool { return o != n && (!staysUp(o) || !o.alive() || o.Unhealthy()) })
	switch {
	case other == nil:
		return "too few other nodes work"
	case other.Exit != nil:
		return other.Exit.String()
	}
	return other.Spec.Name + " does not work"
}
