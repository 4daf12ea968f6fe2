// Package restoretests proves that the backups of clusters can be restored. It starts a test by recording it in the cluster.
// The kind then has one node restore the newest backup and its change log, away from the live data.
//
// A test holds nothing up: it gives way to all other work on its cluster, and a scheduled one is then repeated.
package restoretests

import (
	"context"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Core holds what Service and Reconciler share.
type Core struct {
	tasks.Base
	Clusters sidetask.Clusters
}

// Service starts and stops the tests that users ask for.
type Service struct {
	Core
	tasks.Writer
}

// TestRestore starts a test of a cluster's newest backup. It replaces a scheduled one that is running.
func (s *Service) TestRestore(ctx context.Context, clusterID string) (*model.Task, error) {
	cl, err := idleCluster(s.Store, clusterID)
	if err != nil {
		return nil, err
	}
	test, err := s.plan(cl)
	if err != nil {
		return nil, err
	}

	task := s.NewTask(model.OpTestRestore, model.Entity{ID: cl.ID, Kind: "cluster"}, model.OpTestRestore)
	test.TaskID = task.ID
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := idleCluster(tx, clusterID)
		if err != nil {
			return err
		}
		if err := s.EndOpen(tx, cl.ID, model.OpTestRestore, interruption("another test has begun")); err != nil {
			return err
		}

		s.begin(cl, test)
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// Stop ends a cluster's test. The service's writer must come from Canceling.
func (s *Service) Stop(ctx context.Context, t *model.Task) (*model.Task, error) {
	task := s.CompletedTask(model.OpCancel, t.Entity)
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, t.Entity.ID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}

		cl.RestoreTest = nil
		return tasks.PutWithCluster(tx, task, cl)
	})
}

func idleCluster(r store.Reader, id string) (*model.Cluster, error) {
	cl, err := store.Lookup(r, store.Clusters, id, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	return cl, tasks.AdmitChange(r, cl, model.OpTestRestore)
}

// begin gives each test a start time of its own, by which the nodes tell them apart.
func (c Core) begin(cl *model.Cluster, test *model.RunningRestoreTest) {
	cl.RestoreTest, cl.RestoreTests.StartedTime = test, max(c.Now(), cl.RestoreTests.StartedTime+1)
}

// plan chooses the backup and the node.
func (c Core) plan(cl *model.Cluster) (*model.RunningRestoreTest, error) {
	tester, v, err := c.testerOf(cl)
	if err != nil {
		return nil, err
	}
	b, err := newest(c.Store, cl)
	if err != nil {
		return nil, err
	}

	test := &model.RunningRestoreTest{BackupID: b.ID, BaseID: b.BaseID}
	if test.Replays, err = changelogs.IsCurrent(c.Store, b); err != nil {
		return nil, err
	}
	test.NodeID, err = tester.PlanRestoreTest(v)
	return test, err
}

func (c Core) testerOf(cl *model.Cluster) (kind.RestoreTester, kind.View, error) {
	k, err := c.Clusters.KindOf(cl)
	if err != nil {
		return nil, kind.View{}, err
	}
	tester, ok := k.(kind.RestoreTester)
	if !ok || !kind.Describe(k).Has(model.FeatureRestoreTests) {
		return nil, kind.View{}, model.NoRestoreTests(cl)
	}

	v, err := c.Clusters.View(cl)
	return tester, v, err
}

// newest returns the latest complete backup of the cluster's present data.
func newest(r store.Reader, cl *model.Cluster) (*model.ClusterBackup, error) {
	all, _, err := store.ClusterBackups.List(r, store.Query{Index: "clusterId", Value: cl.ID})
	if err != nil {
		return nil, err
	}

	isUnfit := func(b *model.ClusterBackup) bool { return b.State != model.StateReady || b.SupersededBy.Time != 0 }
	all = slices.DeleteFunc(slices.Clone(all), isUnfit)
	if len(all) == 0 {
		return nil, model.Errorf(model.CodeBackupNotFound, "cluster %s has no backup of its present data", cl.Name).
			WithAction("run 'pleiad cluster backup create %s'", cl.Name)
	}
	return slices.MaxFunc(all, func(a, b *model.ClusterBackup) int { return strings.Compare(a.ID, b.ID) }), nil
}

func interruption(why string) *model.Error {
	return model.Errorf(model.CodeConcurrentTask, "the restore test was interrupted: %s", why).WithAction("start it again when the cluster is idle")
}
