// Package actions runs the actions that a cluster's kind offers, such as a switchover. A cluster has at
// most one at a time. It names the action in its record, and the kind adds that to the node's plan.
package actions

import (
	"context"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const stepRun = "RUN_ACTION"

// Service starts and stops actions.
type Service struct {
	tasks.Base
	tasks.Writer
	Clusters sidetask.Clusters
}

// RunAction starts an action on one node of a cluster.
func (s *Service) RunAction(ctx context.Context, clusterID string, spec model.ClusterActionSpec) (*model.Task, error) {
	cl, err := IdleCluster(s.Store, clusterID)
	if err != nil {
		return nil, err
	}
	k, err := s.Clusters.KindOf(cl)
	if err != nil {
		return nil, err
	}
	action, err := find(cl, kind.Describe(k).Actions, spec.Name)
	if err != nil {
		return nil, err
	}
	node, err := s.chooseNode(cl, action, strings.TrimSpace(spec.Node))
	if err != nil {
		return nil, err
	}
	return s.Start(ctx, cl.ID, model.RunningAction{Name: action.Name}, node, func(*store.Tx) error { return nil })
}

// Start gives a node an action. It calls prepare in the same transaction.
func (s *Service) Start(
	ctx context.Context, clusterID string, action model.RunningAction, node *model.VM, prepare func(*store.Tx) error,
) (*model.Task, error) {
	task := s.NewTask(model.OpRunAction, model.Entity{ID: clusterID, Kind: "cluster"}, stepRun)
	task.Steps[0].Options = map[string]string{model.OptionChange: action.Name + " on " + node.Name}
	action.NodeID, action.TaskID = node.ID, task.ID

	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := IdleCluster(tx, clusterID)
		if err != nil {
			return err
		}
		if err := prepare(tx); err != nil {
			return err
		}

		cl.Action = &action
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// IdleCluster returns a cluster unless a task or another action may be interrupting its nodes.
func IdleCluster(r store.Reader, id string) (*model.Cluster, error) {
	cl, err := store.Lookup(r, store.Clusters, id, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	return cl, tasks.AdmitChange(r, cl, model.OpRunAction)
}

func find(cl *model.Cluster, offered []model.ClusterAction, name string) (none model.ClusterAction, _ error) {
	if len(offered) == 0 {
		return none, model.Errorf(model.CodeUnsupported, "the image of cluster %s offers no actions", cl.Name).
			WithAction("if 'pleiad kind show %s' lists some, upgrade the cluster with 'pleiad cluster change-version CLUSTER --image-id IMAGE'", cl.Type)
	}
	var names []string
	for _, a := range offered {
		names = append(names, a.Name)
	}
	name, err := input.Keyword(name, names...)
	if err != nil {
		return none, model.Errorf(model.CodeInvalidEntity, "name of the action: %v", err).WithAction("list the actions with 'pleiad cluster run %s'", cl.Name)
	}
	return offered[slices.Index(names, name)], nil
}

func (s *Service) chooseNode(cl *model.Cluster, action model.ClusterAction, given string) (*model.VM, error) {
	operator, v, err := sidetask.OperatorOf(s.Clusters, cl)
	if err != nil {
		return nil, err
	}
	const next = "name one from 'pleiad cluster list-vms %s' with --node"
	switch i := slices.IndexFunc(v.Nodes, func(n kind.Node) bool { return n.VM.ID == given || strings.EqualFold(n.VM.Name, given) }); {
	case i >= 0:
		return operator.PlanAction(v, action.Name, v.Nodes[i].VM.ID)
	case given != "":
		return nil, model.Errorf(model.CodeInvalidEntity, "cluster %s has no node %q", cl.Name, model.Clip(given)).WithAction(next, cl.Name)
	case action.NeedsNode:
		return nil, model.Errorf(model.CodeInvalidEntity, "the action %s needs a node", action.Name).WithAction(next, cl.Name)
	}
	return operator.PlanAction(v, action.Name, "")
}

// Stop interrupts a cluster's action. The service's writer must come from Canceling.
func (s *Service) Stop(ctx context.Context, clusterID string) (*model.Task, error) {
	task := s.CompletedTask(model.OpCancel, model.Entity{ID: clusterID, Kind: "cluster"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		cl.Action = nil
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// Follower returns the reconciler that ends the tasks of actions.
func Follower(base tasks.Base, clusters sidetask.Clusters) sidetask.Follower {
	return sidetask.Follower{
		Base: base, Clusters: clusters, Step: stepRun,
		Check: sidetask.AskOperator(func(operator kind.Operator, v kind.View) (kind.Progress, error) {
			if cl := v.Cluster; cl.Action == nil || cl.TaskID != "" {
				return sidetask.Failed(model.Errorf(model.CodeConcurrentTask, "another task of cluster %s has interrupted the action", cl.Name).
					WithAction("run the action again when that task has ended")), nil
			}
			return operator.ActionProgress(v), nil
		}),
		End: func(tx *store.Tx, cl *model.Cluster) error {
			cl.Action = nil
			return store.Clusters.Put(tx, cl)
		},
	}
}
