package disks

import (
	"cmp"
	"context"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// CreateDisk reserves quota and space for a persistent disk, and starts creating it.
func (s *Service) CreateDisk(ctx context.Context, projectID string, spec model.DiskCreateSpec) (*model.Task, error) {
	d := &model.Disk{Meta: s.NewMeta(Kind, spec.Name), ProjectID: projectID, Flavor: spec.Flavor, CapacityGB: spec.CapacityGB}
	d.Tags, d.DeletionProtection = spec.Tags, spec.DeletionProtection
	// It is meant for a standalone VM, and could not move to one from a host of another hypervisor.
	return s.Create(ctx, d, placement.Node{Needs: []model.Capability{model.CapabilityStandaloneVMs}}, spec.Affinities...)
}

// CopyDisk creates a clone or a snapshot of a disk. The copy belongs to no cluster.
func (s *Service) CopyDisk(ctx context.Context, id string, spec model.DiskCopySpec) (*model.Task, error) {
	source, err := store.Lookup(s.Store, store.Disks, id, model.CodeDiskNotFound)
	if err != nil {
		return nil, err
	}
	return s.Copy(ctx, source, &model.Disk{Meta: s.NewMeta(Kind, spec.Name), CapacityGB: spec.CapacityGB, Snapshot: spec.Snapshot})
}

// Copy creates d as a copy of source, on the same datastore.
func (s *Service) Copy(ctx context.Context, source, d *model.Disk) (*model.Task, error) {
	d.SourceID, d.ProjectID = source.ID, source.ProjectID
	d.Protected, d.FormerOwners = source.Protected, source.FormerOwners
	d.Flavor, d.CapacityGB = cmp.Or(d.Flavor, source.Flavor), cmp.Or(d.CapacityGB, source.CapacityGB)
	beside := placement.Node{Hosts: []string{source.HostID}, Datastore: source.Datastore, Follows: d.IsScratch()}
	if shared := ledger.SharedDatastore(s.Store, source.HostID, source.Datastore); shared != nil {
		beside.Datastore = shared.SharedID
	}
	return s.Create(ctx, d, beside)
}

// Create validates and completes d, and starts creating it. where and affinities limit its placement.
func (s *Service) Create(ctx context.Context, d *model.Disk, where placement.Node, affinities ...model.LocalitySpec) (*model.Task, error) {
	if err := cmp.Or(model.ValidateName("name", d.Name), model.ValidateTags(d.Tags)); err != nil {
		return nil, err
	}
	p, err := store.Lookup(s.Store, store.Projects, d.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return nil, err
	}
	cost, err := Cost(s.Store, d)
	if err != nil {
		return nil, err
	}
	// The transaction checks the quota again. This check comes first so that a tenant over
	// quota is not told about the operator's hosts.
	if err := ledger.CheckQuota(p, cost); err != nil {
		return nil, err
	}
	d.State, d.VMs = model.DiskCreating, []string{}
	where.Name, where.Resources, where.Tags = d.Name, d.Reserved(), []string{model.UsageCloud}
	near := ledger.Locality{Store: s.Store, ProjectID: p.ID, Node: &where}
	if err := near.Near(affinities, "vm", "datastore", "host", "availabilityZone"); err != nil {
		return nil, err
	}
	task := s.NewTask(opCreate, model.Entity{ID: d.ID, Kind: Kind}, stepReserve, opCreate)
	task.ProjectID, task.TenantID = p.ID, p.TenantID
	tasks.SetStep(task, stepReserve, model.TaskCompleted, cost.String(), nil, s.Now())
	request := placement.Request{Tenant: placement.Tenant{ID: p.Occupant()}, Nodes: []placement.Node{where}, Trial: d.Scratch.NodeID != ""}
	return task, s.Ledger.Place(ctx, request, func(places []placement.Placement) error {
		return s.UpdateLedgers(ctx, func(tx *store.Tx) error {
			if err := s.reserve(tx, *d, places); err != nil || d.IsScratch() {
				return err
			}

			return store.Tasks.Put(tx, task)
		})
	})
}

// reserve stores a new disk, and takes its quota and its space.
func (s *Service) reserve(tx *store.Tx, d model.Disk, places []placement.Placement) error {
	if err := charge(tx, &d); err != nil {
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
	if err := cmp.Or(checkCluster(tx, &d), checkSource(tx, &d)); err != nil {
		return err
	}

	return store.Disks.Put(tx, &d)
}

// charge takes a disk's cost from the quota of its project. The caller stores the disk.
func charge(tx *store.Tx, d *model.Disk) error {
	p, err := store.Lookup(tx, store.Projects, d.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}

	cost, err := Cost(tx, d)
	if err != nil {
		return err
	}
	if err := ledger.ReserveQuota(p, cost); err != nil {
		return err
	}
	d.Cost = cost.Lines()

	return store.Projects.Put(tx, p)
}

// Cost returns the quota that a disk takes.
func Cost(r store.Reader, d *model.Disk) (quota.Set, error) {
	if d.Scratch.Free {
		return quota.Set{}, nil
	}
	return costOf(r, d.Flavor, d.CapacityGB)
}

func costOf(r store.Reader, flavor string, capacityGB int) (quota.Set, error) {
	f, err := tenancy.FlavorNamed(r, model.FlavorPersistentDisk, flavor, "flavor")
	if err != nil {
		return nil, err
	}
	return quota.DiskCost(f.Kind, f.Name, f.Cost, capacityGB)
}

// checkSource checks that the source of a new disk, if it has one, can be copied now.
func checkSource(tx *store.Tx, d *model.Disk) error {
	if d.SourceID == "" {
		return nil
	}
	source, err := store.Lookup(tx, store.Disks, d.SourceID, model.CodeDiskNotFound)
	switch {
	case err != nil:
		return err
	case source.IsScratch():
		return scratchError(source)
	case source.HostID != d.HostID:
		return busy(source, "moved")
	case d.CapacityGB < source.CapacityGB:
		return tooSmall(source, d.CapacityGB)
	}
	return checkSteady(source, opCreate)
}
