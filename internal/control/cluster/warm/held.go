package warm

import (
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// isHeld reports whether a tenant may have claimed a warm cluster after the backup that the store was
// restored from. Nobody else may get such a cluster, and only an operator deletes it.
func isHeld(r store.Reader, cl *model.Cluster) bool {
	return cl.State != model.ClusterPendingDelete && ledger.IsFromBackup(r, cl.CreatedTime)
}

// heldIn describes the first held cluster of a pool. It returns nil if there is none.
func heldIn(r store.Reader, poolID string) (*model.Error, error) {
	all, err := clustersOf(r, poolID)
	for _, cl := range all {
		if isHeld(r, cl) {
			return model.Errorf(model.CodeStateError, "cluster %s is held, because a tenant may have claimed it after the store's backup", cl.ID).
				With("id", cl.ID).WithAction("once nobody needs its data, run 'pleiad cluster delete %s'", cl.ID), nil
		}
	}
	return nil, err
}
