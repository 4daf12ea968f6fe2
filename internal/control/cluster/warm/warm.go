// Package warm keeps clusters ready before anyone asks for them, and hands them to requests that
// fit. A warm cluster is an ordinary cluster in the project of its pool, so it is built and repaired
// like any other. A claim moves it to the requester's project in one transaction.
//
// A pool can keep spare nodes instead: VMs that have booted and belong to no cluster. Placement
// offers them to every request for nodes, and package admission takes them.
package warm

import (
	"cmp"
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	noun = "warm-pool"

	opDelete           = "DELETE_WARM_POOL"
	stepDeleteClusters = "DELETE_CLUSTERS"
	stepClaim          = "CLAIM_WARM_CLUSTER"
)

// Service carries out operations on warm pools.
type Service struct {
	*clusters.Core
	tasks.Writer
}

// CreateWarmPool stores a pool and its project. The pool fills in the background.
func (s *Service) CreateWarmPool(ctx context.Context, spec model.WarmPoolCreateSpec) (*model.Task, error) {
	if spec.ClusterOptions != (model.ClusterOptions{}) {
		return nil, model.Errorf(model.CodeInvalidEntity, "the clusters of a warm pool get options, such as upgradeWindow, only when they are claimed").
			WithAction("omit them here, and pass them to 'pleiad cluster create'")
	}

	pool := &model.WarmPool{Meta: s.NewMeta(noun, spec.Name), State: model.StateReady, Size: spec.Size, TenantID: spec.TenantID, Template: spec.ClusterCreateSpec}
	project := &model.Project{Meta: pool.Meta, WarmFor: cmp.Or(pool.TenantID, pool.ID)}
	project.Kind = "project"
	if len(spec.ExtendedProperties) > 0 {
		return nil, unsupported("extendedProperties") // a claim brings its own
	}
	cl, err := s.Plan(project, pool.Template)
	if err != nil {
		return nil, err
	}
	if field := unique(cl); field != "" {
		return nil, unsupported(field)
	}
	if spec.SpareRole != "" {
		order, err := s.Planner().Spares(project, pool.Template, spec.SpareRole)
		if err != nil {
			return nil, err
		}
		pool.SpareRole = order.Role()
	}
	task := s.CompletedTask("CREATE_WARM_POOL", model.Entity{ID: pool.ID, Kind: noun})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if pool.TenantID != "" {
			if _, err := store.Lookup(tx, store.Tenants, pool.TenantID, model.CodeTenantNotFound); err != nil {
				return err
			}
		}
		return errors.Join(store.WarmPools.Put(tx, pool), store.Projects.Put(tx, project), store.Tasks.Put(tx, task))
	})
}

func unsupported(field string) error {
	return model.Errorf(model.CodeUnsupported, "warm clusters do not support %s", field).WithAction("omit it")
}

// ResizeWarmPool changes how many clusters a pool keeps ready.
func (s *Service) ResizeWarmPool(ctx context.Context, id string, op model.WarmPoolResizeOperation) (*model.Task, error) {
	task := s.CompletedTask("RESIZE_WARM_POOL", model.Entity{ID: id, Kind: noun})
	return task, s.change(ctx, task, func(p *model.WarmPool) { p.Size = op.Size })
}

// DeleteWarmPool deletes a pool and the clusters that have not been claimed.
func (s *Service) DeleteWarmPool(ctx context.Context, id string) (*model.Task, error) {
	if held, err := heldIn(s.Store, id); err != nil {
		return nil, err
	} else if held != nil {
		return nil, held
	}
	task := s.NewTask(opDelete, model.Entity{ID: id, Kind: noun}, stepDeleteClusters)
	return task, s.change(ctx, task, func(p *model.WarmPool) { p.State, p.Size, p.Ready = model.StatePendingDelete, 0, 0 })
}

func (s *Service) change(ctx context.Context, task *model.Task, change func(*model.WarmPool)) error {
	return s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		pool, err := store.Lookup(tx, store.WarmPools, task.Entity.ID, model.CodeWarmPoolNotFound)
		if err != nil {
			return err
		}
		if pool.State == model.StatePendingDelete {
			return model.Errorf(model.CodeStateError, "warm pool %s is being deleted", pool.Name).With("id", pool.ID).WithAction("wait until it is gone")
		}
		change(pool)
		return errors.Join(store.WarmPools.Put(tx, pool), store.Tasks.Put(tx, task))
	})
}

func clustersOf(r store.Reader, poolID string) ([]*model.Cluster, error) {
	all, _, err := store.Clusters.List(r, store.Query{Index: "projectId", Value: poolID})
	return all, err
}

func nodesOf(r store.Reader, clusterID string) ([]*model.VM, error) {
	all, _, err := store.VMs.List(r, store.Query{Index: "clusterId", Value: clusterID})
	return all, err
}
