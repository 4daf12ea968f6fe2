package nodes

import (
	"sync"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// planHashes has the hash of each node's plan, which every long poll needs. The zero value is ready.
type planHashes struct{ byNode sync.Map }

type hashedPlan struct {
	plan *plan.Plan
	hash string
}

// of returns the hash of a plan from the store's cache, where a changed plan is another object.
func (h *planHashes) of(p *plan.Plan) string {
	stored, _ := h.byNode.Load(p.NodeID)
	known, _ := stored.(hashedPlan)
	if known.plan != p {
		known = hashedPlan{p, p.Hash()}
		h.byNode.Store(p.NodeID, known)
	}
	return known.hash
}

func (h *planHashes) forget(nodeID string) { h.byNode.Delete(nodeID) }
