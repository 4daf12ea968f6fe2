package lifecycle

// Group is the nodes of a role that has a leader and may have a quorum.
type Group struct {
	// Wanted are the nodes that the spec asks for, even if they do not exist yet.
	Wanted Nodes
	// Nodes are those that have an address, wanted ones first.
	Nodes Nodes
	// Leader does the work for the whole group, or is nil if no node can. It need not be the leader
	// of the group's consensus protocol.
	Leader *Node
	// Sight says whether the leader's complaints are current.
	Sight Sight
}

func (g *Group) add(n *Node) {
	n.group = g
	if n.Wanted {
		g.Wanted = append(g.Wanted, n)
	}
	if HasAddress(n) {
		g.Nodes = append(g.Nodes, n)
	}
}

// noteDemotions dismisses the surplus nodes whose votes another node has taken. Their own reports cannot show that.
func (g *Group) noteDemotions() {
	for _, n := range g.Nodes {
		hasDemoted := func(o *Node) bool { return o.alive() && o.Did(Demote.Step(n.Spec.Name)) }
		if !n.Wanted && g.Nodes.Any(hasDemoted) {
			n.Up, n.Voter, n.Departure = false, false, Dismissed
		}
	}
}

// Ranks of the candidates for leader, from the worst to the best.
const (
	unfit = iota
	silent
	unhealthy
	leaving
	willing
	incumbent
)

func rank(n *Node) int {
	switch {
	case !n.Up || n.Health.Gone():
		return unfit
	case !n.Health.Responsive():
		return silent
	case n.Unhealthy():
		return unhealthy
	case !n.Wanted:
		return leaving
	case !n.Leads:
		return willing
	default:
		return incumbent
	}
}

// findLeader keeps the leader as long as it works. Otherwise the first node that works takes over.
func (g *Group) findLeader() {
	best := unfit
	for _, n := range g.Nodes {
		if r := rank(n); r > best {
			g.Leader, best = n, r
		}
	}
}

// Up reports whether the group has a leader.
func (g *Group) Up() bool { return g.Leader != nil }

// Responsive reports whether the group has a leader that has reported recently.
func (g *Group) Responsive() bool { return g.Up() && g.Leader.Health.Responsive() }

// Serving returns the number of wanted nodes that are up and are not known to have failed.
func (g *Group) Serving() int { return g.Wanted.Count(serves) }

func serves(n *Node) bool {
	return n.Up && !n.absent() && !isHalted(n) && n.Symptoms.Cause == "" && !n.Unhealthy()
}

// NextToJoin returns the node that may join now, or nil. Only one joins at a time, and only after
// failed voters have been removed: another one that does not work would endanger the quorum.
func (g *Group) NextToJoin() *Node {
	var next *Node
	for _, n := range g.Nodes {
		switch {
		case n.Admission == Joined && (!n.alive() || !n.Wanted && n.Unhealthy()):
			return nil
		case n.Admission == Joining:
			return n
		case n.Admission == Prepared && n.Wanted && next == nil:
			next = n
		}
	}
	if !g.Up() {
		return nil
	}
	return next
}
