package endpoint

import (
	"net/netip"
	"slices"
)

// answer is what a target says about itself.
type answer int

const (
	silent answer = iota
	refuses
	serves
)

// patience is how often in a row the chosen target may be silent. A change resets all connections to it.
const patience = 2

// chooser picks the other node to which a node sends what is for the endpoint.
type chooser struct {
	// chosen is not valid while no other node serves.
	chosen   netip.Addr
	silences int
}

// update keeps the chosen target while it serves. It also keeps a silent one if no other serves, because
// then it may be only the answer that is missing.
func (c *chooser) update(own netip.Addr, targets []netip.Addr, ask func(netip.Addr) answer) {
	current := refuses
	if slices.Contains(targets, c.chosen) {
		current = ask(c.chosen)
	}

	if c.silences++; current != silent {
		c.silences = 0
	}
	if current == serves || current == silent && c.silences < patience {
		return
	}

	for _, other := range inTurn(own, targets) {
		if other != own && other != c.chosen && ask(other) == serves {
			c.chosen, c.silences = other, 0
			return
		}
	}

	if current == refuses {
		c.chosen = netip.Addr{}
	}
}

// inTurn starts the list at another target for each node, which spreads the nodes over those that serve.
func inTurn(own netip.Addr, targets []netip.Addr) []netip.Addr {
	first := int(own.As16()[15]) % max(len(targets), 1)

	return slices.Concat(targets[first:], targets[:first])
}
