package node

import (
	"fmt"

	"github.com/pleiad/pleiad/internal/node/bootstrap"
)

// hostname gives a spare node the name that it has in its cluster.
type hostname struct {
	network *network
	boot    bootstrap.Bootstrap
	// taken is the name from the node's plans, or empty.
	taken string
}

// take applies the name in a plan. A node serves only one cluster, so it refuses a second name, and
// the plan of a spare after that. A server could send either after a restore of its store.
func (h *hostname) take(name string) error {
	switch {
	case name == h.taken:
		return nil
	case h.taken != "":
		return fmt.Errorf("this node is already %s", h.taken)
	}
	renamed := h.boot
	renamed.Hostname = name
	if err := renamed.Validate(); err != nil {
		return err
	}
	if err := h.network.setHostname(renamed); err != nil {
		return err
	}
	h.taken = name
	return nil
}
