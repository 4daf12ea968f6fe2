package api

import (
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/model"
)

// showDrift says whether an object matches its files. A noun without conditions gets a warning if it does not.
func (n *noun[T]) showDrift(from objects, shown *T) {
	if from.store == nil {
		return
	}
	for _, r := range applied.To(from.store, n.id(shown)) {
		switch c := r.Condition(); {
		case r.Object.Kind != n.kind: // an orphan has the id of a deleted VM
		case n.conditions != nil:
			*n.conditions(shown) = model.SetCondition(*n.conditions(shown), c)
		case c.Status == "False":
			warnings := n.head(shown).warnings
			*warnings = append(slices.Clip(*warnings), c.Message+"; "+c.Action)
		}
	}
}
