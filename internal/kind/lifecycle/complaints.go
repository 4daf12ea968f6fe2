package lifecycle

// hearLeader gives the members in a leader's charge its complaints about them.
func (c *Cluster) hearLeader(g *Group) {
	if !g.Up() {
		g.Sight = Sight{Failure: noObserver}
		return
	}

	var complaints map[string]Complaint
	if complaints, g.Sight = c.software.Complaints(g.Leader); len(complaints) == 0 {
		return
	}

	members := c.InCharge(g, c.All).Where(IsMember)
	for _, n := range members {
		n.Complaint = complaints[n.Spec.Name]
	}

	if g.hasCutOffLeader() {
		for _, n := range members.Where(deniesBeingDown) {
			n.Complaint = Complaint{}
		}
		g.Leader.Complaint = Complaint{Reason: ReasonDown, Text: "it does not reach most of the other nodes"}
	}
}

// hasCutOffLeader reports whether the leader is at fault, and not the nodes that it misses. A voter would notice that by itself.
func (g *Group) hasCutOffLeader() bool {
	members := g.Nodes.Where(IsMember)
	return !members.Any(isVoter) && 2*members.Count(deniesBeingDown) > len(members)
}

// deniesBeingDown reports whether a node that the leader misses finds nothing wrong with itself.
func deniesBeingDown(n *Node) bool {
	return n.Complaint.Reason == ReasonDown && n.alive() && n.Symptoms.Cause == ""
}
