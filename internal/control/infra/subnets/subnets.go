package subnets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const opCreate = "CREATE_NETWORK"

// Service carries out operations on subnets.
type Service struct {
	tasks.Base
	tasks.Writer
}

// CreateSubnet creates a subnet. The first one of each owner is its default. If Pleiad must
// create its network, the task ends when the gateway has it.
func (s *Service) CreateSubnet(ctx context.Context, spec model.SubnetCreateSpec) (*model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	meta := s.NewMeta("subnet", spec.Name)
	if spec.HostID != "" {
		if err := completeCreated(&spec, meta.ID); err != nil {
			return nil, err
		}
	}
	if err := complete(&spec); err != nil {
		return nil, err
	}
	n := &model.Subnet{
		Meta: meta, Description: spec.Description, State: model.StateReady,
		PortGroups: spec.PortGroups, CIDR: spec.CIDR, Gateway: spec.Gateway, DNS: spec.DNS,
		RangeStart: spec.RangeStart, RangeEnd: spec.RangeEnd,
		TenantID: spec.TenantID, ProjectID: spec.ProjectID, HostID: spec.HostID, Unfiltered: spec.Unfiltered,
		MTU: spec.MTU, DockerCIDR: spec.DockerCIDR,
	}
	if err := checkOptions(n); err != nil {
		return nil, err
	}
	task := s.CompletedTask(opCreate, model.Entity{ID: n.ID, Kind: "subnet"})
	if n.HostID != "" {
		n.State, task = model.StateCreating, s.NewTask(opCreate, task.Entity, opCreate)
	}
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if err := completeOwner(tx, n); err != nil {
			return err
		}
		if err := checkGateway(tx, n); err != nil {
			return err
		}
		if err := s.checkNeighbors(tx, n); err != nil {
			return err
		}
		count, err := store.Subnets.Count(tx, store.Query{Index: "default", Value: n.Owner()})
		if err != nil {
			return err
		}
		n.IsDefault = count == 0
		return errors.Join(store.Subnets.Put(tx, n), store.Tasks.Put(tx, task))
	})
}

// DeleteSubnet deletes a subnet without VMs and clusters. If Pleiad has created its network, each
// host deletes that afterwards.
func (s *Service) DeleteSubnet(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_NETWORK", model.Entity{ID: id, Kind: "subnet"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		n, err := store.Lookup(tx, store.Subnets, id, model.CodeNetworkNotFound)
		if err != nil {
			return err
		}
		if used, err := users(tx, id); err != nil {
			return err
		} else if used != "" {
			return tasks.NotEmpty("subnet", n.Meta, used)
		}
		canceled := model.Errorf(model.CodeConcurrentTask, "the subnet was deleted").With("task", task.ID)
		return errors.Join(s.EndOpen(tx, id, opCreate, canceled), store.Subnets.Delete(tx, id), store.Tasks.Put(tx, task))
	})
}

// users describes what is in a subnet. It returns "" if the subnet is empty.
func users(tx *store.Tx, id string) (string, error) {
	in := store.Query{Index: "subnet", Value: id}
	vms, err1 := store.VMs.Count(tx, in)
	clusters, err2 := store.Clusters.Count(tx, in)
	orphans, err3 := store.Orphans.Count(tx, in)
	switch {
	case vms+clusters > 0:
		return model.Count(vms, "VM") + " and " + model.Count(clusters, "cluster"), nil
	case orphans > 0:
		return fmt.Sprintf("%d orphans (see 'orphans list')", orphans), nil
	}
	return "", errors.Join(err1, err2, err3)
}

// SetDefaultSubnet makes a subnet its owner's default for requests that do not specify one.
func (s *Service) SetDefaultSubnet(ctx context.Context, id string) (*model.Task, error) {
	return s.change(ctx, "SET_DEFAULT_NETWORK", id, func(tx *store.Tx, n *model.Subnet, _ *model.Step) error {
		others, _, err := store.Subnets.List(tx, store.Query{Index: "default", Value: n.Owner()})
		if err != nil {
			return err
		}
		for _, o := range others {
			if o.ID != id {
				o.IsDefault = false
				if err := store.Subnets.Put(tx, o); err != nil {
					return err
				}
			}
		}
		n.IsDefault = true
		return nil
	})
}

// SetPortGroups changes a subnet's port groups. None can be removed while the subnet is in use,
// because another subnet could then assign the same addresses there.
func (s *Service) SetPortGroups(ctx context.Context, id string, portGroups []string) (*model.Task, error) {
	if err := complete(&model.SubnetCreateSpec{PortGroups: model.PortGroups{Names: portGroups}}); err != nil {
		return nil, err
	}
	return s.change(ctx, "SET_PORT_GROUPS", id, func(tx *store.Tx, n *model.Subnet, _ *model.Step) error {
		if n.HostID != "" {
			return model.Errorf(model.CodeInvalidNetworkState, "subnet %s has a network that Pleiad has created", n.Name).With("id", id).WithAction("create another subnet")
		}
		used, err := users(tx, id)
		if err != nil {
			return err
		}
		for _, p := range n.PortGroups.Names {
			if used != "" && !slices.Contains(portGroups, p) {
				return model.Errorf(model.CodeInvalidNetworkState, "port group %s cannot be removed from subnet %s, which has %s", p, n.Name, used).
					With("id", id).With("portGroup", p).WithAction("keep the port group, or first delete the subnet's VMs and clusters")
			}
		}
		n.PortGroups.Names = portGroups
		return s.checkNeighbors(tx, n)
	})
}

// UpdateSubnet changes the name, the gateway's host, the name servers, the range, the MTU or the Docker range
// of a subnet, or gives it addresses if it has none.
func (s *Service) UpdateSubnet(ctx context.Context, id string, spec model.SubnetUpdateSpec) (*model.Task, error) {
	addresses := spec.CIDR+spec.Gateway+spec.RangeStart+spec.RangeEnd != "" || len(spec.DNS) > 0
	onlyName := !addresses && spec.HostID == "" && spec.MTU == nil && spec.DockerCIDR == nil
	if spec.Name != "" || onlyName {
		if err := model.ValidateName("name", spec.Name); err != nil {
			return nil, err
		}
	}
	return s.change(ctx, "UPDATE_NETWORK", id, func(tx *store.Tx, n *model.Subnet, step *model.Step) (err error) {
		n.Name = cmp.Or(spec.Name, n.Name)
		if spec.HostID != "" && spec.HostID != n.HostID {
			if err := moveGateway(tx, n, spec.HostID); err != nil {
				return err
			}
		}
		n.MTU, n.DockerCIDR = *cmp.Or(spec.MTU, &n.MTU), *cmp.Or(spec.DockerCIDR, &n.DockerCIDR)
		if spec.DockerCIDR != nil {
			if err := checkOverlays(s.Store, n); err != nil {
				return err
			}
		}
		if !addresses {
			return checkOptions(n)
		}

		step.Warnings, err = s.setAddresses(tx, n, spec)
		return err
	})
}

func (s *Service) change(
	ctx context.Context, operation, id string, change func(*store.Tx, *model.Subnet, *model.Step) error,
) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: "subnet"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		n, err := store.Lookup(tx, store.Subnets, id, model.CodeNetworkNotFound)
		if err != nil {
			return err
		}
		if err := change(tx, n, &task.Steps[0]); err != nil {
			return err
		}
		return errors.Join(store.Subnets.Put(tx, n), store.Tasks.Put(tx, task))
	})
}
