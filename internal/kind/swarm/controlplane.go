package swarm

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
)

// controlPlane is the state of the managers: which are up, which one leads, and which may join.
type controlPlane struct {
	// endpoint is the API's address, or the zero Addr if it is not known yet.
	endpoint netip.Addr
	// everUp is set if the swarm has ever worked.
	everUp bool
	// managers are the managers that have an address, wanted ones first.
	managers nodeList
	// leader is the manager that runs the cluster-wide steps, or nil if none can. It is not
	// necessarily the leader of the swarm's Raft group.
	leader *node
}

func newControlPlane(v *kind.View, nodes *nodeSet) *controlPlane {
	return &controlPlane{endpoint: v.Addresses[kind.EndpointAddress], everUp: v.Cluster.Endpoint != "", managers: nodes.all.withRole(RoleManager)}
}

// findLeader determines which node is the founder, which managers are up, and which is the
// leader. A leader keeps its role as long as it reports. Otherwise the first manager that
// is up becomes the leader.
func (c *controlPlane) findLeader() {
	for _, n := range c.managers {
		n.founder = n.ToldTo(stepInit)
		n.up = n.Node.Report.Done(serveStep(n)) && !n.ToldTo(stepLeave) // a manager that was told to leave has been demoted
	}
	if !c.everUp && !slices.ContainsFunc(c.managers, func(n *node) bool { return n.founder }) && len(c.managers) > 0 && c.managers[0].wanted {
		c.managers[0].founder = true
	}
	rank := func(n *node) int {
		switch {
		case !n.up || n.Health.Gone():
			return 0
		case !n.Health.Responsive():
			return 1
		case !n.wanted:
			return 2
		case !n.ToldTo(stepTokens) && !n.ToldTo(stepRotate):
			return 3
		default:
			return 4
		}
	}
	for _, n := range c.managers {
		if rank(n) > 0 && (c.leader == nil || rank(n) > rank(c.leader)) {
			c.leader = n
		}
	}
}

// apiUp reports whether a manager is up.
func (c *controlPlane) apiUp() bool { return c.leader != nil && c.leader.up }

// responsive reports whether the leader is up and has reported recently.
func (c *controlPlane) responsive() bool { return c.apiUp() && c.leader.Health.Responsive() }

// serving returns the number of wanted managers that are up and healthy.
func (c *controlPlane) serving() int {
	return c.managers.count(func(n *node) bool { return n.wanted && n.serves() })
}

// nextToJoin returns the manager that may join now, or nil. Only one joins at a time, and
// all others must be healthy.
func (c *controlPlane) nextToJoin() *node {
	var next *node
	for _, n := range c.managers {
		switch {
		case n.joined():
			if !n.up || !n.Health.Responsive() || n.Health.Gone() {
				return nil
			}
		case n.ToldTo(stepJoin):
			return n
		case next == nil && n.wanted:
			next = n
		}
	}
	return next
}

// remotes returns the addresses of the managers that nodes can join.
func (c *controlPlane) remotes() []string {
	var out []string
	for _, n := range c.managers {
		if n.up && !n.Health.Gone() {
			out = append(out, netip.AddrPortFrom(n.Address(), swarmPort).String())
		}
	}
	return out
}

// token matches the join tokens of swarm mode (moby/swarmkit, ca.GenerateJoinToken).
var token = regexp.MustCompile(`^SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}$`)

// tokens returns the join tokens that the leader has read.
func (c *controlPlane) tokens() (manager, worker string, ok bool) {
	if c.leader == nil || !c.leader.Done(stepTokens) {
		return "", "", false
	}
	lines := strings.Fields(c.leader.Node.Report.Result(stepTokens).Output)
	if len(lines) != 2 || !token.MatchString(lines[0]) || !token.MatchString(lines[1]) {
		return "", "", false
	}
	return lines[0], lines[1], true
}

// observeDown is the observation that lists the nodes that are not Ready.
const observeDown = "down"

// isDown reports whether the swarm currently reports the node as down.
func (c *controlPlane) isDown(n *node) bool {
	if !c.responsive() {
		return false
	}
	seen, ok := c.leader.Node.Report.Saw(observeDown)
	return ok && slices.Contains(strings.Fields(seen), n.Spec.Name)
}
