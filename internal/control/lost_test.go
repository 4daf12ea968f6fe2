package control_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// advanceUntilOrphaned waits for the VM deletions on a host to fail, then advances the clock past
// OrphanAfter.
func advanceUntilOrphaned(w *controltest.World, host string) {
	w.T.Helper()
	controltest.Await(w, store.VMs, "the VM deletions to fail", func() bool {
		vms, _, err := store.VMs.List(w.Store, store.Query{})
		return err == nil && !slices.ContainsFunc(vms, func(v *model.VM) bool {
			return v.Host == host && v.Deleting && model.ConditionOf(v.Conditions, hosts.ConditionDeleted).Time == 0
		})
	})
	w.Clock.Advance(hosts.OrphanAfter + time.Second)
}

// When a host dies, all its nodes, including masters, are replaced on other hosts. The old VMs are
// removed when the host returns.
func TestNodesOfDeadHostAreReplaced(t *testing.T) {
	t.Parallel()
	for _, masters := range []int{1, 3, 5} {
		t.Run(fmt.Sprint(masters), func(t *testing.T) {
			t.Parallel()
			var unready atomic.Pointer[string] // names of the nodes that Kubernetes reports as NotReady
			observe := func() []plan.Observed {
				if names := unready.Load(); names != nil {
					return []plan.Observed{{ID: "not-ready", Output: *names}}
				}
				return nil
			}
			w := controltest.New(t, func(w *controltest.World) { w.Nodes.Observe = observe })
			s := w.Start()
			w.SetUp(s, controltest.Memory(30), "h1", "h2", "h3", "h4")
			ctx := context.Background()
			before := w.Dump()
			id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.WithMasters("demo", masters, 4)))
			vms := controltest.ListNodes(w, id)
			dead := vms[slices.IndexFunc(vms, func(v *model.VM) bool {
				return (masters == 1) == (v.Role == "worker") && v.Host != vms[0].Host
			})]
			var lost, names []string
			for _, v := range vms {
				if v.Host == dead.Host {
					lost, names = append(lost, v.ID), append(names, v.Name)
				}
			}
			w.Fleet.Host(dead.Host).Crash()
			for _, id := range lost {
				<-w.Nodes.Ended(id)
			}
			w.Done(s.Hosts.SyncHost(ctx, dead.HostID))
			controltest.Await(w, store.Hosts, "the host to be unreachable", func() bool { return !controltest.Fetch(w, store.Hosts, dead.HostID).Answers() })
			all := strings.Join(names, "\n")
			unready.Store(&all)
			w.Nodes.ReportAll()
			controltest.AdvanceWithHeartbeats(w, s, id, 10*time.Minute, lost...)
			for left := lost; len(left) > 0; { // the cluster replaces nodes one at a time
				controltest.AdvanceWithHeartbeats(w, s, id, hosts.OrphanAfter+time.Second, lost...)
				controltest.Await(w, store.VMs, "the deletion of the next lost node", func() bool {
					return slices.ContainsFunc(left, func(id string) bool {
						v, err := store.VMs.Get(w.Store, id)
						return err != nil || v.Deleting && w.Clock.Now().UnixMilli()-model.ConditionOf(v.Conditions, hosts.ConditionDeleted).Time < hosts.OrphanAfter.Milliseconds()
					})
				})
				left = slices.DeleteFunc(slices.Clone(left), func(id string) bool { _, err := store.VMs.Get(w.Store, id); return err != nil })
			}
			controltest.AwaitHealthy(w, id, masters+4, lost...)
			events, err := s.History.Events(id)
			for _, name := range names {
				if !slices.ContainsFunc(events, func(e model.ClusterEvent) bool { return e.Type == "node" && e.Subject == name }) {
					t.Errorf("got history %+v, %v; want the replacement of %s", events, err, name)
				}
			}
			for _, v := range controltest.ListNodes(w, id) {
				if slices.Contains(names, v.Name) {
					t.Errorf("%s reuses the name of a node that may still be running", v.Name)
				}
			}
			w.Audit()
			w.Fleet.Host(dead.Host).SetDown(false)
			controltest.TriggerHostCheck(w, s, dead.HostID)
			controltest.Await(w, store.Orphans, "the orphans to be removed", func() bool { return len(controltest.ListOrphans(w)) == 0 })
			w.Done(s.Clusters.DeleteCluster(ctx, id))
			w.AuditHosts()
			controltest.Same(t, before, w.Dump())
		})
	}
}

// An orphaned node may still be running, so its name and its cluster's floating address stay reserved
// until it is removed.
func TestOrphanKeepsNameAndAddress(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1", "h2", "h3")
	ctx := context.Background()
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 2)))
	vms := controltest.ListNodes(w, id)
	removed := vms[slices.IndexFunc(vms, func(v *model.VM) bool { return v.Role == "worker" && v.Host != vms[0].Host })]
	w.Fleet.Host(removed.Host).SetDown(true)
	task, err := s.Clusters.ResizeCluster(ctx, id, controltest.ResizeWithout(1, removed.Name))
	controltest.Await(w, store.VMs, "the worker's deletion to start", func() bool { return controltest.GetVM(w, removed.ID).Deleting })
	advanceUntilOrphaned(w, removed.Host)
	w.Done(task, err)
	w.Done(s.Clusters.ResizeCluster(ctx, id, controltest.Workers(2)))
	if names := controltest.ListNodeNames(w, id); slices.Contains(names, removed.Name) {
		t.Errorf("the name of orphan %s on host %s was reused: got nodes %v", removed.Name, removed.Host, names)
	}

	master := controltest.ListNodes(w, id)[0]
	endpoint := controltest.GetCluster(w, id).ExtendedProperties["endpoint_ip"]
	w.Fleet.Host(master.Host).SetDown(true)
	task, err = s.Clusters.DeleteCluster(ctx, id)
	controltest.Await(w, store.VMs, "all VM deletions to start", func() bool {
		return !slices.ContainsFunc(controltest.ListNodes(w, id), func(v *model.VM) bool { return !v.Deleting })
	})
	advanceUntilOrphaned(w, master.Host)
	w.Done(task, err)
	w.Audit()
	if _, err := ledger.Leases.Get(w.Store, (&model.Lease{SubnetID: w.Subnet, Address: endpoint}).Key()); err != nil {
		t.Errorf("address %s of orphan %s: got %v, want a lease", endpoint, master.Name, err)
	}
	_, err = s.Subnets.DeleteSubnet(ctx, w.Subnet)
	controltest.Refused(t, err, model.CodeContainerNotEmpty)
	for _, h := range []string{removed.Host, master.Host} {
		w.Fleet.Host(h).SetDown(false)
	}
	controltest.Await(w, store.Orphans, "the orphans to be removed", func() bool { return len(controltest.ListOrphans(w)) == 0 })
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// A host with many nodes can be evacuated and deleted within etcd's default transaction limit.
func TestHostWithManyNodes(t *testing.T) {
	controltest.Slow(t)
	t.Parallel()
	w := controltest.New(t, func(w *controltest.World) { w.Opts.MaxTxnOps = 128 })
	s := w.Start()
	w.Host("h1", 512*controltest.GiB, nil)
	w.SetUp(s, controltest.Memory(500), "h1")
	ctx := context.Background()
	ids := make([]string, 7)
	for i := range ids {
		ids[i] = w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec(fmt.Sprint("c", i), 19)))
	}
	if _, err := s.Hosts.EnterMaintenance(ctx, w.Hosts[0]); err != nil {
		t.Fatal(err)
	}
	leaving := func(want bool) func() bool {
		return func() bool {
			vms, _, err := store.VMs.List(w.Store, store.Query{})
			return err == nil && len(vms) == 140 && !slices.ContainsFunc(vms, func(v *model.VM) bool { return v.Leaving != want })
		}
	}
	controltest.Await(w, store.VMs, "all VMs to be marked as leaving", leaving(true))
	w.Done(s.Hosts.ExitMaintenance(ctx, w.Hosts[0]))
	controltest.Await(w, store.VMs, "no VM to be marked as leaving", leaving(false))
	w.Fleet.Host("h1").SetDown(true)
	tasks := make([]*model.Task, len(ids))
	for i, id := range ids {
		var err error
		if tasks[i], err = s.Clusters.DeleteCluster(ctx, id); err != nil {
			t.Fatal(err)
		}
	}
	controltest.Await(w, store.VMs, "all VM deletions to start", func() bool {
		vms, _, err := store.VMs.List(w.Store, store.Query{})
		return err == nil && !slices.ContainsFunc(vms, func(v *model.VM) bool { return !v.Deleting })
	})
	advanceUntilOrphaned(w, "h1")
	for _, task := range tasks {
		w.Done(task, nil)
	}
	w.Done(s.Hosts.DeleteHost(ctx, w.Hosts[0]))
	if left := controltest.ListOrphans(w); len(left) > 0 {
		t.Errorf("got %d orphans, want 0", len(left))
	}
	w.Audit()
}

// An image's delete task completes even if a host fails to remove its copy. The controller retries in
// the background.
func TestImageDeletionRetriesBusyHost(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1", "h2")
	image := w.NewImage(s, "newer", controltest.NewerVersion)
	var busy atomic.Bool
	busy.Store(true)
	w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if call.Host == "h1" && call.Op == "DeleteImage" && m == sim.Before && busy.Load() {
			return model.Errorf(model.CodeHypervisorError, "the dataset is busy")
		}
		return nil
	})
	w.Done(s.Images.DeleteImage(context.Background(), image))
	if img, err := store.Images.Get(w.Store, image); err != nil || len(img.Hosts) != 1 {
		t.Errorf("got image %+v, %v; want it on one host", img, err)
	}
	busy.Store(false)
	controltest.Await(w, store.Images, "the image record to be removed", func() bool { _, err := store.Images.Get(w.Store, image); return err != nil })
}

// A delayed report does not overwrite a newer one, but a restarted agent can reset the serial.
func TestStaleReportIsIgnored(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1")
	ctx := context.Background()
	node := controltest.ListNodes(w, w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 0))))[0].ID
	last, err := nodes.Reports.Get(w.Store, node)
	if err != nil {
		t.Fatal(err)
	}
	late, restarted := *last, *last
	late.Serial, late.Results = last.Serial-1, nil
	restarted.Agent, restarted.Serial, restarted.Refused = "restarted", 1, "none"
	for _, c := range []struct {
		report plan.Report
		kept   bool
	}{{late, false}, {restarted, true}} {
		if err := s.Report(ctx, node, c.report); err != nil {
			t.Fatal(err)
		}
		now, err := nodes.Reports.Get(w.Store, node)
		if err != nil || (now.Serial == c.report.Serial) != c.kept {
			t.Errorf("sent report %d of agent %s: got stored report %d of %s, %v; want kept=%v", c.report.Serial, c.report.Agent, now.Serial, now.Agent, err, c.kept)
		}
	}
}
