package control_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/cluster/endpoints"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/store"
)

func TestHostRoutesTheClustersAddress(t *testing.T) {
	w := newMixedWorld(t)
	facts := sim.CloudFacts(16, 64*controltest.GiB, 1<<40)
	facts.Networks, facts.RoutesFloating, facts.Unsupported = []string{"routed"}, true, nil
	host := w.Fleet.AddHost("vpc", facts)
	host.AssignFrom("routed", "100.66.0.100")
	hostID := w.Done(w.s.Hosts.CreateHost(t.Context(), controltest.HostSpec("vpc")))
	const address = "100.66.0.2"
	spec := controltest.ClusterSpec("demo", 1)
	spec.ControlPlaneCount, spec.EndpointIP = new(3), address
	spec.SubnetID = w.subnet("routed", "100.66.0.0/24", func(s *model.SubnetCreateSpec) { s.RangeStart, s.RangeEnd = address, "100.66.0.9" })

	var serving atomic.Value
	serving.Store("demo-master-1")
	w.Nodes.Addresses = func(node bootstrap.Bootstrap) []string {
		if node.Hostname == serving.Load() || node.Hostname == "demo-worker-0" { // a worker's word does not count
			return []string{address}
		}
		return nil
	}
	id := w.create(spec)
	routesTo := func(name string) {
		t.Helper()
		controltest.Await(w.World, store.Clusters, "the route to "+name, func() bool {
			c := model.ConditionOf(controltest.Fetch(w.World, store.Clusters, id).Conditions, endpoints.ConditionRouted)
			return c.Status == "True" && strings.HasSuffix(c.Message, name)
		})
		if got := controltest.Fetch(w.World, store.VMs, host.Receiver(address)).Name; got != name {
			t.Errorf("got the route to %s, want %s", got, name)
		}
	}
	routesTo("demo-master-1")
	for _, v := range controltest.ListNodes(w.World, id) {
		files := filesOf(controltest.Fetch(w.World, nodes.Plans, v.ID).Steps...)
		if v.Role == "master" && !strings.Contains(files, "unicast_peer {\n    "+address+"\n  }") || !v.Networks[0].NoFloating {
			t.Errorf("got %+v and these files for %s, want no peers and no load balancers:\n%s", v.Networks, v.Name, files)
		}
	}

	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "RouteFloating" {
			return model.Errorf(model.CodeInsufficientCapacity, "the route table is full").WithAction("raise its limit")
		}
		return nil
	})
	serving.Store("demo-master-2")
	w.Nodes.ReportAll()
	awaitReason(w.World, id, endpoints.ConditionRouted, "False", string(model.CodeInsufficientCapacity))
	c := model.ConditionOf(controltest.GetCluster(w.World, id).Conditions, endpoints.ConditionRouted)
	if !strings.Contains(c.Message, "is full") || c.Action != "raise its limit" {
		t.Errorf("got %+v, want the cause and the next action", c)
	}
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	serving.Store("demo-master-0")
	w.Nodes.ReportAll()
	routesTo("demo-master-0")

	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "Facts" {
			return model.Errorf(model.CodeHostUnreachable, "the list of subnets is throttled")
		}
		return nil
	})
	if err := hosts.RequestCheck(t.Context(), w.s.Hosts.Writer, hostID, w.Clock.Now().UnixMilli()); err != nil {
		t.Fatal(err)
	}
	controltest.Await(w.World, store.Hosts, "the host to fail its check", func() bool {
		return controltest.Fetch(w.World, store.Hosts, hostID).Unreachable() != nil
	})
	serving.Store("demo-master-1")
	w.Nodes.ReportAll()
	routesTo("demo-master-1")
}
