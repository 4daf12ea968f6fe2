package clusters

import (
	"context"
	"errors"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/cluster/teardown"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// DeleteCluster is Delete for a cluster that needs no last backup. Its project keeps its volumes.
func (s *Service) DeleteCluster(ctx context.Context, id string) (*model.Task, error) {
	return s.Delete(ctx, id, model.ClusterDeleteOptions{SkipLastBackup: true})
}

// Delete starts deleting a cluster, whatever state it is in.
func (s *Service) Delete(ctx context.Context, id string, o model.ClusterDeleteOptions) (task *model.Task, _ error) {
	backUp, err := s.Backups.PlanLast(ctx, id, model.PrecedesDeletion, o.SkipLastBackup)
	if err != nil {
		return nil, err
	}

	policy, err := undo.Now(ctx, s.Base)
	if err != nil {
		return nil, err
	}

	err = s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		cl, err := store.Lookup(tx, store.Clusters, id, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := s.checkDeletable(tx, cl, o.Volumes); err != nil {
			return err
		}

		task = s.NewTask(opDelete, model.Entity{ID: id, Kind: "cluster"}, stepDeleteVMs, stepForget)
		if err := backUp(tx, cl, task); err != nil {
			return err
		}
		if err := s.TakeOver(tx, cl, task, "the cluster is being deleted"); err != nil {
			return err
		}

		cl.State, cl.DeleteVolumes = model.ClusterPendingDelete, o.Volumes
		cl.Undo = policy.ForCluster(cl, o, len(datadisks.Current(s.Store, cl)) > 0)
		undo.Offer(task, cl.Undo)
		return tasks.PutWithCluster(tx, task, cl)
	})
	return task, err
}

func (s *Service) checkDeletable(tx *store.Tx, cl *model.Cluster, withVolumes bool) error {
	if cl.DeletionProtection {
		return model.DeletionProtected("cluster", "'pleiad cluster unprotect %s'", cl.Meta)
	}

	users, err := serviceUsers(tx, cl.ID)
	if err != nil {
		return err
	}
	if len(users) > 0 {
		return model.Errorf(model.CodeContainerNotEmpty, "other clusters use nodes of cluster %s: %s", cl.Name, strings.Join(users, ", ")).
			With("id", cl.ID).With("kind", "cluster").WithAction("delete them first")
	}

	// A cluster can have more volumes than a transaction may read. The gate spares one that gets its protection after this.
	volumes, _, err := store.Disks.List(s.Store, store.Query{Index: "clusterId", Value: cl.ID})
	for _, d := range volumes {
		if withVolumes && d.DeletionProtection {
			return model.DeletionProtected("volume", "'pleiad disk unprotect %s'", d.Meta)
		}
	}
	return err
}

func (c *Core) remover() teardown.Remover {
	return teardown.Remover{Base: c.Base, Ledger: c.Ledger, Types: c.Types(), View: c.View, Erase: Erase}
}

// Erase deletes the secrets and the history of a cluster that is gone.
func Erase(tx *store.Tx, id string) error {
	return errors.Join(store.IgnoreNotFound(Secrets.Delete(tx, id)), deployment.PutAccounts(tx, id, nil), history.Forget(tx, id))
}
