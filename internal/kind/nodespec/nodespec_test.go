package nodespec

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

func TestNodeNames(t *testing.T) {
	long := strings.Repeat("x", model.NameLimit)
	nodes := func(name string) []kind.NodeSpec {
		c := &model.Cluster{Meta: model.Meta{Name: name}, ControlPlane: model.NodeGroup{Count: 1, Flavor: "big"},
			Pools: []model.Pool{{Name: DefaultPool, NodeGroup: model.NodeGroup{Count: 2, Numbers: []int{0, 3}}},
				{Name: strings.Repeat("p", maxPoolName), NodeGroup: model.NodeGroup{Count: 1000}}}}
		return slices.Concat(Group(c, c.ControlPlane, kind.NodeSpec{Name: "boss", Role: "boss", SpreadBy: "boss"}), Workers(c, model.WorkloadPods))
	}
	seen := map[string]bool{}
	for _, n := range nodes(long) {
		if len(n.Name) > 63 || seen[n.Name] {
			t.Errorf("node name %s is too long or a duplicate", n.Name)
		}
		seen[n.Name] = true
	}
	var names []string
	for _, n := range nodes("Demo")[:4] {
		names = append(names, n.Name)
	}
	if got, want := strings.Join(names, " "), "demo-boss-0 demo-worker-0 demo-worker-3 demo-pppppppppppppppppppp-0"; got != want {
		t.Errorf("got names %s, want %s", got, want)
	}
	if got, want := nodes("demo")[0], (kind.NodeSpec{Name: "demo-boss-0", Role: "boss", Flavor: "big", SpreadBy: "boss"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got, want := nodes("demo")[2], (kind.NodeSpec{Name: "demo-worker-3", Role: RoleWorker, Pool: DefaultPool, Number: 3, SpreadBy: "worker/workers", Workload: model.WorkloadPods}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if clusterPart(long) == clusterPart(long[1:]) || clusterPart(strings.Repeat("y", 36)) != strings.Repeat("y", 36) {
		t.Error("long names must stay unique, short ones unchanged")
	}
}

func TestValidateGroups(t *testing.T) {
	pool := func(name string, count int, numbers ...int) *model.Cluster {
		return &model.Cluster{Pools: []model.Pool{{Name: name, NodeGroup: model.NodeGroup{Count: count, Numbers: numbers}}}}
	}
	for _, tt := range []struct {
		c    *model.Cluster
		says string
	}{
		{pool("gpu-1", 3), ""},
		{pool("gpu", 2, 0, 7), ""},
		{pool("boss", 1), `a pool cannot be named "boss"`},
		{pool("worker", 1), "which is a role"},
		{pool("etcd", 1), "which is a role"},
		{pool("gpu-", 1), "lower-case letters"},
		{pool("gpu", 2, 7), "numbers of pool gpu must be 2 different numbers"},
		{pool("gpu", 2, 7, 7), "ascending"},
		{pool("gpu", 2, -1, 7), "0 or more"},
		{&model.Cluster{ControlPlane: model.NodeGroup{Count: 1, Numbers: []int{1, 2}}}, "numbers of the control plane"},
		{&model.Cluster{Service: model.NodeGroup{Count: 1, Numbers: []int{1, 2}}}, "numbers of the etcd nodes"},
	} {
		err := ValidateGroups(tt.c, "boss")
		if tt.says == "" {
			if err != nil {
				t.Error(err)
			}
		} else if !errors.Is(err, model.ErrorOf(model.CodeInvalidEntity)) || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("got %v, want %q", err, tt.says)
		}
	}
}
