package servicing

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// turnLimit is how long a restart waits until the cluster can spare the node.
const turnLimit = 2 * time.Hour

// Restart shuts a node's VM down and starts it, once the cluster can spare it. Its task ends when the node works
// again, so that a script can restart one voter after the other.
func (s *Service) Restart(ctx context.Context, clusterID, node string, spec model.NodeRestartSpec) (*model.Task, error) {
	in, n, err := s.idleNode(clusterID, node, model.OpRestartNode)
	if err != nil {
		return nil, err
	}
	risk := in.Services[n.VM.ID].RestartRisk
	if risk != nil && !spec.Force {
		return nil, risk
	}

	task := s.NewTask(model.OpRestartNode, model.Entity{ID: clusterID, Kind: "cluster"}, model.OpRestartNode)
	task.Steps[0].Options = map[string]string{model.OptionChange: n.VM.Name}
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := tasks.AdmitChange(tx, cl, model.OpRestartNode); err != nil {
			return err
		}

		cl.Restart = &model.RunningRestart{NodeID: n.VM.ID, TaskID: task.ID, StartedTime: s.Now()}
		hasCompetition := rival(cl, n.VM, s.Now()) != ""
		if spec.Force || !hasCompetition { // otherwise the kind grants it later
			if err := beginRestart(s.Base, tx, cl, n, spec.Force && (risk != nil || hasCompetition)); err != nil {
				return err
			}
		}
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// rival says what else may have a claim on a node, or on its group. It returns "" for nothing.
func rival(cl *model.Cluster, node *model.VM, now int64) string {
	if cl.Backup.Holds(node.ID, now) {
		return "it is taking a backup"
	}

	isOfPeer := func(d model.Disruption) bool { return d.Granted() && d.Pool == node.Pool && d.NodeID != node.ID }
	if d := cl.Disruptions.First(isOfPeer); d != nil {
		return d.String()
	}
	return ""
}

// beginRestart starts the task of the VM, and records why the node is down. The caller stores the cluster.
func beginRestart(b tasks.Base, tx *store.Tx, cl *model.Cluster, n kind.Node, forced bool) (err error) {
	restart := cl.Restart
	if restart.VMTaskID, err = vms.BeginNodeRestart(b, tx, cl.ID, n.VM.ID); err != nil {
		return err
	}

	restart.StartedTime = b.Now()
	if n.Report != nil {
		restart.Agent = n.Report.Agent
	}

	d := model.NewDisruption(n.VM, model.OpRestartNode, lifecycle.RestartReason, restart.StartedTime)
	d.TaskID, d.GrantedTime, d.Agent, d.Forced = restart.TaskID, restart.StartedTime, restart.Agent, forced
	cl.Disruptions = cl.Disruptions.With(d)
	return nil
}

// StopWaiting ends the task of a restart, but not a restart that has begun. The service's writer must come from Canceling.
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

// RestartFollower returns the reconciler that begins the restarts whose turn has come, and ends their tasks.
func RestartFollower(c *clusters.Core) sidetask.Follower {
	return sidetask.Follower{
		Base: c.Base, Clusters: c, Step: model.OpRestartNode,
		Act:   func(ctx context.Context, w tasks.Writer, v kind.View) error { return takeTurn(ctx, c.Base, w, v) },
		Check: func(k kind.Kind, v kind.View) (kind.Progress, error) { return restartProgress(c.Store, k, v) },
		End: func(tx *store.Tx, cl *model.Cluster) error {
			if cl.Restart != nil { // from now on, the node's own checks say whether it works
				cl.Disruptions = cl.Disruptions.Without(model.Disruption{NodeID: cl.Restart.NodeID, Operation: model.OpRestartNode})
			}
			cl.Restart = nil
			return store.Clusters.Put(tx, cl)
		},
	}
}

// restarted returns the node of a cluster's restart, or nil.
func restarted(v kind.View) *kind.Node {
	restart := v.Cluster.Restart
	isRestarted := func(n kind.Node) bool { return restart != nil && n.VM.ID == restart.NodeID && !n.VM.Deleting }
	if i := slices.IndexFunc(v.Nodes, isRestarted); i >= 0 {
		return &v.Nodes[i]
	}
	return nil
}

// hasTurn reports whether a restart was granted, and has not begun.
func hasTurn(cl *model.Cluster) bool {
	isGrant := func(d model.Disruption) bool { return d.TaskID == cl.Restart.TaskID }
	return cl.Restart != nil && cl.Restart.VMTaskID == "" && cl.Disruptions.First(isGrant) != nil
}

func takeTurn(ctx context.Context, b tasks.Base, w tasks.Writer, v kind.View) error {
	n := restarted(v)
	if n == nil || !hasTurn(v.Cluster) {
		return nil
	}

	return w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, v.Cluster.ID)
		if err != nil || !hasTurn(cl) || cl.Restart.NodeID != n.VM.ID {
			return store.IgnoreNotFound(err)
		}

		if err := beginRestart(b, tx, cl, *n, false); err != nil {
			return err
		}
		return store.Clusters.Put(tx, cl)
	})
}

func restartProgress(r store.Reader, k kind.Kind, v kind.View) (p kind.Progress, _ error) {
	restart, n := v.Cluster.Restart, restarted(v)
	switch {
	case n == nil:
		return sidetask.Failed(model.Errorf(model.CodeConcurrentTask, "the node has been removed from cluster %s", v.Cluster.Name).
			WithAction("see 'pleiad cluster history %s'", v.Cluster.Name)), nil
	case restart.VMTaskID == "":
		return turnProgress(v, n.VM), nil
	}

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
	case !lifecycle.HasCheckedItself(*n):
		delay = "it is checking its services"
	default:
		delay = kind.ServiceOf(k, v)[n.VM.ID].Problem
	}
	switch {
	case delay == "":
		return kind.Progress{State: model.TaskCompleted, Message: n.VM.Name + " works again"}, nil
	case v.Now-restart.StartedTime > model.GrantLimit.Milliseconds():
		return sidetask.Failed(model.Errorf(model.CodeNodeStepFailed, "node %s does not work %.0f minutes after its restart: %s", n.VM.Name, model.GrantLimit.Minutes(), delay).
			WithAction("read 'pleiad node logs %[1]s', or run 'pleiad node replace %[1]s'", n.VM.Name)), nil
	}
	return kind.Progress{State: model.TaskStarted, Message: n.VM.Name + ": " + delay}, nil
}

// turnProgress reports on a restart that has not begun.
func turnProgress(v kind.View, node *model.VM) kind.Progress {
	obstacle := cmp.Or(rival(v.Cluster, node, v.Now), "the cluster cannot spare it")
	if v.Now-v.Cluster.Restart.StartedTime < turnLimit.Milliseconds() {
		return kind.Progress{State: model.TaskStarted, Message: node.Name + ": waiting while " + obstacle}
	}

	return sidetask.Failed(model.Errorf(model.CodeStateError, "node %s was not restarted in %.0f hours: %s", node.Name, turnLimit.Hours(), obstacle).
		WithAction("see 'pleiad cluster check %s', or accept an outage with --force", v.Cluster.Name))
}
