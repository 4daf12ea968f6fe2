package declared

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
)

type (
	node     = lifecycle.Node
	nodeList = lifecycle.Nodes
)

var hasAddress = lifecycle.HasAddress

// cluster is a cluster at the time of one decision, with the definitions that its nodes follow.
type cluster struct {
	*lifecycle.Cluster
	software
	endpoint netip.Addr
	scopes   map[*Kind]scope
	rollout  rollout
	// handover is set while new nodes must wait for it.
	handover *model.Disruption
	// failure is the first error of a template.
	failure error
}

func newCluster(k *Kind, whole *kind.View) *cluster {
	narrowed, handover := lifecycle.FinishHandoverFirst(*whole)
	v := &narrowed

	s := software{kind: k, view: v, kinds: map[*model.NodeImage]*Kind{v.Image: k}}
	c := &cluster{Cluster: lifecycle.New(v, k.Nodes(v.Cluster), s), software: s, endpoint: v.Addresses[kind.EndpointAddress], scopes: map[*Kind]scope{}}
	c.handover = handover
	for _, n := range c.Surplus {
		// A broken image may be unable to leave. The successor waits for the disk, so the two cannot overlap.
		neverServed := c.roleOf(n).Disk != nil && n.ToldTo(stepInit) && !n.Up
		if c.isLast(n) && (n.Health.Gone() || n.Did(stepLeave) || neverServed) {
			n.Known = false // nobody is left who could forget it
		}
	}
	c.Restoring = c.restoring()
	admitAction(c)
	c.rollout = newRollout(c)
	c.Reconfiguring = c.rollout.underWay()
	return c
}

// groupOf returns the group whose leader is in charge of a node.
func (c *cluster) groupOf(n *node) *lifecycle.Group {
	if c.roleOf(n).Group == model.GroupService {
		return c.Service
	}
	return c.Control
}

// groups returns the groups that have nodes.
func (c *cluster) groups() []*lifecycle.Group {
	if len(c.Service.Wanted) == 0 {
		return []*lifecycle.Group{c.Control}
	}
	return []*lifecycle.Group{c.Service, c.Control}
}

// isLast reports whether a new node can found the group of a surplus node again, and no other
// node of that group runs.
func (c *cluster) isLast(n *node) bool {
	r, g := c.roleOf(n), c.groupOf(n)
	runs := func(o *node) bool { return o != n && admitted(o) && !o.Health.Gone() }
	return r.hasLeader() && mayStartOver(r, g.Wanted) && !g.Nodes.Any(runs)
}

// founds reports whether a node creates its group, or has created it.
func (c *cluster) founds(n *node) bool {
	r, g := c.roleOf(n), c.groupOf(n)
	everUp := c.EverUp || g.Up()
	switch {
	case n.ToldTo(stepInit):
		return n.Wanted || c.EverUp || g != c.Control
	case !r.hasLeader() || !n.Wanted || n.ToldTo(stepJoin):
		return false
	case r.Together && !everUp:
		return true
	case g == c.Control && !c.EverUp:
		return n.Founder
	}
	vacant := !g.Nodes.Any(func(o *node) bool { return admitted(o) || o.ToldTo(stepLeave) })
	return vacant && (!everUp || mayStartOver(r, g.Wanted)) && (r.Together || n == g.Wanted[0])
}

func (c *cluster) facts(n *node) nodeFacts {
	if n == nil || !hasAddress(n) {
		return nodeFacts{}
	}
	f := nodeFacts{Name: n.Spec.Name, Address: n.Address().String(), Role: n.Spec.Role, Pool: n.Spec.Pool, Number: n.Node.VM.Number,
		Founder: c.founds(n), Member: n.Member, Gone: n.Health.Gone(), MemoryMB: int(n.Node.VM.Reserved.Memory >> 20),
		dockerCIDR: n.Node.VM.Networks[0].DockerCIDR}
	f.Zone, f.Replaced = n.Node.Zone, lifecycle.HasSuccessor(c.Cluster, n)

	if disk := c.roleOf(n).Disk; disk != nil {
		f.DiskMB = 1024 * cmp.Or(c.View.Cluster.DataDiskGB, disk.SizeGB)
		if attached := dataDisk(n); attached != nil { // its host may not have enlarged it yet
			f.DiskMB = 1024 * attached.CapacityGB
		}
	}
	if n.Node.Report != nil {
		f.features = n.Node.Report.Facts.Features
	}
	return f
}

func (c *cluster) factsOf(nodes nodeList) nodesFacts {
	all := nodesFacts{}
	for _, n := range nodes.Where(hasAddress) {
		all = append(all, c.facts(n))
	}
	return all
}

// works reports whether other nodes can rely on a node.
func (c *cluster) works(n *node) bool {
	return (n.Up || n.Member && !c.roleOf(n).hasLeader()) && !n.Health.Gone() && !n.Unhealthy()
}

// shared returns the part of the scope that is the same for all nodes that follow a definition.
func (c *cluster) shared(k *Kind) scope {
	s, known := c.scopes[k]
	if known {
		return s
	}
	s = k.newScope(c.View, &c.failure)
	s.Nodes, s.Members, s.Leader = map[string]nodesFacts{}, map[string]nodesFacts{}, c.leaderOf(c.Control)
	for _, r := range k.spec.Roles {
		s.Nodes[r.Name], s.Members[r.Name] = c.factsOf(c.Wanted.WithRole(r.Name)), c.factsOf(c.All.WithRole(r.Name).Where(c.works))
	}
	c.scopes[k] = s
	return s
}

// leaderOf returns the leader of a group, or the node that will be the first one.
func (c *cluster) leaderOf(g *lifecycle.Group) nodeFacts {
	if g.Up() {
		return c.facts(g.Leader)
	}
	return c.facts(g.Nodes.First(c.founds))
}

// scopeOf returns the scope of what a node runs.
func (c *cluster) scopeOf(n *node) scope {
	r, g := c.roleOf(n), c.groupOf(n)
	s := c.shared(r.kind)
	s.Node = c.facts(n)
	if kept := c.rollout.kept[n]; kept != nil {
		s.use(kept)
	}
	if g != c.Control {
		s.Leader = c.leaderOf(g)
	}
	if n == g.Leader {
		s.Roster = c.factsOf(c.InCharge(g, c.All).Where(lifecycle.IsMember))
	}
	s.logs = slices.Concat(r.units(s), r.Logs)
	return s
}
