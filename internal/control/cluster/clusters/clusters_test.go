package clusters

import (
	"testing"

	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/model"
)

// The node whose removal is least disruptive is removed first.
func TestRemovedBefore(t *testing.T) {
	vm := func(change func(*model.VM)) *model.VM {
		v := &model.VM{State: model.VMStarted}
		change(v)
		return v
	}
	healthy := func(*model.VM) {}
	order := []candidate{
		{number: 0, vm: vm(healthy), named: true},
		{number: 1, vm: vm(func(v *model.VM) {
			v.Conditions = []model.Condition{{Type: vms.ConditionPresent, Status: "False"}}
		})},
		{number: 0},
		{number: 0, vm: vm(func(v *model.VM) { v.State = model.VMCreating })},
		{number: 0, vm: vm(healthy), added: true, notReady: true},
		{number: 0, vm: vm(healthy), silent: true},
		{number: 0, vm: vm(healthy), notReady: true},
		{number: 0, vm: vm(func(v *model.VM) { v.Leaving = true })},
		{number: 0, vm: vm(healthy), added: true},
		{number: 7, vm: vm(healthy)},
		{number: 6, vm: vm(healthy)},
	}
	for i := range order[1:] {
		if a, b := order[i], order[i+1]; a.removedBefore(b) >= 0 || b.removedBefore(a) <= 0 {
			t.Errorf("wrong order: want %+v removed before %+v", a, b)
		}
	}
}
