package kubernetes

import "slices"

// quorum decides whether etcd can spare a node. It covers both dedicated etcd nodes and etcd
// on the control plane.
type quorum struct {
	nodes *nodeSet
	// external is set if the control plane nodes are not members of etcd.
	external bool
	// unhealthy are the names of the etcd nodes that do not answer the keeper.
	unhealthy []string
}

// holdsWithout reports whether etcd keeps its quorum without this node or, if etcd runs
// elsewhere, whether another control plane node works. A node that was told to release the
// address counts as working until it is removed, although its report does not show this any
// more. Otherwise two leaving nodes would wait for each other.
func (q *quorum) holdsWithout(leaving *node) bool {
	return q.hasMajority(leaving, 0, func(n *node) bool { return n.up || n.released() })
}

// mayStop reports whether a node that is still a member of etcd may be powered off: the
// others must be a majority of all members.
func (q *quorum) mayStop(n *node) bool {
	return !q.votes(n) || q.hasMajority(n, 1, func(n *node) bool { return n.up })
}

// hasMajority reports whether the healthy members other than leaving are a majority of all
// members of etcd. voters is the number of additional members that do not work.
func (q *quorum) hasMajority(leaving *node, voters int, serves func(*node) bool) bool {
	serving := 0
	for _, n := range q.nodes.all.withRole(leaving.Spec.Role) {
		if n == leaving {
			continue
		}
		if q.votes(n) {
			voters++
		}
		if serves(n) && n.Health.Responsive() && !n.Health.Gone() && !n.unhealthy() && !slices.Contains(q.unhealthy, n.Spec.Name) {
			serving++
		}
	}
	return serving > voters/2
}

// voters returns the names of the nodes that may be members of etcd and are not gone.
func (q *quorum) voters(masters nodeList) []string {
	var names []string
	for _, n := range masters {
		if q.votes(n) && !n.Health.Gone() {
			names = append(names, n.Spec.Name)
		}
	}
	return names
}

// votes reports whether the node may be a member of etcd and counts for the quorum.
func (q *quorum) votes(n *node) bool {
	switch {
	case n.Spec.Role == RoleEtcd:
		return n.ToldTo(stepServe)
	case n.Spec.Role != RoleMaster || q.external:
		return false
	default:
		return n.founder || n.ToldTo(stepEtcd) || n.released() || n.Node.Report.Done(etcdStep())
	}
}
