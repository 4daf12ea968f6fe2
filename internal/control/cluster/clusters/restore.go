package clusters

import (
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Backups lets a new cluster start from a backup.
type Backups interface {
	admission.Backups
	// Inherit checks that the cluster fits its backup, and returns the secrets that it starts with.
	Inherit(tx *store.Tx, cl *model.Cluster) (map[string]kind.Secret, error)
}

func (c *Core) inherit(tx *store.Tx, cl *model.Cluster) error {
	if cl.Restore == nil {
		return nil
	}
	secrets, err := c.Backups.Inherit(tx, cl)
	if err != nil {
		return err
	}
	return Secrets.Put(tx, &clusterSecrets{ClusterID: cl.ID, Secrets: secrets})
}
