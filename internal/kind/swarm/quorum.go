package swarm

// quorum decides whether the swarm's Raft group can spare a manager.
type quorum struct {
	managers nodeList
}

// holdsWithout reports whether the swarm keeps its quorum without this manager.
func (q *quorum) holdsWithout(n *node) bool {
	voters, serving := q.countOthers(n)
	return serving > voters/2
}

// mayStop reports whether a node can be powered off without costing the swarm its quorum. A
// manager may still be working even if its agent is silent.
func (q *quorum) mayStop(n *node) bool {
	switch {
	case n.Spec.Role != RoleManager || n.ToldTo(stepLeave):
		return true
	case n.Health.Gone():
		return q.holdsWithout(n)
	}
	voters, serving := q.countOthers(n)
	return serving > (voters+1)/2
}

// mayRestart reports whether a manager may restart its Engine. A single manager always may.
func (q *quorum) mayRestart(n *node) bool {
	voters, serving := q.countOthers(n)
	return voters == 0 || serving > voters/2
}

// countOthers returns how many other managers may be in the Raft group, and how many of those
// are up.
func (q *quorum) countOthers(except *node) (voters, serving int) {
	for _, n := range q.managers {
		if n == except || n.did(stepLeave) || !(n.founder || n.ToldTo(stepJoin) || n.ToldTo(stepLeave)) {
			continue
		}
		voters++
		if n.up && n.Health.Responsive() && !n.Health.Gone() {
			serving++
		}
	}
	return voters, serving
}
