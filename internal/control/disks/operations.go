package disks

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/hosts"
	"github.com/pleiad/pleiad/internal/control/ledger"
	"github.com/pleiad/pleiad/internal/control/tasks"
	"github.com/pleiad/pleiad/internal/control/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/placement"
	"github.com/pleiad/pleiad/internal/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// noun is the name under which disks are reconciled.
const noun = "disk"

const (
	opCreate    = "CREATE_DISK"
	opDelete    = "DELETE_DISK"
	stepReserve = "RESERVE_RESOURCE"
)

// Service carries out operations on persistent disks.
type Service struct {
	tasks.Base
	tasks.Writer
	Ledger *ledger.Ledger
}

// Reconciler creates and deletes persistent disks on their hosts.
type Reconciler struct {
	tasks.Base
	Sessions *hosts.Sessions
	Ledger   *ledger.Ledger
	Owner    string // id of this installation
}

// CreateDisk reserves quota and space for a persistent disk, and starts creating it.
func (s *Service) CreateDisk(ctx context.Context, projectID string, spec model.DiskCreateSpec) (*model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	if err := model.ValidateTags(spec.Tags); err != nil {
		return nil, err
	}
	p, err := store.Lookup(s.Store, store.Projects, projectID, model.CodeProjectNotFound)
	if err != nil {
		return nil, err
	}
	f, err := tenancy.FlavorNamed(s.Store, model.FlavorPersistentDisk, spec.Flavor, "flavor")
	if err != nil {
		return nil, err
	}
	cost, err := quota.DiskCost(f.Kind, f.Name, f.Cost, spec.CapacityGB)
	if err != nil {
		return nil, err
	}
	// The transaction checks the quota again. This check comes first so that a tenant over
	// quota is not told about the operator's hosts.
	if err := ledger.CheckQuota(p, cost); err != nil {
		return nil, err
	}
	d := &model.Disk{Meta: s.NewMeta("persistent-disk", spec.Name), State: model.DiskCreating, Flavor: f.Name, Cost: cost.Lines(),
		CapacityGB: spec.CapacityGB, VMs: []string{}, ProjectID: p.ID}
	d.Tags = spec.Tags
	node := placement.Node{Name: spec.Name, Resources: d.Reserved(), Tags: []string{model.UsageCloud}}
	near := ledger.Locality{Store: s.Store, ProjectID: p.ID, Node: &node}
	if err := near.Near(spec.Affinities, "vm", "datastore", "host", "availabilityZone"); err != nil {
		return nil, err
	}
	task := s.NewTask(opCreate, model.Entity{ID: d.ID, Kind: d.Kind}, stepReserve, opCreate)
	task.ProjectID, task.TenantID = p.ID, p.TenantID
	tasks.SetStep(task, stepReserve, model.TaskCompleted, cost.String(), nil, s.Now())
	request := placement.Request{Tenant: placement.Tenant{ID: p.TenantID}, Nodes: []placement.Node{node}}
	return task, s.Ledger.Place(ctx, request, func(places []placement.Placement) error {
		return s.UpdateLedgers(ctx, func(tx *store.Tx) error {
			p, err := store.Lookup(tx, store.Projects, projectID, model.CodeProjectNotFound)
			if err != nil {
				return err
			}
			if err := ledger.ReserveQuota(p, cost); err != nil {
				return err
			}
			if _, err := store.Lookup(tx, store.Flavors, f.ID, model.CodeFlavorNotFound); err != nil {
				return err
			}
			if err := s.Ledger.TakeCapacity(tx, places); err != nil {
				return err
			}
			host, err := store.Lookup(tx, store.Hosts, places[0].HostID, model.CodeHostNotFound)
			if err != nil {
				return err
			}
			d.SetPlace(model.DiskPlace{Host: host.Title(), HostID: host.ID, Datastore: places[0].Datastore, Volume: d.ID})
			return errors.Join(store.Disks.Put(tx, d), store.Projects.Put(tx, p), store.Tasks.Put(tx, task))
		})
	})
}

// DeleteDisk deletes a disk that is attached to no VM.
func (s *Service) DeleteDisk(ctx context.Context, id string) (*model.Task, error) {
	task := s.NewTask(opDelete, model.Entity{ID: id, Kind: "persistent-disk"}, opDelete)
	return task, s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		d, err := store.Lookup(tx, store.Disks, id, model.CodeDiskNotFound)
		switch {
		case err != nil:
			return err
		case d.Deleting:
			return StateError(d, opDelete, "it is already being deleted")
		case d.State == model.DiskAttached || len(d.VMs) > 0:
			return StateError(d, opDelete, "it is attached to a VM").With("vm", d.VMs[0]).WithAction("detach it first")
		}
		if err := tasks.SetProject(tx, task, d.ProjectID); err != nil {
			return err
		}
		err = s.EndOpen(tx, id, opCreate, model.Errorf(model.CodeConcurrentTask, "the disk is being deleted").With("task", task.ID))
		d.Deleting = true
		return errors.Join(err, store.Disks.Put(tx, d), store.Tasks.Put(tx, task))
	})
}

// StateError returns the error for an operation that a disk's state does not allow.
func StateError(d *model.Disk, operation, why string) *model.Error {
	return model.Errorf(model.CodeStateError, "disk %s is %s: %s", d.Name, d.State, why).
		With("id", d.ID).With("kind", "persistent-disk").With("operation", operation).With("state", string(d.State))
}

// SetAttached records which VM a disk is attached to, or none if vmID is empty. A disk that
// is not persistent has no record.
func SetAttached(tx *store.Tx, diskID, vmID string) error {
	d, err := store.Disks.Get(tx, diskID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if d.Moving != nil { // cancel the move
		if err := ledger.ReturnDisk(tx, d, *d.Moving); err != nil {
			return err
		}
		d.Moving = nil
	}
	d.State, d.VMs = model.DiskDetached, []string{}
	if vmID != "" {
		d.State, d.VMs = model.DiskAttached, []string{vmID}
	}
	return store.Disks.Put(tx, d)
}
