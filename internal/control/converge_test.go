package control_test

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// converge waits until all work has finished, then checks the tasks, clusters and VMs.
func (s *storm) converge(ctx context.Context) {
	t := s.T
	t.Helper()
	done := func() bool { return s.Unfinished() == "" }
	none := func() bool {
		n, err := store.Orphans.Count(s.Store, store.Query{})
		return err == nil && n == 0
	}
	healed := func() bool { return s.unsettledNode() == "" }
	quiet := func() bool { return done() && none() && healed() }
	for !quiet() && ctx.Err() == nil { // finishing one kind of work can start another
		s.sendHeartbeats(ctx)
		watchUntil(ctx, s.Store, store.Tasks, done)
		watchUntil(ctx, s.Store, store.Orphans, none)
		watchUntil(ctx, s.Store, store.VMs, healed)
	}
	all, _, err := store.Tasks.List(s.Store, store.Query{})
	if err != nil {
		t.Fatal(err)
	}
	if !quiet() {
		t.Errorf("unsettled node: %q", s.unsettledNode())
		for _, task := range all {
			if !task.State.Finished() {
				t.Error(controltest.Describe(task))
			}
		}
		t.Fatalf("timed out waiting for convergence: unfinished tasks %q, clusters %v", s.Unfinished(), s.clusters())
	}
	s.AuditHosts()
	for _, task := range all {
		for _, step := range task.Steps {
			for _, e := range step.Errors { // only superseded and canceled tasks may fail
				if e.Code != model.CodeConcurrentTask && e.Code != model.CodeTaskCanceled {
					t.Errorf("a task failed:\n%s", controltest.Describe(task))
				}
			}
		}
	}
	for _, c := range s.clusters() {
		var want []string
		for _, n := range (kubernetes.Kind{}).Nodes(c) {
			want = append(want, n.Name)
		}
		if got := controltest.ListNodeNames(s.World, c.ID); c.State != model.ClusterReady || !slices.Equal(controltest.Sorted(want), got) {
			t.Errorf("cluster %s: got %s with nodes %v, want READY with %v", c.Name, c.State, got, want)
		}
		for _, v := range controltest.ListNodes(s.World, c.ID) {
			if v.State != model.VMStarted || s.power(ctx, v) != hypervisor.Running {
				t.Errorf("VM %s: got state %s and power %s, want STARTED and running", v.Name, v.State, s.power(ctx, v))
			}
		}
	}
}

// watchUntil waits until cond returns true or ctx ends, checking after every change to the collection.
func watchUntil[T any](ctx context.Context, from *store.Store, of *store.Collection[T], cond func() bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	changes := of.Watch(ctx, from, store.WatchOptions{Present: true})
	if cond() {
		return
	}
	for range changes {
		if cond() {
			return
		}
	}
}

// unsettledNode returns the name of a node that is leaving, starting or lost, or "" if there is none.
// Node replacement has no task to wait for.
func (s *storm) unsettledNode() string {
	for _, c := range s.clusters() {
		wanted := map[string]bool{}
		for _, n := range (kubernetes.Kind{}).Nodes(c) {
			wanted[n.Name] = true
		}
		for _, v := range controltest.ListNodes(s.World, c.ID) {
			if !wanted[v.Name] || v.State != model.VMStarted || !s.Fleet.Host(v.Host).Has(v.ID) {
				return v.Name
			}
		}
	}
	return ""
}

// running reports whether no VM is stopped that should be running.
func (s *storm) running(ctx context.Context) bool {
	vms, _, err := store.VMs.List(s.Store, store.Query{})
	if err != nil {
		s.T.Fatal(err)
	}
	return !slices.ContainsFunc(vms, func(v *model.VM) bool {
		return v.State == model.VMStarted && !v.PowerOff && !v.Deleting && s.power(ctx, v) == hypervisor.Stopped
	})
}

func (s *storm) clusters() []*model.Cluster {
	s.T.Helper()
	all, _, err := store.Clusters.List(s.Store, store.Query{})
	if err != nil {
		s.T.Fatal(err)
	}
	return all
}

func (s *storm) power(ctx context.Context, v *model.VM) hypervisor.PowerState {
	s.T.Helper()
	d, _, err := s.Fleet.Connect(ctx, hypervisor.Target{Address: v.Host})
	if err != nil {
		s.T.Fatal(err)
	}
	vm, err := d.VM(ctx, v.ID)
	if err != nil && !errors.Is(err, hypervisor.ErrNotFound) {
		s.T.Fatal(err)
	}
	return vm.Power
}
