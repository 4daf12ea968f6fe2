package clusters

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/conversions"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// registerDeadline is how long a started VM has to register before ResumeCluster replaces it.
const registerDeadline = 5 * time.Minute

// ResumeCluster resumes a failed cluster from the step that failed. VMs that could not be
// created or never registered are replaced, and failed steps are retried at once.
func (s *Service) ResumeCluster(ctx context.Context, id string) (*model.Task, error) {
	return s.ResumeClusterWith(ctx, id, model.DrainOptions{})
}

// ResumeClusterWith is like ResumeCluster. The options that are set override those of the failed task.
func (s *Service) ResumeClusterWith(ctx context.Context, id string, drain model.DrainOptions) (*model.Task, error) {
	if err := drain.Validate(); err != nil {
		return nil, err
	}
	cl, k, p, err := s.lookup(id, func(cl *model.Cluster) error { return resumable(s.Store, cl) })
	if err != nil {
		return nil, err
	}
	here, err := s.nodesOf(id)
	if err != nil {
		return nil, err
	}
	for _, n := range k.Nodes(cl) {
		if v := here[n.Name]; v == nil || !s.failedToStart(cl, v) {
			continue
		}
		failed := kind.Replacement{NodeID: here[n.Name].ID, Operation: model.OpRepairNode, Why: "it failed to start or register"}
		if _, _, err := s.ReplaceNode(ctx, s.Writer, id, failed, nil); err != nil {
			return nil, err
		}
	}
	task := s.NewTask(opResume, model.Entity{ID: id, Kind: "cluster"})
	task.ProjectID, task.TenantID = p.ID, p.TenantID
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, id, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := resumable(tx, cl); err != nil {
			return err
		}
		if err := s.TakeOver(tx, cl, task, ""); err != nil {
			return err
		}
		if cl.Endpoint == "" {
			cl.State = model.ClusterCreating
		}
		steps := append([]string{stepCreateVMs}, k.Steps(cl)...)
		if cl.Endpoint != "" {
			steps = append(steps, k.Removal(cl)...)
		}
		if outdated(here, cl.ImageID) {
			steps = append(steps, stepReplaceNodes)
		}
		task.Steps = s.NewTask(opResume, task.Entity, append(steps, conversions.Steps(k, cl)...)...).Steps
		cl.UpgradeCanceled = false
		cl.SetDrain(model.DrainOptions{Force: drain.Force || cl.ForceDrain, TimeoutSeconds: cmp.Or(drain.TimeoutSeconds, cl.DrainTimeoutSeconds)})
		return errors.Join(store.Clusters.Put(tx, cl), store.Tasks.Put(tx, task))
	})
}

// failedToStart reports whether a VM could not be created or never registered, or has vanished before its cluster was up.
func (c *Core) failedToStart(cl *model.Cluster, v *model.VM) bool {
	if cl.Endpoint == "" && model.ConditionOf(v.Conditions, vms.ConditionPresent).Status == "False" {
		return true
	}
	if v.Deleting || v.State != model.VMStarted {
		return v.State == model.VMError || c.VMs.IsStranded(v)
	}
	_, err := nodes.Enrollments.Get(c.Store, v.ID)
	return errors.Is(err, store.ErrNotFound) && c.Tracker.Silent(v.ID, c.Now()) >= registerDeadline.Milliseconds()
}

func resumable(r store.Reader, cl *model.Cluster) error {
	if err := tasks.Admit(r, cl, opResume); err != nil || cl.State == model.ClusterRecoverableError {
		return err
	}
	return tasks.ClusterStateError(cl, opResume, "cluster %s is %s; there is nothing to resume", cl.Name, cl.State).
		WithAction("if something is wrong, 'pleiad cluster check %s' says what to do", cl.Name)
}
