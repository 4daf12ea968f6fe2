package wizard

import (
	"context"
	"fmt"
	"strconv"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clierr"
	"github.com/pleiad/pleiad/internal/cli/notation"
)

// clusterStep creates the first cluster, or continues its creation.
type clusterStep struct{ *run }

func (r clusterStep) ensureCluster(ctx context.Context) error {
	if r.plan.SkipCluster {
		r.Terminal.Say("Skipped: --cluster is empty")
		return r.tryHost(ctx, false)
	}
	all, err := r.server.API.Clusters.List(ctx, r.result.ProjectID)
	if err != nil {
		return err
	}
	cluster, err := findOrName(r.run, clusters, all, &r.plan.Cluster, Ref{})
	if err != nil {
		return err
	}
	if err := r.tryHost(ctx, cluster == nil); err != nil {
		return err
	}

	var task *types.Task
	switch {
	case cluster == nil:
		task, err = r.createCluster(ctx)
	case cluster.State == types.ClusterReady:
		r.result.ClusterID = cluster.ID
		return nil
	case cluster.State == types.ClusterRecoverableError:
		task, err = r.server.API.Clusters.Resume(ctx, cluster.ID)
	case cluster.TaskID != "" && cluster.State != types.ClusterPendingDelete:
		task, err = r.server.API.Tasks.Get(ctx, cluster.TaskID)
	default:
		return clierr.WithAction(fmt.Errorf("cluster %s is %s", cluster.Name, cluster.State),
			fmt.Sprintf(`delete it with "pleiad cluster delete %s", or choose another name with --cluster`, cluster.Name))
	}
	r.result.ClusterID, err = r.await(ctx, task, err)
	return err
}

// workerCount returns nil for a type without workers.
func (r clusterStep) workerCount(ctx context.Context) (*int, error) {
	if !r.plan.AskWorkers {
		return &r.plan.Workers, nil
	}
	role := &types.NodeRole{Name: "worker", DefaultCount: r.plan.Workers}
	kinds, _ := r.server.API.ClusterTypes(ctx) // earlier servers do not describe their types
	for _, k := range kinds {
		if string(k.Type) == r.nodeImage.Node.ClusterType {
			role = k.RoleIn(types.GroupWorkers)
		}
	}
	if role == nil {
		return nil, nil
	}
	var answer string
	if err := r.Terminal.Ask(Question{Prompt: "Number of " + role.Name + "s", Value: &answer, Fallback: strconv.Itoa(min(role.DefaultCount, r.plan.Workers))}); err != nil {
		return nil, err
	}
	count, err := notation.ParseCount("the number of "+role.Name+"s", answer)
	return &count, err
}

func (r clusterStep) createCluster(ctx context.Context) (*types.Task, error) {
	workers, err := r.workerCount(ctx)
	if err != nil {
		return nil, err
	}
	spec := types.ClusterCreateSpec{
		Name: r.plan.Cluster, Type: r.nodeImage.Node.ClusterType, WorkerCount: workers,
		SubnetID: r.subnetID, AddOns: r.plan.AddOns,
	}
	if r.plan.Image.Path != "" {
		spec.ImageID = r.nodeImage.ID
	}
	return r.server.API.Clusters.Create(ctx, r.result.ProjectID, spec)
}
