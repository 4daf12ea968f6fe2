package clusters

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// EnableClusterType allows tenants to create clusters of a type from an image.
func (s *Service) EnableClusterType(ctx context.Context, spec model.ClusterConfigurationSpec) (*model.Task, error) {
	return s.Types().Enable(ctx, s.Writer, spec)
}

// DisableClusterType refuses new clusters of a type. Existing ones stay.
func (s *Service) DisableClusterType(ctx context.Context, spec model.ClusterConfigurationSpec) (*model.Task, error) {
	return s.Types().Disable(ctx, s.Writer, spec)
}

// PreviewCluster shows what CreateCluster would do with a valid spec. It stores nothing.
func (s *Service) PreviewCluster(ctx context.Context, projectID string, spec model.ClusterCreateSpec) (model.ClusterPreview, error) {
	return s.Planner().Preview(ctx, projectID, spec)
}

// CreateCluster checks a whole cluster against quota, capacity, addresses and limits, and
// reserves all of it in one transaction before any VM is created.
func (s *Service) CreateCluster(ctx context.Context, projectID string, spec model.ClusterCreateSpec) (*model.Task, error) {
	return s.CreateClusterWithWarnings(ctx, projectID, spec, nil)
}

// CreateClusterWithWarnings is like CreateCluster, and adds the caller's warnings to the task.
func (s *Service) CreateClusterWithWarnings(ctx context.Context, projectID string, spec model.ClusterCreateSpec, warnings []model.Error) (*model.Task, error) {
	p, err := store.Lookup(s.Store, store.Projects, projectID, model.CodeProjectNotFound)
	if err != nil {
		return nil, err
	}
	r, err := s.Planner().NewCluster(ctx, p, spec)
	if err != nil {
		return nil, err
	}
	cl := r.Cluster()
	if s.Claim != nil && !spec.Cold && spec.BackupID == "" && !cl.Warm {
		if task, err := s.Claim(ctx, p, cl); task != nil || err != nil {
			return task, err
		}
	}

	warnings = slices.Concat(warnings, admission.PropertyWarnings(r), admission.PasswordWarnings(r), admission.HistoryWarnings(r))
	return s.CreateAs(ctx, p, r, warnings, func(tx *store.Tx) ([]model.Error, error) { return nil, s.inherit(tx, cl) })
}

// CreateAs stores the cluster of a checked request. inherit runs first in the transaction, and can add warnings.
func (s *Service) CreateAs(
	ctx context.Context, p *model.Project, r *admission.Request, warnings []model.Error, inherit func(*store.Tx) ([]model.Error, error),
) (*model.Task, error) {
	cl := r.Cluster()
	k, err := s.KindOf(cl)
	if err != nil {
		return nil, err
	}
	cl.Reserved = r.NodeCost.Lines()
	task := s.NewTask(opCreate, model.Entity{ID: cl.ID, Kind: "cluster"},
		append([]string{stepReserve, stepCreateVMs}, k.Steps(cl)...)...)
	task.ProjectID, task.TenantID = p.ID, p.TenantID
	tasks.SetStep(task, stepReserve, model.TaskCompleted, r.Cost().String(), nil, s.Now())
	warnings = slices.Concat(warnings, s.Planner().BackupWarnings(k, cl), admission.NetworkWarnings(r))
	cl.TaskID = task.ID
	return task, r.Place(ctx, func(places []placement.Placement) error {
		return s.UpdateLedgers(ctx, func(tx *store.Tx) error {
			if err := admission.CheckProvider(tx, cl); err != nil {
				return err
			}
			more, err := inherit(tx)
			if err != nil {
				return err
			}
			if err := r.Reserve(tx, places, k.Addresses(cl)...); err != nil {
				return err
			}
			if err := addons.Store(tx, s.Ledger, *cl, model.AddOnChange{}); err != nil {
				return err
			}

			task.Steps[0].Warnings = slices.Concat(warnings, more)
			return store.Tasks.Put(tx, task)
		})
	})
}

// TriggerMaintenance reconciles a cluster now. The time of the request is recorded in the
// cluster, which wakes the replica that owns it.
func (s *Service) TriggerMaintenance(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("TRIGGER_CLUSTER_MAINTENANCE", model.Entity{ID: id, Kind: "cluster"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, id, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		task.ProjectID, cl.MaintenanceTime = cl.ProjectID, s.Now()
		return errors.Join(tasks.SetProject(tx, task, cl.ProjectID), store.Clusters.Put(tx, cl), store.Tasks.Put(tx, task))
	})
}
