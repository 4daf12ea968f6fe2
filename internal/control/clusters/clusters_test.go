package clusters

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/vms"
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
		{number: 0, vm: vm(healthy), silent: 60_000},
		{number: 0, vm: vm(func(v *model.VM) { v.Leaving = true })},
		{number: 7, vm: vm(healthy), silent: 59_000},
		{number: 6, vm: vm(healthy)},
	}
	for i := range order[1:] {
		if a, b := order[i], order[i+1]; a.removedBefore(b) >= 0 || b.removedBefore(a) <= 0 {
			t.Errorf("wrong order: want %+v removed before %+v", a, b)
		}
	}
}

func TestRangesMustNotContainDNSServers(t *testing.T) {
	cl := &model.Cluster{PodCIDR: "10.244.0.0/16", ServiceCIDR: "10.96.0.0/12"}
	for server, want := range map[string]string{"10.0.0.2": "<nil>", "10.244.0.2": "podCidr", "10.100.0.2": "serviceCidr"} {
		err := checkRanges(cl, &model.Subnet{CIDR: "100.64.0.0/24", DNS: []string{server}})
		if got := fmt.Sprint(err); !strings.Contains(got, want) {
			t.Errorf("DNS server %s: got %s, want %s in it", server, got, want)
		}
	}
}

// The ranges of pods and services must not overlap with the subnet.
func TestCheckRanges(t *testing.T) {
	subnet := &model.Subnet{CIDR: "100.64.10.0/24"}
	for _, c := range []struct {
		pods, services string
		ok             bool
	}{
		{"10.244.0.0/16", "10.96.0.0/12", true},
		{"", "", true},
		{"100.64.0.0/10", "", false},
		{"", "100.64.10.9/32", false},
		{"10.96.0.0/16", "10.96.0.0/12", false},
		{"10.244.0.0", "", false},
	} {
		err := checkRanges(&model.Cluster{PodCIDR: c.pods, ServiceCIDR: c.services}, subnet)
		if (err == nil) != c.ok {
			t.Errorf("pods %q and services %q: got error %v, want success %v", c.pods, c.services, err, c.ok)
		}
	}
}
