package backups

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// recovery is a checked request to rebuild a cluster that has lost its quorum.
type recovery struct {
	kind.Recovery
	view kind.View
	// restore is nil if there are survivors.
	restore *restoration
}

// PlanRecovery says what RecoverCluster would do, and changes nothing.
func (s *Service) PlanRecovery(_ context.Context, clusterID string, op model.ClusterRecoverOperation) (model.RecoveryPlan, error) {
	r, err := s.planRecovery(clusterID, op)
	if err != nil {
		return model.RecoveryPlan{}, err
	}
	return r.describe(), nil
}

// RecoverCluster rebuilds a cluster that has lost its quorum, from surviving nodes or from a backup.
func (s *Service) RecoverCluster(ctx context.Context, clusterID string, op model.ClusterRecoverOperation) (*model.Task, error) {
	r, err := s.planRecovery(clusterID, op)
	if err != nil {
		return nil, err
	}
	if r.restore != nil {
		return s.startRestore(ctx, s.Writer, r.restore, model.OpRecover, r.Obstacle)
	}
	task, err := s.restoreTask(r.view.Cluster, model.OpRecover, kind.StepRevive)
	if err != nil {
		return nil, err
	}
	return task, s.Update(ctx, func(tx *store.Tx) error { return s.startRecovery(tx, r, task) })
}

func (s *Service) planRecovery(clusterID string, op model.ClusterRecoverOperation) (*recovery, error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	if op.BackupID != "" && len(op.Survivors) > 0 {
		return nil, model.Errorf(model.CodeInvalidEntity, "a recovery takes its data from survivors or from a backup").WithAction("leave one of them out")
	}
	k, err := s.Clusters.KindOf(cl)
	if err != nil {
		return nil, err
	}
	recoverer, ok := k.(kind.Recoverer)
	if !ok || !hasServed(cl) {
		return nil, model.Errorf(model.CodeStateError, "cluster %s is %s, and has nothing to recover", cl.Name, cl.State).WithAction("see 'pleiad cluster check %s'", cl.Name)
	}
	r := &recovery{}
	if r.view, err = s.Clusters.View(cl); err != nil {
		return nil, err
	}
	if r.Recovery, err = recoverer.PlanRecovery(r.view, op); err != nil || r.Obstacle == "" {
		return r, err
	}
	if len(op.Survivors) > 0 {
		return nil, model.Errorf(model.CodeStateError, "cluster %s cannot continue from a node: %s", cl.Name, r.Obstacle).WithAction("leave out --from, and add --dry-run to see what a backup would bring back")
	}
	source, err := s.LastSaved(cl, op.BackupID, r.Obstacle)
	if err != nil {
		return nil, err
	}

	from := model.ClusterRestoreOperation{BackupID: source.Backup.ID, Time: source.Time}
	if r.restore, err = s.planRestore(cl, from, recoverer.PlanRebuild); err != nil {
		return nil, err
	}
	r.restore.warnings = append(r.restore.warnings, source.Warnings...)
	return r, nil
}

func hasServed(cl *model.Cluster) bool {
	return cl.Endpoint != "" && !slices.Contains([]model.ClusterState{model.ClusterCreating, model.ClusterPendingDelete, model.ClusterFatalError}, cl.State)
}

// LastSaved returns a backup and the changes after it if they were saved. By default that is the cluster's last saved state.
func (c *Core) LastSaved(cl *model.Cluster, id, obstacle string) (none model.RestorePoint, _ error) {
	if id != "" {
		b, _, err := completed(c.Store, cl.ProjectID, id)
		if err != nil {
			return none, err
		}
		if last, err := c.Logs.Last(cl.ID); err == nil && last.Backup.ID == id {
			return last, nil // as the plan has said
		}
		return c.Logs.ToEnd(b), nil
	}

	point, err := c.Logs.Last(cl.ID)
	if errors.Is(err, model.ErrorOf(model.CodeBackupNotFound)) {
		return none, model.Errorf(model.CodeStateError, "cluster %s cannot be recovered: %s, and it has no backup", cl.Name, obstacle).
			WithAction("bring its nodes or their hosts back, or create a new cluster")
	}
	return point, err
}

// startRecovery powers off the abandoned nodes at once, so that the survivors need not wait for room for new ones.
func (s *Service) startRecovery(tx *store.Tx, r *recovery, task *model.Task) error {
	was := r.view.Cluster
	cl, err := store.Lookup(tx, store.Clusters, was.ID, model.CodeClusterNotFound)
	if err != nil {
		return err
	}
	if !cl.SameNodes(was) || cl.TaskID != was.TaskID {
		return clusters.ConcurrentChange(cl)
	}
	for _, id := range r.Abandoned {
		vm, err := store.Lookup(tx, store.VMs, id, model.CodeVMNotFound)
		if err != nil {
			return err
		}
		vm.PowerOff = true
		if err := store.VMs.Put(tx, vm); err != nil {
			return err
		}
	}
	running := &model.RunningRecovery{StartedTime: s.Now(), Survivors: r.Survivors, Abandoned: r.Abandoned}
	if cl.Recovery != nil { // its nodes may be of another role
		running.LogID = cl.Recovery.LogID
		running.Abandoned = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Abandoned, cl.Recovery.Abandoned))))
	}
	cl.Recovery, cl.Restore, cl.PreviousSize = running, nil, nil
	if err := changelogs.EndHistory(tx, cl); err != nil {
		return err
	}
	if tasks.HasOpenStep(task, model.StepFirstBackup) {
		s.setCondition(cl, "Unknown", model.ReasonRecovered, "no backup has been taken since the recovery")
	}

	if err := s.supersede(tx, cl, task, "the cluster is being recovered"); err != nil {
		return err
	}
	return store.Clusters.Put(tx, cl)
}
