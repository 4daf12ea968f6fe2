package observer

import (
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/store"
)

// Observe returns a copy of a cluster as users should see it, with its health and its operations; see health.Observe.
func (o *Observer) Observe(cl *model.Cluster) model.Cluster {
	f, err := o.Facts(cl)
	if err == nil { // the rest is still worth showing
		f.Cluster.Health = health.OfCluster(f)
	}

	f.Cluster.Operations, _ = tasks.Running(o.Store, cl) // likewise
	return *f.Cluster
}

// Check lists what is wrong with a cluster, and what to do about it.
func (o *Observer) Check(id string) (model.HealthReport, error) {
	cl, err := store.Lookup(o.Store, store.Clusters, id, model.CodeClusterNotFound)
	if err != nil {
		return model.HealthReport{}, err
	}

	f, err := o.Facts(cl)
	if err != nil {
		return model.HealthReport{}, err
	}

	settings, _, err := store.Deployments.List(o.Store, store.Query{})
	f.UndoIsOff = len(settings) > 0 && settings[0].UndoDays == 0
	if err == nil && o.BackupLimit != nil {
		f.BackupLimit, f.LimitAdvice, err = o.BackupLimit()
	}
	return health.Check(f), err
}

// Facts returns what the health of a cluster depends on. Even after an error, they have the observed cluster.
func (o *Observer) Facts(cl *model.Cluster) (health.Facts, error) {
	own := store.Query{Index: "clusterId", Value: cl.ID}
	nodes, _, nodesErr := store.VMs.List(o.Store, own)
	backups, _, backupsErr := store.ClusterBackups.List(o.Store, own)
	related, tasksErr := o.tasksOf(cl)

	f := health.Facts{Now: o.Now(), Nodes: nodes, Backups: backups, Tasks: related}
	newest := health.NewestBackup(cl, backups)
	f.Cluster = new(health.Observe(*cl, health.Evidence{Now: f.Now, Reconciled: o.reconciled(cl.ID), Node: o.node, Backup: newest}))
	f.CanBackUp = newest != nil || o.canBackUp(cl)
	return f, errors.Join(nodesErr, backupsErr, tasksErr)
}

// tasksOf returns the running task of a cluster, or all of them if one has failed.
func (o *Observer) tasksOf(cl *model.Cluster) ([]*model.Task, error) {
	if health.Failed(cl) {
		all, _, err := store.Tasks.List(o.Store, store.Query{Index: "entityId", Value: cl.ID})
		return all, err
	}
	if cl.TaskID == "" {
		return nil, nil
	}

	task, err := store.Tasks.Get(o.Store, cl.TaskID)
	if err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	return []*model.Task{task}, nil
}

// canBackUp is false if the cluster's kind cannot be loaded, which the condition Reconciled reports.
func (o *Observer) canBackUp(cl *model.Cluster) bool {
	k, err := o.describe(cl)
	return err == nil && k.Has(model.FeatureBackups)
}
