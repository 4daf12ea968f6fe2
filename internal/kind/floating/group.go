package floating

import (
	"bytes"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/plan"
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

// Admits reports whether n may run keepalived: it already does, or each working node that runs it
// has n as a peer.
func (g Group) Admits(n *nodestate.State) bool {
	return n.ToldTo(StepHold) || !slices.ContainsFunc(g, func(m Member) bool {
		return m.ToldTo(StepHold) && m.works() && !m.advertisesTo(n.Address())
	})
}

func (m Member) mayHold() bool {
	if m.ToldTo(StepRelease) {
		return !m.Node.Report.Done(Release()) && !m.Health.Gone()
	}
	return m.Up
}

// works reports whether the node can be expected to activate a new configuration. Waiting for
// one that cannot would keep its replacement from taking over.
func (m Member) works() bool {
	return m.Up && m.Health.Responsive() && !m.Health.Gone() && !m.failsBeforeHold()
}

func (m Member) failsBeforeHold() bool {
	for _, step := range m.Node.Plan.Steps {
		if r := m.Node.Report.Result(step.ID); r != nil && r.State == plan.StepFailed {
			return true
		}
		if step.ID == StepHold {
			break
		}
	}
	return false
}

// advertisesTo reports whether the node has activated a configuration with this peer.
func (m Member) advertisesTo(peer netip.Addr) bool {
	configure, hold := m.Told(stepConfigure), m.Told(StepHold)
	if configure == nil || hold == nil || !m.Node.Report.Done(*hold) {
		return false
	}
	line := []byte(peerIndent + peer.String() + "\n")
	return slices.ContainsFunc(configure.Files, func(f plan.File) bool {
		return f.Path == ConfigFile && bytes.Contains(f.Content, line)
	})
}
