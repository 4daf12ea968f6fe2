package hosts

import (
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// AssumeRegistered records a new host as if it had answered with some facts. It is for a fork of the store.
func AssumeRegistered(base tasks.Base, tx *store.Tx, h *model.Host, facts model.HostFacts) error {
	h.State = model.HostReady
	h.Conditions = model.SetCondition(h.Conditions, model.Condition{Type: model.ConditionReachable, Status: "True", Time: base.Now()})
	if err := setFacts(base, tx, h, facts); err != nil {
		return err
	}
	return ledger.OpenHost(tx, h)
}
