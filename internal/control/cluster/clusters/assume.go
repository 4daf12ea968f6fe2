package clusters

import (
	"cmp"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// AssumeDone records a cluster as if its task had completed, once its nodes and disks are as that would leave
// them. It is for a fork of the store.
func AssumeDone(c *Core, tx *store.Tx, cl *model.Cluster) error {
	if cl.State == model.ClusterPendingDelete {
		return c.remover().Forget(tx, cl.ID)
	}
	if cl.Conversion != nil {
		image, err := store.Images.Get(tx, cl.ImageID)
		if err != nil {
			return err
		}
		cl.Version, cl.Conversion = image.Node.Version, nil
	}

	if cl.Action, cl.Restart, cl.Disruptions = nil, nil, nil; cl.TaskID != "" {
		cl.State, cl.Endpoint = model.ClusterReady, cmp.Or(cl.Endpoint, "unknown")
		cl.TaskID, cl.PreviousSize, cl.Restore, cl.Recovery, cl.Backup = "", nil, nil, nil, nil
		if err := c.Updater().End(tx, cl); err != nil {
			return err
		}
	}
	return store.Clusters.Put(tx, cl)
}
