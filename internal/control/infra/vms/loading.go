package vms

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// Loading describes a VM that a restore puts on its host.
type Loading struct {
	ProjectID string
	Spec      model.VMCreateSpec
	// Hosts can read the backup.
	Hosts []string
	// Complete is part of the transaction, and can change the VM before it is stored.
	Complete func(*store.Tx, *model.VM) error
}

// CreateLoading reserves all that a VM needs, and stores it without a task.
func (s *Service) CreateLoading(ctx context.Context, l Loading) error {
	r := &request{Service: s, loads: true}
	if err := r.plan(l.ProjectID, l.Spec); err != nil {
		return err
	}

	r.vm.Loading, r.node.Image = true, placement.Image{}
	if err := r.node.Restrict(l.Hosts); err != nil {
		return err
	}

	wanted := placement.Request{Tenant: placement.Tenant{ID: r.tenantID}, Nodes: []placement.Node{r.node}}
	return s.Ledger.Place(ctx, wanted, func(places []placement.Placement) error {
		return s.UpdateLedgers(ctx, func(tx *store.Tx) error {
			if err := l.Complete(tx, r.vm); err != nil {
				return err
			}
			return r.reserve(tx, places)
		})
	})
}

// Claim makes a task the current one of a standalone VM that a restore will replace.
func Claim(tx *store.Tx, id, taskID string) (*model.VM, error) {
	v, err := ownedVM(tx, "", id, model.OpRestoreData)
	switch {
	case err != nil:
		return nil, err
	case v.TaskID != "":
		return nil, errBusy(v)
	case v.State == model.VMSuspended:
		return nil, stateError(v, model.OpRestoreData, "it would lose its memory").WithAction("stop it with 'pleiad vm stop %s'", v.Name)
	}

	v.TaskID = taskID
	return v, store.VMs.Put(tx, v)
}
