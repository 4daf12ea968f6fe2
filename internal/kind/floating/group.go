package floating

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Member is a control plane node whose VM exists. The VM may be in the process of deletion.
type Member struct {
	*nodestate.State
	// Up is set if the node serves the API.
	Up bool
}

// Group orders the changes of the nodes that share an address, so that keepalived only runs on
// nodes that the others have as a peer. Any other node would get no adverts, take the address
// and announce it. The rightful holder does not announce it again, so clients would send to the
// wrong node until their ARP entries expire.
type Group []Member

// Peers returns the addresses of the nodes that n exchanges adverts with. A node that is being
// removed stays among them until its keepalived has stopped.
func (g Group) Peers(n *nodestate.State) []netip.Addr {
	var peers []netip.Addr
	for _, m := range g {
		if address := m.Node.Address(); m.State != n && address.IsValid() && m.mayHold() {
			peers = append(peers, address)
		}
	}
	return peers
}

// Hold returns the steps that let n hold the address with its peers. A node keeps the steps that it
// has done while its peers stay the same, whichever release has written them.
func (g Group) Hold(n *nodestate.State, endpoint netip.Addr, subnet *model.Subnet, check string) []plan.Step {
	peers := g.Peers(n)
	listed := slices.DeleteFunc(activePeers(n), func(a netip.Addr) bool { return a == endpoint || a.IsLoopback() })
	unchanged := slices.Equal(listed, peers)
	if IsRouted(*n.Node, endpoint) { // the peers only decide whether the node runs its check
		unchanged = bytes.Contains(n.ToldFile(stepConfigure, ConfigFile), []byte(tracking)) == (len(peers) > 0)
	}
	if n.Did(StepHold) && unchanged {
		return []plan.Step{*n.Told(stepConfigure), *n.Told(StepHold)}
	}
	return Hold(*n.Node, endpoint, subnet, peers, check)
}

// Admits reports whether n may run keepalived: it already does, its address is routed, or each
// working node that runs it has n as a peer.
func (g Group) Admits(n *nodestate.State, endpoint netip.Addr) bool {
	return n.ToldTo(StepHold) || IsRouted(*n.Node, endpoint) || !slices.ContainsFunc(g, func(m Member) bool {
		return m.ToldTo(StepHold) && m.works() && !slices.Contains(activePeers(m.State), n.Address())
	})
}

func (m Member) mayHold() bool {
	if m.ToldTo(StepRelease) {
		return !m.Completed(StepRelease) && !m.Health.Gone()
	}
	return m.Up
}

// works reports whether the node can be expected to activate a new configuration. Waiting for
// one that cannot would keep its replacement from taking over.
func (m Member) works() bool {
	return m.Up && m.Health.Responsive() && !m.Health.Gone() && !m.failsBeforeHold()
}

func (m Member) failsBeforeHold() bool {
	if m.Node.Report.Refused != "" {
		return true
	}
	for _, step := range m.Node.Plan.Steps {
		if r := m.Node.Report.Result(step.ID); step.Lane == "" && r != nil && (r.State == plan.StepFailed || r.Error != "") {
			return true
		}
		if step.ID == StepHold {
			break
		}
	}
	return false
}

// activePeers returns the peers in the configuration that the node has activated.
func activePeers(n *nodestate.State) (peers []netip.Addr) {
	if !n.Did(StepHold) {
		return nil
	}
	_, rest, _ := strings.Cut(string(n.ToldFile(stepConfigure, ConfigFile)), "unicast_peer {")
	list, _, _ := strings.Cut(rest, "}")
	for text := range strings.FieldsSeq(list) {
		if a, err := netip.ParseAddr(text); err == nil {
			peers = append(peers, a)
		}
	}
	return peers
}
