package subnets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/control/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Service carries out operations on subnets.
type Service struct {
	tasks.Base
	tasks.Writer
}

// CreateSubnet creates a subnet. The first one is the default.
func (s *Service) CreateSubnet(ctx context.Context, spec model.SubnetCreateSpec) (*model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	if err := complete(&spec); err != nil {
		return nil, err
	}
	n := &model.Subnet{
		Meta: s.NewMeta("subnet", spec.Name), Description: spec.Description, State: model.StateReady,
		PortGroups: spec.PortGroups, CIDR: spec.CIDR, Gateway: spec.Gateway, DNS: spec.DNS,
		RangeStart: spec.RangeStart, RangeEnd: spec.RangeEnd,
	}
	task := s.CompletedTask("CREATE_NETWORK", model.Entity{ID: n.ID, Kind: "subnet"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if err := s.checkOverlap(tx, n); err != nil {
			return err
		}
		count, err := store.Subnets.Count(tx, store.Query{Index: "default", Value: "true"})
		if err != nil {
			return err
		}
		n.IsDefault = count == 0
		return errors.Join(store.Subnets.Put(tx, n), store.Tasks.Put(tx, task))
	})
}

// DeleteSubnet deletes a subnet without VMs and clusters.
func (s *Service) DeleteSubnet(ctx context.Context, id string) (*model.Task, error) {
	task := s.CompletedTask("DELETE_NETWORK", model.Entity{ID: id, Kind: "subnet"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if _, err := store.Lookup(tx, store.Subnets, id, model.CodeNetworkNotFound); err != nil {
			return err
		}
		if used, err := users(tx, id); err != nil {
			return err
		} else if used != "" {
			return tasks.NotEmpty("subnet", id, used)
		}
		return errors.Join(store.Subnets.Delete(tx, id), store.Tasks.Put(tx, task))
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

// SetDefaultSubnet makes a subnet the default for requests that do not specify one.
func (s *Service) SetDefaultSubnet(ctx context.Context, id string) (*model.Task, error) {
	return s.change(ctx, "SET_DEFAULT_NETWORK", id, func(tx *store.Tx, n *model.Subnet) error {
		others, _, err := store.Subnets.List(tx, store.Query{Index: "default", Value: "true"})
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

// Default returns the default subnet. field names the omitted request field, for the error
// message.
func Default(r store.Reader, field string) (*model.Subnet, error) {
	found, _, err := store.Subnets.List(r, store.Query{Index: "default", Value: "true"})
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, model.Errorf(model.CodeNetworkNotFound, "%s is missing, and there is no default subnet", field).
			WithAction("name a subnet, or create one with 'subnet create'")
	}
	return found[0], nil
}

// SetPortGroups changes a subnet's port groups. None can be removed while the subnet is in use,
// because another subnet could then assign the same addresses there.
func (s *Service) SetPortGroups(ctx context.Context, id string, portGroups []string) (*model.Task, error) {
	if err := complete(&model.SubnetCreateSpec{PortGroups: model.PortGroups{Names: portGroups}}); err != nil {
		return nil, err
	}
	return s.change(ctx, "SET_PORT_GROUPS", id, func(tx *store.Tx, n *model.Subnet) error {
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
		return s.checkOverlap(tx, n)
	})
}

// UpdateSubnet changes the name of a subnet, or gives it a range of addresses if it has none.
func (s *Service) UpdateSubnet(ctx context.Context, id string, spec model.SubnetUpdateSpec) (*model.Task, error) {
	ranged := model.SubnetCreateSpec{CIDR: spec.CIDR, Gateway: spec.Gateway, DNS: spec.DNS, RangeStart: spec.RangeStart, RangeEnd: spec.RangeEnd}
	addresses := spec.CIDR+spec.Gateway+spec.RangeStart+spec.RangeEnd != "" || len(spec.DNS) > 0
	if spec.Name != "" || !addresses {
		if err := model.ValidateName("name", spec.Name); err != nil {
			return nil, err
		}
	}
	return s.change(ctx, "UPDATE_NETWORK", id, func(tx *store.Tx, n *model.Subnet) error {
		n.Name = cmp.Or(spec.Name, n.Name)
		if !addresses {
			return nil
		}
		if n.CIDR != "" {
			return model.Errorf(model.CodeInvalidNetworkConfig, "privateIpCidr of subnet %s is %s and cannot be changed", n.Name, n.CIDR).
				With("id", id).WithAction("create another subnet")
		}
		ranged.PortGroups = n.PortGroups
		if err := complete(&ranged); err != nil {
			return err
		}
		n.CIDR, n.Gateway, n.DNS, n.RangeStart, n.RangeEnd = ranged.CIDR, ranged.Gateway, ranged.DNS, ranged.RangeStart, ranged.RangeEnd
		return s.checkOverlap(tx, n)
	})
}

func (s *Service) change(ctx context.Context, operation, id string, change func(*store.Tx, *model.Subnet) error) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: "subnet"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		n, err := store.Lookup(tx, store.Subnets, id, model.CodeNetworkNotFound)
		if err != nil {
			return err
		}
		if err := change(tx, n); err != nil {
			return err
		}
		return errors.Join(store.Subnets.Put(tx, n), store.Tasks.Put(tx, task))
	})
}
