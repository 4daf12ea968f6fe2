package servicing

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Replace gives a node a successor, as a repair would. Its task ends when the node is gone.
func (s *Service) Replace(ctx context.Context, clusterID, node string, spec model.NodeReplaceSpec) (*model.Task, error) {
	drain := model.DrainOptions{Force: spec.Force, TimeoutSeconds: spec.DrainTimeoutSeconds}
	if err := drain.Validate(); err != nil {
		return nil, err
	}
	in, n, err := s.idleNode(clusterID, node, model.OpReplaceNode)
	if err != nil {
		return nil, err
	}
	if risk := in.Services[n.VM.ID].ReplaceRisk; risk != nil {
		return nil, risk
	}
	changing := *in.Cluster
	changing.State = model.ClusterResizing
	steps := slices.Concat([]string{clusters.StepCreateVMs}, in.Kind.Steps(&changing), in.Kind.Removal(&changing))
	task := s.NewTask(model.OpReplaceNode, model.Entity{ID: clusterID, Kind: "cluster"}, steps...)
	task.Steps[0].Options = map[string]string{model.OptionChange: n.VM.Name}

	replacement := kind.Replacement{NodeID: n.VM.ID, Operation: model.OpReplaceNode, Why: "a user asked for it"}
	_, _, err = s.ReplaceNode(ctx, s.Writer, clusterID, replacement, func(tx *store.Tx, cl *model.Cluster) error {
		if !cl.SameNodes(in.Cluster) { // a repair has begun since the kind was asked
			return clusters.ConcurrentChange(cl)
		}
		if err := s.TakeOver(tx, cl, task, ""); err != nil {
			return err
		}
		cl.SetDrain(drain)
		return tasks.PutWithCluster(tx, task, cl)
	})
	return task, err
}
