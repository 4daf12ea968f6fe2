package backups

import (
	"cmp"
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/backupfiles"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/contents"
	"github.com/pleiad/pleiad/internal/control/cluster/copies"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	noun     = "backup"
	opCreate = model.OpCreateBackup

	// maxManual is how many backups a project can have in addition to the scheduled ones.
	maxManual = 500
)

// secret is the part of a backup's record that users never see.
type secret struct {
	BackupID string      `json:"id"`
	Key      []byte      `json:"key"`
	Origin   kind.Origin `json:"origin"`
	// NodeID is the node that takes the backup.
	NodeID string `json:"nodeId,omitempty"`
	// AddOns are the add-ons that the cluster had, with their values.
	AddOns model.AddOnValues `json:"addOns,omitempty"`
	// Volumes has the claims of the cluster's volumes by their ids.
	Volumes map[string]string `json:"volumes,omitempty"`
	// Outbound is for copies.
	Outbound copies.Outbound `json:"outbound,omitzero"`
}

// Secrets holds the keys of backups, by backup id.
var Secrets = store.NewCollection("backup-secrets", store.Schema[secret]{
	ID: func(s *secret) string { return s.BackupID },
})

// Core holds the dependencies that Service and Reconciler share. It has no writer.
type Core struct {
	tasks.Base
	Clusters *clusters.Core
	Files    *backupfiles.Files
	Buckets  *buckets.Registry
	Logs     *changelogs.Core
	Contents *contents.Core
	// Upgraded reports whether all servers have this release.
	Upgraded func(context.Context) (bool, error)
}

// Include makes the backups of clusters include the contents of their volumes.
func Include(c *Core, data *databackups.Core) {
	c.Contents = &contents.Core{Core: data, ConcludeLast: c.concludeLast}
	data.Ended = c.Contents.End
}

// Service carries out operations on backups, and serves their files to nodes and replicas.
type Service struct {
	*Core
	tasks.Writer
}

// CreateBackup starts a backup that stays until it is deleted.
func (s *Service) CreateBackup(ctx context.Context, clusterID string, spec model.ClusterBackupCreateSpec) (*model.Task, error) {
	if spec.Name != "" {
		if err := model.ValidateName("name", spec.Name); err != nil {
			return nil, err
		}
	}
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	d, err := s.plan(cl)
	if err != nil {
		return nil, err
	}
	if spec.Incremental && !d.Incremental {
		return nil, model.Errorf(model.CodeUnsupported, "cluster %s cannot take incremental backups", cl.Name).WithAction("take a full one")
	}
	d.Incremental, d.skipsVolumes = spec.Incremental, spec.SkipVolumes
	b := d.backup
	b.Name, b.DeletionProtection = cmp.Or(spec.Name, b.Name), spec.DeletionProtection
	task := s.NewTask(opCreate, model.Entity{ID: b.ID, Kind: noun}, opCreate)
	d.taskID = task.ID
	tasks.SetStep(task, opCreate, model.TaskStarted, "", nil, s.Now())
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if n, err := store.ClusterBackups.Count(tx, store.Query{Index: "manual", Value: b.ProjectID}); err != nil {
			return err
		} else if n >= maxManual {
			return model.Errorf(model.CodeQuotaError, "the project has reached the limit of %d manual backups", maxManual).
				WithAction("delete some with 'pleiad cluster backup delete BACKUP'")
		}
		// Names are not a unique key, because a generated name must never be refused.
		if n, err := store.ClusterBackups.Count(tx, store.Query{Index: "name", Value: store.Key(b.ProjectID, b.Name)}); err != nil {
			return err
		} else if n > 0 && spec.Name != "" {
			return model.Errorf(model.CodeNameTaken, "the project already has a backup named %s", b.Name).
				WithAction("choose another name, or delete it with 'pleiad cluster backup delete %s'", b.Name)
		}
		if err := store.ClusterBackups.CheckName(tx, b); err != nil && spec.Name != "" {
			return err
		}
		if err := s.begin(tx, d); err != nil {
			return err
		}
		if err := tasks.SetProject(tx, task, b.ProjectID); err != nil {
			return err
		}

		return store.Tasks.Put(tx, task)
	})
}

// DeleteBackup deletes a backup, or cancels it if it is still running.
func (s *Service) DeleteBackup(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_BACKUP", model.Entity{ID: id, Kind: noun})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		b, err := store.Lookup(tx, store.ClusterBackups, id, model.CodeBackupNotFound)
		if err != nil {
			return err
		}
		if b.State == model.StateCreating {
			err = s.fail(tx, id, model.Errorf(model.CodeConcurrentTask, "backup %s was deleted before it was complete", b.Name))
		} else {
			err = remove(tx, s.Contents, id, model.Errorf(model.CodeTaskCanceled, "backup %s was deleted", b.Name))
		}
		if err != nil {
			return err
		}
		if err := tasks.SetFormerProject(tx, task, b.ProjectID); err != nil {
			return err
		}

		return store.Tasks.Put(tx, task)
	})
}

// DiscardBackup drops a running backup without counting it as a failure. The service's writer must
// come from Canceling.
func (s *Service) DiscardBackup(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask(model.OpCancel, model.Entity{ID: id, Kind: noun})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		b, err := store.Lookup(tx, store.ClusterBackups, id, model.CodeBackupNotFound)
		if err != nil {
			return err
		}
		cl, err := store.Lookup(tx, store.Clusters, b.ClusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := tasks.SetProject(tx, task, b.ProjectID); err != nil {
			return err
		}
		canceled := model.Errorf(model.CodeTaskCanceled, "backup %s was canceled", b.Name)
		if b.State == model.StateReady { // only its volumes were left
			return errors.Join(store.Tasks.Put(tx, task), remove(tx, s.Contents, id, canceled))
		}

		if err := s.concludeLast(tx, cl, b, canceled); err != nil {
			return err
		}

		cl.Backup = nil
		return errors.Join(store.Tasks.Put(tx, task), store.Clusters.Put(tx, cl), remove(tx, s.Contents, id, nil))
	})
}

// restorer returns a cluster's kind and image. The error is Unsupported if either has no backups.
func (c *Core) restorer(cl *model.Cluster) (kind.Restorer, *model.NodeImage, error) {
	own, err := c.Clusters.KindOf(cl)
	if err != nil {
		return nil, nil, err
	}
	k, ok := own.(kind.Restorer)
	if !ok || !kind.Describe(own).Has(model.FeatureBackups) {
		return nil, nil, model.Errorf(model.CodeUnsupported, "clusters of type %s have no backups", cl.Type)
	}
	img, err := store.Lookup(c.Store, store.Images, cl.ImageID, model.CodeImageNotFound)
	if err != nil {
		return nil, nil, err
	}
	if !k.SupportsBackups(img.Node) {
		return nil, nil, model.Errorf(model.CodeUnsupported, "image %s of cluster %s is too old for backups", img.Name, cl.Name).
			WithAction("use a newer image; 'pleiad cluster change-version CLUSTER --image-id IMAGE' moves a cluster to one")
	}
	return k, img.Node, nil
}

// view returns a cluster's kind, and the view to ask it with.
func (c *Core) view(cl *model.Cluster) (kind.Restorer, kind.View, error) {
	k, _, err := c.restorer(cl)
	if err != nil {
		return nil, kind.View{}, err
	}
	v, err := c.Clusters.View(cl)
	return k, v, err
}
