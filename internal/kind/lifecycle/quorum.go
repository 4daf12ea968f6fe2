package lifecycle

import "github.com/pleiad/pleiad/internal/kind/nodestate"

// HoldsWithout reports whether a group keeps its quorum once a node has been removed from it. In a
// group without voters, another node must work. A node that is withdrawn counts as working, or two
// that leave would wait for each other.
func (g *Group) HoldsWithout(n *Node) bool {
	voters, working := g.others(n, func(o *Node) bool { return o.Up || o.Departure == Withdrawn })
	return working > voters/2
}

// MayRestart reports whether a node may be down for a moment. The only voter always may.
func (g *Group) MayRestart(n *Node) bool {
	voters, working := g.others(n, staysUp)
	return voters == 0 || working > voters/2
}

// MayRestartRuntime reports whether one of these nodes may restart its container runtime. Its
// containers keep running, so it keeps its vote. It waits until the others are idle, in case the restart fails.
func (l Nodes) MayRestartRuntime(n *nodestate.State) bool {
	return !l.Any(func(o *Node) bool { return &o.State != n && !o.AllDone() && !o.absent() })
}

// mayStop reports whether a node may be powered off. A voter may work although its agent is
// silent, so the others must be a majority of all voters.
func mayStop(n *Node) bool {
	switch {
	case !n.Voter || n.Departure == Dismissed:
		return true
	case n.Health.Gone():
		return n.group.HoldsWithout(n)
	}
	voters, working := n.group.others(n, staysUp)
	return working > (voters+1)/2
}

// others counts the voters other than n, and the other nodes that are up and healthy.
func (g *Group) others(n *Node, up func(*Node) bool) (voters, working int) {
	for _, o := range g.Nodes {
		if o == n {
			continue
		}
		if o.Voter {
			voters++
		}
		if up(o) && o.alive() && !o.Unhealthy() {
			working++
		}
	}
	return voters, working
}

// staysUp is false for a node that is leaving: it may have lost its vote, whatever it last reported.
func staysUp(n *Node) bool { return n.Up && n.Departure == Staying }
