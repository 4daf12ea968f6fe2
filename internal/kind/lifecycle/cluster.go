package lifecycle

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// Cluster is the state of a cluster's nodes at the time of one decision.
type Cluster struct {
	View *kind.View
	Traits
	// Wanted are the nodes that the spec asks for, in its order. Surplus are the others, sorted by
	// name. All has both.
	Wanted, Surplus, All Nodes
	// Retired are the nodes that a restore replaces. They are in none of the other lists.
	Retired Nodes
	// Workers are the wanted nodes that are in no group.
	Workers Nodes
	// Control is the control plane, whose leader is also in charge of the workers. Service is the
	// group of Traits.ServiceRole, and may be empty.
	Control, Service *Group
	// Reconfiguring is set by the kind while nodes take new settings. Healthy nodes are replaced afterwards.
	Reconfiguring bool
	// Restoring is set by the kind while running nodes load a backup. No healthy node leaves meanwhile.
	Restoring bool
	Budget    *Budget

	software Software
	// awaitsWorkloads is set while the task waits for CheckWorkloads.
	awaitsWorkloads bool
}

// New compares the nodes of a view with the specs of the wanted ones, and finds the leaders.
func New(v *kind.View, specs []kind.NodeSpec, software Software) *Cluster {
	c := &Cluster{View: v, Traits: software.Traits(), software: software, Control: &Group{}, Service: &Group{}}
	c.sortNodes(specs)
	c.findFounder()
	for _, n := range c.All {
		if n.Node == nil || n.Node.VM.Deleting {
			continue
		}
		if n.Standing = software.Standing(n); n.Member || n.Up {
			n.Symptoms, n.Crash = software.Symptoms(n), n.firstCrash(software)
		}
		if (recovery{c}).abandons(n) {
			n.Up, n.Voter, n.Departure = false, false, Dismissed
		}
	}
	for _, g := range []*Group{c.Control, c.Service} {
		g.noteDemotions()
		g.findLeader()
		c.hearLeader(g)
	}
	if !c.EverUp && !c.Control.Up() { // there is no cluster yet that could know a node
		for _, n := range c.InCharge(c.Control, c.All) {
			n.Known = false
		}
	}

	c.Budget = openBudget(c)
	return c
}

func (c *Cluster) sortNodes(specs []kind.NodeSpec) {
	active := *c.View
	if c.View.Cluster.Restore != nil {
		isRetired := func(n kind.Node) bool { return slices.Contains(c.View.Cluster.Restore.Retired, n.VM.ID) }
		wanted, surplus := nodesOf(specs, active)
		c.Retired = slices.Concat(wanted, surplus).Where(func(n *Node) bool { return n.Node != nil && isRetired(*n.Node) })
		active.Nodes = slices.DeleteFunc(slices.Clone(active.Nodes), isRetired)
	}
	c.Wanted, c.Surplus = nodesOf(specs, active)
	c.All = slices.Concat(c.Wanted, c.Surplus)
	for _, n := range c.All {
		n.Sharded = slices.Contains(c.ShardedRoles, n.Spec.Role)

		switch role := n.Spec.Role; {
		case role == c.ControlRole:
			c.Control.add(n)
		case role == c.ServiceRole && role != "":
			c.Service.add(n)
		}
	}
	c.Workers = c.Wanted.Where(isWorker)
}

func nodesOf(specs []kind.NodeSpec, v kind.View) (wanted, surplus Nodes) {
	wantedStates, surplusStates := nodestate.Of(specs, v)
	nodes := make([]Node, len(wantedStates)+len(surplusStates)) // a single allocation, because clusters can be large
	all := make(Nodes, 0, len(nodes))
	for _, states := range [][]nodestate.State{wantedStates, surplusStates} {
		for _, state := range states {
			n := &nodes[len(all)]
			n.State, n.Wanted = state, len(all) < len(wantedStates)
			all = append(all, n)
		}
	}
	return slices.Clip(all[:len(wantedStates)]), all[len(wantedStates):]
}

// findFounder keeps the node that was told to create the cluster. Only before the cluster has ever
// worked can another one take its place.
func (c *Cluster) findFounder() {
	nodes := c.Control.Nodes
	founder := nodes.First(func(n *Node) bool { return c.software.Founds(n) && (c.EverUp || n.Wanted) })
	if founder == nil && !c.EverUp && len(nodes) > 0 && nodes[0].Wanted {
		founder = nodes[0]
	}
	if founder != nil {
		founder.Founder = true
	}
}

// wardenOf returns the group whose leader observes and removes a node.
func (c *Cluster) wardenOf(n *Node) *Group {
	if isWorker(n) {
		return c.Control
	}
	return n.group
}

// InCharge returns those of the nodes that the leader of a group observes and removes.
func (c *Cluster) InCharge(g *Group, nodes Nodes) Nodes {
	return nodes.Where(func(n *Node) bool { return c.wardenOf(n) == g })
}

// Holders returns the nodes that share the API's address.
func (c *Cluster) Holders() floating.Group {
	var g floating.Group
	for _, n := range c.All {
		if n.group == c.Control && n.Node != nil {
			g = append(g, floating.Member{State: &n.State, Up: n.Up})
		}
	}
	return g
}

// Observing reports whether members should run their observations. While a cluster is created
// without a hitch, the steps that it waits for are recent enough, and the CPU is better spent on them.
func (c *Cluster) Observing() bool {
	return c.View.Cluster.State != model.ClusterCreating || c.View.Cluster.Restore != nil || c.All.Any(isSuspect)
}

// isSuspect reports whether a member has been silent for a while.
func isSuspect(n *Node) bool { return n.Member && n.Health.Silence() >= nodestate.SuspectAfter }
