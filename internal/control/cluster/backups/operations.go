package backups

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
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
	// AddOns are the add-ons that the cluster had, with their values.
	AddOns model.AddOnValues `json:"addOns,omitempty"`
}

// Secrets holds the keys of backups, by backup id.
var Secrets = store.NewCollection("backup-secrets", store.Schema[secret]{
	ID: func(s *secret) string { return s.BackupID },
})

// Core holds the dependencies that Service and Reconciler share. It has no writer.
type Core struct {
	tasks.Base
	Clusters *clusters.Core
	Files    *Files
}

// Service carries out operations on backups, and serves their files to nodes and replicas.
type Service struct {
	*Core
	tasks.Writer
	// Limit is the total size of a project's backups, in bytes.
	Limit int64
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
	b, hidden, nodeID, err := s.plan(cl)
	if err != nil {
		return nil, err
	}
	b.Name = cmp.Or(spec.Name, b.Name)
	task := s.NewTask(opCreate, model.Entity{ID: b.ID, Kind: noun}, opCreate)
	tasks.SetStep(task, opCreate, model.TaskStarted, "", nil, s.Now())
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if n, err := store.ClusterBackups.Count(tx, store.Query{Index: "manual", Value: b.ProjectID}); err != nil {
			return err
		} else if n >= maxManual {
			return model.Errorf(model.CodeQuotaError, "the project has reached the limit of %d manual backups", maxManual).
				WithAction("delete some with 'pleiad cluster backup delete'")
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
		return errors.Join(s.begin(tx, b, hidden, nodeID), tasks.SetProject(tx, task, b.ProjectID), store.Tasks.Put(tx, task))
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
			err = remove(tx, id)
		}
		return errors.Join(err, tasks.SetProject(tx, task, b.ProjectID), store.Tasks.Put(tx, task))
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
		cl.Backup = nil
		return errors.Join(store.Tasks.Put(tx, task), store.Clusters.Put(tx, cl), remove(tx, id))
	})
}

// SetBackupSchedule replaces a cluster's schedule.
func (s *Service) SetBackupSchedule(ctx context.Context, clusterID string, schedule model.BackupSchedule) (*model.Task, error) {
	if err := schedule.Validate(); err != nil {
		return nil, err
	}
	task := s.CompletedTask("SET_BACKUP_SCHEDULE", model.Entity{ID: clusterID, Kind: "cluster"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if _, _, err := s.restorer(cl); err != nil {
			return err
		}
		cl.BackupSchedule = schedule
		return errors.Join(tasks.SetProject(tx, task, cl.ProjectID), store.Clusters.Put(tx, cl), store.Tasks.Put(tx, task))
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
			WithAction("use a newer image; 'pleiad cluster change-version' moves a cluster to one")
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

// plan returns the records of a new backup, and the node that will take it.
func (c *Core) plan(cl *model.Cluster) (_ *model.ClusterBackup, _ *secret, nodeID string, err error) {
	k, v, err := c.view(cl)
	if err != nil {
		return nil, nil, "", err
	}
	b := &model.ClusterBackup{
		Meta:  c.NewMeta(noun, fmt.Sprintf("%.47s-%s", cl.Name, c.Clock().UTC().Format("20060102-150405"))),
		State: model.StateCreating, ProjectID: cl.ProjectID, ClusterID: cl.ID, ClusterName: cl.Name,
		Type: cl.Type, Version: cl.Version, PodCIDR: cl.PodCIDR, ServiceCIDR: cl.ServiceCIDR, Converged: cl.Converged, DiskSizeGB: cl.DiskSizeGB,
		Settings: cl.Settings, DataDiskGB: cl.DataDiskGB,
	}
	if b.RoleCounts, err = c.roleCounts(cl); err != nil {
		return nil, nil, "", err
	}
	for _, p := range cl.Pools {
		p.Numbers = nil // a copy numbers its own nodes
		b.Pools = append(b.Pools, p)
	}
	hidden := &secret{BackupID: b.ID, Key: make([]byte, 32), AddOns: model.AddOnValues{}}
	for _, a := range cl.AddOns {
		hidden.AddOns[a.Name] = a.Values
	}
	rand.Read(hidden.Key)
	nodeID, hidden.Origin, err = k.PlanBackup(v)
	return b, hidden, nodeID, err
}

// roleCounts returns the sizes that a copy of a cluster inherits, apart from those of its workers' pools.
func (c *Core) roleCounts(cl *model.Cluster) (map[string]int, error) {
	k, err := c.Clusters.Types().Describe(cl)
	if err != nil || k.Has(model.FeatureSharedService) {
		return nil, err // the copy chooses where its service runs, which limits the size of its control plane
	}
	counts := map[string]int{}
	for _, role := range k.Roles {
		if g := cl.GroupOf(role); g != nil && role.Group != model.GroupWorkers {
			counts[role.Name] = g.Count
		}
	}
	return counts, nil
}

// inService reports whether a cluster has a state that is worth saving.
func inService(cl *model.Cluster) bool {
	return cl.Endpoint != "" && cl.Restore == nil && !cl.Warm && cl.State != model.ClusterCreating && cl.State != model.ClusterPendingDelete
}

// begin stores a new backup. It replaces a scheduled one that is running, so that the schedule
// never makes a user's request fail.
func (c *Core) begin(tx *store.Tx, b *model.ClusterBackup, hidden *secret, nodeID string) error {
	cl, err := store.Lookup(tx, store.Clusters, b.ClusterID, model.CodeClusterNotFound)
	if err != nil {
		return err
	}
	if !inService(cl) {
		return model.Errorf(model.CodeStateError, "cluster %s is being created, restored or deleted", cl.Name).WithAction("wait until it is READY")
	}
	if cl.Backup != nil {
		running, err := store.ClusterBackups.Get(tx, cl.Backup.BackupID)
		if err != nil {
			return err
		}
		if !running.Scheduled {
			return model.Errorf(model.CodeConcurrentTask, "backup %s of cluster %s is still running", running.Name, cl.Name).
				WithAction("wait for it, or cancel it with 'pleiad cluster backup delete %s'", running.ID)
		}
		if err := remove(tx, running.ID); err != nil {
			return err
		}
	}
	cl.Backup = &model.RunningBackup{BackupID: b.ID, NodeID: nodeID}
	return errors.Join(store.ClusterBackups.Put(tx, b), Secrets.Put(tx, hidden), store.Clusters.Put(tx, cl))
}

// fail deletes a backup, unless it is no longer running.
func (c *Core) fail(tx *store.Tx, id string, cause *model.Error) error {
	b, err := store.ClusterBackups.Get(tx, id)
	if err != nil || b.State != model.StateCreating {
		return store.IgnoreNotFound(err)
	}
	return errors.Join(remove(tx, id), c.end(tx, b, cause))
}

// end records the outcome of a backup in its task and its cluster. A nil cause means success.
func (c *Core) end(tx *store.Tx, b *model.ClusterBackup, cause *model.Error) error {
	if err := c.EndOpen(tx, b.ID, opCreate, cause); err != nil {
		return err
	}
	cl, err := store.Clusters.Get(tx, b.ClusterID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	cl.Backup = nil
	if cause == nil {
		c.setCondition(cl, "True", "Completed", "the last backup is "+b.Name)
	} else {
		since := max(model.ConditionOf(cl.Conditions, model.ConditionBackedUp).Time, cl.CreatedTime)
		c.setCondition(cl, "False", string(cause.Code), cause.Error())
		if !b.Scheduled { // its failure must not postpone the next scheduled backup
			cl.Conditions[len(cl.Conditions)-1].Time = since
		}
	}
	return store.Clusters.Put(tx, cl)
}

// setCondition always updates the condition's time, because the schedule counts from there.
func (c *Core) setCondition(cl *model.Cluster, status, reason, message string) {
	others := slices.DeleteFunc(slices.Clone(cl.Conditions), func(o model.Condition) bool { return o.Type == model.ConditionBackedUp })
	cl.Conditions = append(others, model.Condition{Type: model.ConditionBackedUp, Status: status, Reason: reason, Message: message, Time: c.Now()})
}

// remove deletes a backup's records. The error is StateError while a restore needs them.
func remove(tx *store.Tx, id string) error {
	users, _, err := store.Clusters.List(tx, store.Query{Index: "restore", Value: id})
	if err != nil {
		return err
	}
	if len(users) > 0 {
		return model.Errorf(model.CodeStateError, "cluster %s is being restored from this backup", users[0].Name).
			WithAction("wait until the cluster is READY")
	}
	return errors.Join(store.IgnoreNotFound(store.ClusterBackups.Delete(tx, id)), store.IgnoreNotFound(Secrets.Delete(tx, id)))
}
