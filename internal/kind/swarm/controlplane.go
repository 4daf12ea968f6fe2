package swarm

import (
	"net/netip"
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
)

// remotes returns the addresses of the managers that nodes can join.
func remotes(managers *lifecycle.Group) []string {
	var out []string
	for _, n := range managers.Nodes {
		if n.Up && !n.Health.Gone() && !n.Unhealthy() {
			out = append(out, netip.AddrPortFrom(n.Address(), swarmPort).String())
		}
	}
	return out
}

// token matches the join tokens of swarm mode (moby/swarmkit, ca.GenerateJoinToken).
var token = regexp.MustCompile(`^SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}$`)

// joinTokens returns the join tokens that the leader has read.
func joinTokens(managers *lifecycle.Group) (manager, worker string, ok bool) {
	if !managers.Up() || !managers.Leader.Done(stepTokens) {
		return "", "", false
	}
	lines := strings.Fields(managers.Leader.Node.Report.Result(stepTokens).Output)
	if len(lines) != 2 || !token.MatchString(lines[0]) || !token.MatchString(lines[1]) {
		return "", "", false
	}
	return lines[0], lines[1], true
}
