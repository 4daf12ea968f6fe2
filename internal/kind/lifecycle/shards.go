package lifecycle

import "github.com/pleiad/pleiad/internal/model"

// Sharded nodes each have a share of the data, and any two of them may have the only working copies of some of it.
// So they go down one at a time, whatever their groups and pools, and only while all the others serve.

// missingShard returns another sharded node without which the cluster cannot spare this one, or nil.
func missingShard(c *Cluster, n *Node) *Node {
	if !n.Sharded {
		return nil
	}

	successor := successorOf(c, n.Exit)
	return c.All.First(func(o *Node) bool { return o != n && o != successor && withholdsShard(c, o) })
}

// withholdsShard reports whether a node has a share of the data, or is about to get one, and does not serve it.
func withholdsShard(c *Cluster, n *Node) bool {
	hasPredecessorLeft := func(d model.Disruption) bool { return d.Successor == n.Spec.Name && d.Granted() }

	switch {
	case !n.Sharded:
		return false
	case n.Member:
		return !servesShard(n) || n.Troubled()
	}
	return n.Known || c.Budget.records.First(hasPredecessorLeft) != nil
}

func servesShard(n *Node) bool {
	isBusy := n.Interruption != nil || n.Exit.Granted()
	return n.Member && n.alive() && !isHalted(n) && !n.Unhealthy() && !isBusy
}

// AbsentShard returns a sharded node that is down, joins or leaves, or nil if the members can read all the data.
func AbsentShard(c *Cluster) *Node {
	return c.All.First(func(n *Node) bool { return withholdsShard(c, n) && !servesShard(n) })
}

// MayTakeShard reports whether a sharded node may begin to join. Data moves to one node at a time, and not while
// another one gives its share away. isPrepared tells whether another node only waits for its turn.
func MayTakeShard(c *Cluster, n *Node, isPrepared func(*Node) bool) bool {
	isMoving := func(o *Node) bool {
		isLeaving := o.Exit.Granted() && !HasSuccessor(c, o)
		return o.Sharded && o.Known && !o.absent() && (isLeaving || !o.Member && o.Wanted)
	}
	if c.All.Any(isMoving) {
		return false
	}

	// No share can move while another is missing. So successors come first, and among them those that have their data.
	isSuccessor := func(o *Node) bool { return withholdsShard(c, o) }
	waiting := c.Wanted.Where(func(o *Node) bool { return o.Sharded && !o.Known })
	if successors := waiting.Where(isSuccessor); len(successors) > 0 {
		waiting = successors
	} else if c.All.Any(func(o *Node) bool { return o.Sharded && o.Member && !o.alive() }) {
		return false
	}

	waiting = waiting.Where(func(o *Node) bool { return o == n || isPrepared(o) })
	next := waiting.First(func(o *Node) bool { return !LacksData(o) })
	return next == n || next == nil && len(waiting) > 0 && waiting[0] == n
}

// HasSuccessor reports whether a wanted node takes the place of a leaving one.
func HasSuccessor(c *Cluster, n *Node) bool { return successorOf(c, n.Exit) != nil }
