package servicing

import (
	"context"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// restartLimit is how long a task waits for a restarted node to work.
const restartLimit = 10 * time.Minute

// Restart shuts a node's VM down and starts it. Its task ends when the node works again, so that a
// script can restart one voter after the other.
func (s *Service) Restart(ctx context.Context, clusterID, node string, spec model.NodeRestartSpec) (*model.Task, error) {
	in, n, err := s.idleNode(clusterID, node, model.OpRestartNode)
	if err != nil {
		return nil, err
	}
	if risk := in.Services[n.VM.ID].RestartRisk; risk != nil && !spec.Force {
		return nil, risk
	}
	task := s.NewTask(model.OpRestartNode, model.Entity{ID: clusterID, Kind: "cluster"}, model.OpRestartNode)
	task.Steps[0].Options = map[string]string{model.OptionChange: n.VM.Name}
	restart := model.RunningRestart{NodeID: n.VM.ID, TaskID: task.ID, StartedTime: s.Now()}
	if n.Report != nil {
		restart.Agent = n.Report.Agent
	}
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := tasks.CheckIdle(tx, cl, model.OpRestartNode); err != nil {
			return err
		}
		if restart.VMTaskID, err = vms.BeginNodeRestart(s.Base, tx, clusterID, n.VM.ID); err != nil {
			return err
		}
		cl.Restart = &restart
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// StopWaiting ends the task of a restart, but not the restart itself. The service's writer must come from Canceling.
func (s *Service) StopWaiting(ctx context.Context, clusterID string) (*model.Task, error) {
	task := s.CompletedTask(model.OpCancel, model.Entity{ID: clusterID, Kind: "cluster"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		cl.Restart = nil
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// RestartFollower returns the reconciler that ends the tasks of restarts.
func RestartFollower(c *clusters.Core) sidetask.Follower {
	return sidetask.Follower{
		Base: c.Base, Clusters: c, Step: model.OpRestartNode,
		Check: func(k kind.Kind, v kind.View) (kind.Progress, error) { return restartProgress(c.Store, k, v) },
		End: func(tx *store.Tx, cl *model.Cluster) error {
			cl.Restart = nil
			return store.Clusters.Put(tx, cl)
		},
	}
}

func restartProgress(r store.Reader, k kind.Kind, v kind.View) (p kind.Progress, _ error) {
	restart := v.Cluster.Restart
	i := slices.IndexFunc(v.Nodes, func(n kind.Node) bool { return restart != nil && n.VM.ID == restart.NodeID && !n.VM.Deleting })
	if i < 0 {
		return sidetask.Failed(model.Errorf(model.CodeConcurrentTask, "the node has been removed from cluster %s", v.Cluster.Name).
			WithAction("see 'pleiad cluster history %s'", v.Cluster.Name)), nil
	}
	n := v.Nodes[i]
	power, err := store.Lookup(r, store.Tasks, restart.VMTaskID, model.CodeTaskNotFound)
	if err != nil {
		return p, err
	}
	var delay string
	switch {
	case power.State == model.TaskError && len(power.Steps[0].Errors) > 0:
		return sidetask.Failed(&power.Steps[0].Errors[0]), nil
	case !power.State.Finished():
		delay = "its VM is restarting"
	case n.Report == nil || n.Report.Agent == restart.Agent:
		delay = "it has not reported yet"
	case !hasCheckedItself(n):
		delay = "it is checking its services"
	default:
		delay = kind.ServiceOf(k, v)[n.VM.ID].Problem
	}
	switch {
	case delay == "":
		return kind.Progress{State: model.TaskCompleted, Message: n.VM.Name + " works again"}, nil
	case v.Now-restart.StartedTime > restartLimit.Milliseconds():
		return sidetask.Failed(model.Errorf(model.CodeNodeStepFailed, "node %s does not work %.0f minutes after its restart: %s", n.VM.Name, restartLimit.Minutes(), delay).
			WithAction("read 'pleiad node logs %[1]s', or run 'pleiad node replace %[1]s'", n.VM.Name)), nil
	}
	return kind.Progress{State: model.TaskStarted, Message: n.VM.Name + ": " + delay}, nil
}

// hasCheckedItself reports whether a node has made all its observations since its agent started. Until
// then, a lack of symptoms means nothing.
func hasCheckedItself(n kind.Node) bool {
	isMissing := func(wanted plan.Observation) bool {
		return !slices.ContainsFunc(n.Report.Observed, func(o plan.Observed) bool { return o.ID == wanted.ID })
	}
	return n.Plan == nil || !slices.ContainsFunc(n.Plan.Observe, isMissing)
}
