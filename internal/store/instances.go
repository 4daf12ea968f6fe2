package store

import (
	"cmp"

	"github.com/pleiad/pleiad/internal/model"
)

// VMWithInstance returns the VM that a host knows by an id. During a move, that may be its other copy.
func VMWithInstance(r Reader, id string) (*model.VM, error) {
	v, err := VMs.Get(r, id)
	if IgnoreNotFound(err) != nil || err == nil && v.Instance() == id {
		return v, err
	}
	moved, _, err := VMs.List(r, Query{Index: "instance", Value: id})
	if len(moved) == 0 {
		return nil, cmp.Or(err, ErrNotFound)
	}
	return moved[0], nil
}

// movedInstances returns nothing for a VM that has never moved, which keeps the index small.
func movedInstances(v *model.VM) (ids []string) {
	if v.InstanceID != "" {
		ids = append(ids, v.InstanceID)
	}
	if m := v.Relocation.Move; m != nil && m.Other.InstanceID != "" {
		ids = append(ids, m.Other.InstanceID)
	}
	return ids
}

func otherHost(v *model.VM) []string {
	if m := v.Relocation.Move; m != nil {
		return []string{m.Other.HostID}
	}
	return nil
}
