package clusters

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Backups lets a cluster start from a backup, and end with one.
type Backups interface {
	admission.Backups
	// Inherit checks that the cluster fits its backup, and returns the secrets that it starts with.
	Inherit(tx *store.Tx, cl *model.Cluster) (map[string]kind.Secret, error)
	// PlanLast prepares the backup that precedes a deletion or a restore.
	PlanLast(ctx context.Context, clusterID, precedes string, skip bool) (LastBackup, error)
}

// LastBackup makes a new task wait for a backup, or adds a warning that none is possible. The caller passes the cluster before
// the task has changed it, and stores both.
type LastBackup func(tx *store.Tx, cl *model.Cluster, task *model.Task) error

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
