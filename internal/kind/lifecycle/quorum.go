package lifecycle

// This file has the arithmetic of quorums. Only the budget calls it.

// holdsWithout reports whether a group keeps its quorum once a node has been removed from it. In a
// group without voters, another node must work. A node that is withdrawn counts as working, or two
// that leave would wait for each other.
func holdsWithout(n *Node) bool {
	voters, working := others(n, func(o *Node) bool { return o.Up || o.Departure == Withdrawn })
	return working > voters/2
}

// holdsWhileDown reports whether a group keeps its quorum while a node does not work, but keeps its vote.
func holdsWhileDown(n *Node) bool {
	voters, working := others(n, staysUp)
	if n.Voter {
		voters++
	}
	return working > voters/2
}

// isBestMoment reports whether a group is too small to spare a node at any time, and the others work.
func isBestMoment(n *Node) bool {
	voters, working := others(n, staysUp)
	if voters == 0 {
		return n.Voter || !n.group.Nodes.Any(func(o *Node) bool { return o != n && o.Up })
	}
	return voters == 1 && working > 0
}

// others counts the voters of a node's group other than itself, and the other nodes that are up and healthy.
// A node that Pleiad has interrupted does not work, whatever it last reported.
func others(n *Node, up func(*Node) bool) (voters, working int) {
	for _, o := range n.group.Nodes {
		if o == n {
			continue
		}

		if o.Voter {
			voters++
		}
		if up(o) && o.alive() && !o.Unhealthy() && o.Interruption == nil {
			working++
		}
	}
	return voters, working
}

// staysUp is false for a node that is leaving: it may have lost its vote, whatever it last reported.
func staysUp(n *Node) bool { return n.Up && n.Departure == Staying && !n.Exit.Granted() }
