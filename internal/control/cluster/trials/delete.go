package trials

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/cluster/solo"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// deleteAll deletes the node, and then the disk that this has detached. The image stays, because the host's clusters need it.
func (p *pass) deleteAll(ctx context.Context) (outcome, error) {
	if p.node != nil {
		return waiting("deleting the node"), p.w.UpdateLedgers(ctx, func(tx *store.Tx) error { return solo.Delete(tx, p.node.ID) })
	}

	if d, err := store.Disks.Get(p.Store, p.trial.DiskID); err == nil {
		if d.Deleting {
			return waiting("deleting the disk"), nil
		}

		return waiting("deleting the disk"), p.w.UpdateLedgers(ctx, func(tx *store.Tx) error {
			tx.Frees()
			return disks.Release(tx, d.ID, p.trial.ID)
		})
	}

	for _, id := range []string{p.trial.NodeID, p.trial.DiskID} {
		if o, err := store.Orphans.Get(p.Store, id); err == nil && o.Error != nil {
			return failed(model.Errorf(o.Error.Code, "%s is left on the host: %s", o.Name, o.Error.Message).
				WithAction("Pleiad removes it as soon as it can; 'pleiad orphan list' shows it until then")), nil
		}
	}

	return passed("the host has nothing left of the trial but the image"), nil
}

// forget removes the records of a trial whose node and disk are gone.
func forget(tx *store.Tx, t *trial) error {
	if t.Floating != "" {
		lease := model.Lease{SubnetID: t.SubnetID, Address: t.Floating}
		if err := store.IgnoreNotFound(ledger.Leases.Delete(tx, lease.Key())); err != nil {
			return err
		}
	}

	return errors.Join(store.Projects.Delete(tx, t.ID), records.Delete(tx, t.ID))
}
