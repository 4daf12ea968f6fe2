package tenancy

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// CreateFlavor creates a flavor.
func (s *Service) CreateFlavor(ctx context.Context, spec model.FlavorCreateSpec) (*model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	var err error
	if spec.Devices, err = acceptDevices(spec); err != nil {
		return nil, err
	}
	if spec.Cost, err = s.acceptCost(ctx, spec); err != nil {
		return nil, err
	}
	f := NewFlavor(spec, s.Now())
	task := s.CompletedTask("CREATE_FLAVOR", model.Entity{ID: f.ID, Kind: "flavor"})
	if task.Steps[0].Warnings, err = deviceWarnings(s.Store, f.Devices); err != nil {
		return nil, err
	}
	task.Steps[0].Warnings = append(task.Steps[0].Warnings, quota.CostWarnings(f.Cost)...)
	return task, s.Update(ctx, func(tx *store.Tx) error {
		// An operator's flavor takes the place of one that nobody asked for.
		if old, err := store.Flavors.Find(tx, "name", store.Key(f.Kind, f.Name)); err == nil && old.Automatic && checkUnused(tx, old) == nil {
			if err := store.Flavors.Delete(tx, old.ID); err != nil {
				return err
			}
		}
		if err := store.Flavors.CheckName(tx, f); err != nil {
			return err
		}
		return errors.Join(store.Flavors.Put(tx, f), store.Tasks.Put(tx, task))
	})
}

func acceptDevices(spec model.FlavorCreateSpec) (model.Devices, error) {
	if len(spec.Devices) > 0 && spec.Kind != model.FlavorVM {
		return nil, model.Errorf(model.CodeInvalidFlavorSpec, "a flavor of kind %s cannot have devices", spec.Kind).WithAction("omit them, or use the kind vm")
	}
	return spec.Devices.Accepted()
}

// deviceWarnings catches a mistyped ID. It is no error, because the host may come later.
func deviceWarnings(r store.Reader, devices model.Devices) ([]model.Error, error) {
	if len(devices) == 0 {
		return nil, nil
	}
	hosts, _, err := store.Hosts.List(r, store.Query{})
	if err != nil || slices.ContainsFunc(hosts, func(h *model.Host) bool { return h.Facts.Offers(devices) }) {
		return nil, err
	}
	return []model.Error{*model.Errorf(model.CodeNoSuchResource, "no host offers %s for one VM yet", devices).
		WithAction("compare that with 'pleiad host show HOST'; see /manual/hosts/devices on the server")}, nil
}

// NewFlavor returns the flavor that a valid spec describes.
func NewFlavor(spec model.FlavorCreateSpec, now int64) *model.Flavor {
	return &model.Flavor{
		ID: tasks.NewID(), Name: spec.Name, Kind: spec.Kind, Cost: spec.Cost, Devices: spec.Devices,
		State: model.StateReady, CreatedTime: now,
	}
}

// DeleteFlavor deletes a flavor that no VM, disk or cluster uses.
func (s *Service) DeleteFlavor(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_FLAVOR", model.Entity{ID: id, Kind: "flavor"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		f, err := store.Lookup(tx, store.Flavors, id, model.CodeFlavorNotFound)
		if err != nil {
			return err
		}
		if err := checkUnused(tx, f); err != nil {
			return err
		}
		return errors.Join(store.Flavors.Delete(tx, id), store.Tasks.Put(tx, task))
	})
}

// checkUnused returns an error if a VM, a disk or a cluster uses a flavor.
func checkUnused(tx *store.Tx, f *model.Flavor) (err error) {
	vms, disks := 0, 0
	switch f.Kind {
	case model.FlavorVM:
		vms, err = store.VMs.Count(tx, store.Query{Index: "flavor", Value: f.Name})
	case model.FlavorEphemeralDisk:
		vms, err = store.VMs.Count(tx, store.Query{Index: "diskFlavor", Value: f.Name})
	case model.FlavorPersistentDisk:
		disks, err = store.Disks.Count(tx, store.Query{Index: "flavor", Value: f.Name})
	}
	if err != nil {
		return err
	}
	// Clusters are indexed by the names of all their flavors, of VMs and of disks.
	clusters, err := store.Clusters.Count(tx, store.Query{Index: "flavor", Value: f.Name})
	if err != nil {
		return err
	}
	if vms+disks+clusters > 0 {
		return model.Errorf(model.CodeFlavorInUse, "flavor %s is used by %s, %s and %s",
			f.Name, model.Count(vms, "VM"), model.Count(disks, "disk"), model.Count(clusters, "cluster")).
			With("kind", f.Kind).With("flavor", f.Name).WithAction("delete them first")
	}
	return nil
}

// FlavorNamed returns a flavor by kind and name. field is the field of the request that
// names it, for the error.
func FlavorNamed(r store.Reader, kind, name, field string) (*model.Flavor, error) {
	f, err := store.Flavors.Find(r, "name", store.Key(kind, name))
	if errors.Is(err, store.ErrNotFound) {
		return nil, model.Errorf(model.CodeFlavorNotFound, "%s: there is no flavor %q of kind %s", field, model.Clip(name), kind).
			With("id", model.Clip(name)).WithAction("create it, or use one that 'pleiad flavor list' shows")
	}
	return f, err
}
