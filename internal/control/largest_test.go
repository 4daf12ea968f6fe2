package control_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/etcd/server/v3/embed"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// roomForLargest returns a running world with room for a cluster of model.MaxWorkers.
func roomForLargest(t *testing.T, external bool, hosts int) (*controltest.World, *controltest.Server) {
	w := controltest.New(t, func(w *controltest.World) {
		if external {
			w.Opts.Endpoints = storetest.Etcd(t, 1)
		}
	})
	s := w.Start()
	var names []string
	for i := range hosts {
		names = append(names, fmt.Sprintf("h%d", i))
	}
	w.SetUp(s, controltest.Memory(2000), names...)
	return w, s
}

func largeSpec(workers int) model.ClusterCreateSpec {
	spec := controltest.ClusterSpec("demo", workers)
	spec.PodCIDR = "10.16.0.0/14" // a /24 for each node
	return spec
}

// wantLargest checks that a cluster has all its nodes, and that each has taken its share once.
func wantLargest(t *testing.T, w *controltest.World, id string) {
	t.Helper()
	w.Audit()
	if n, err := store.VMs.Count(w.Store, store.Query{Index: "clusterId", Value: id}); err != nil || n != 1+model.MaxWorkers {
		t.Errorf("got %d nodes, %v; want %d", n, err, 1+model.MaxWorkers)
	}
}

// revisions returns the revision at which each object of a collection was last written.
func revisions[T any](t *testing.T, w *controltest.World, c *store.Collection[T]) []store.Revision {
	t.Helper()
	n, err := c.Count(w.Store, store.Query{})
	if err != nil || n == 0 {
		t.Fatalf("got %d objects, %v; want some", n, err)
	}
	var all []store.Revision
	for e := range c.Watch(t.Context(), w.Store, store.WatchOptions{Present: true}) {
		if all = append(all, e.Revision); len(all) == n {
			break
		}
	}
	return all
}

// The largest cluster is reserved in one commit, so no crash can leave a part of it.
func TestLargestCluster(t *testing.T) {
	t.Parallel()
	for name, external := range map[string]bool{"embedded": false, "etcd with default limits": true} {
		t.Run(name, func(t *testing.T) {
			w, _ := roomForLargest(t, external, 150) // more hosts than etcd allows conditions
			w.Stop()                                 // avoid booting a thousand nodes
			if err := w.Store.Sync(t.Context()); err != nil {
				t.Fatal(err)
			}
			task, err := w.Controller("b").Clusters.CreateCluster(t.Context(), w.Project, largeSpec(model.MaxWorkers))
			if err != nil {
				t.Fatal(err)
			}
			// The store's own revision also counts the writes of its maintenance.
			commits := slices.Concat(revisions(t, w, store.Clusters), revisions(t, w, store.VMs), revisions(t, w, store.Projects))
			if commits = slices.Compact(commits); len(commits) != 1 {
				t.Errorf("got the revisions %v for the cluster, its nodes and its quota, want one", commits)
			}
			wantLargest(t, w, task.Entity.ID)
		})
	}
}

// A cluster grows to the largest size on an etcd with default limits, and is deleted across a crash.
// It runs alone, because it keeps all cores busy.
func TestGrowToLargestCluster(t *testing.T) {
	w, s := roomForLargest(t, true, 17)
	id := w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, largeSpec(1)))
	w.Stop()
	idle := w.Controller("b")
	if _, err := idle.Clusters.ResizeCluster(t.Context(), id, model.ClusterResizeOperation{NewWorkerCount: new(model.MaxWorkers)}); err != nil {
		t.Fatal(err)
	}
	wantLargest(t, w, id)
	if testing.Short() {
		return
	}
	task, err := idle.Clusters.DeleteCluster(t.Context(), id)
	w.Start()
	for left := model.MaxWorkers; left >= 0; left -= 20 { // the deadline is for progress, not for the whole deletion
		controltest.Await(w, store.VMs, fmt.Sprintf("at most %d nodes", left), func() bool {
			n, _ := store.VMs.Count(w.Store, store.Query{})
			return n <= left
		})
		if left == model.MaxWorkers/2 {
			w.Kill()
			w.Start()
		}
	}
	w.Done(task, err)
	w.Audit()
}

// A cluster that exceeds etcd's limit of bytes is refused without a trace, and the advice works.
// It runs alone: the plans of its nodes are written one by one, and each would queue behind the other tests.
func TestClusterBeyondRequestLimitGrowsInSteps(t *testing.T) {
	// Only the reservation may reach the limit. The plan of a control plane node takes half of it.
	const requestBytes, tooMany = 64 << 10, 64
	w := controltest.New(t, func(w *controltest.World) {
		w.Opts.Endpoints = storetest.EtcdWith(t, 1, func(cfg *embed.Config) { cfg.MaxRequestBytes = requestBytes })
	})
	s := w.Start()
	w.SetUp(s, controltest.Memory(200), "h0", "h1")
	w.Stop()
	before := w.Dump()
	_, err := w.Controller("b").Clusters.CreateCluster(t.Context(), w.Project, largeSpec(tooMany))
	if e := controltest.Refused(t, err, model.CodeInsufficientCapacity); !strings.Contains(e.Action, "in steps") {
		t.Errorf("got %+v, want the advice to grow in steps", e)
	}
	controltest.Same(t, before, w.Dump())
	s = w.Start()
	id := w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, largeSpec(tooMany/2)))
	w.Done(s.Clusters.ResizeCluster(t.Context(), id, model.ClusterResizeOperation{NewWorkerCount: new(tooMany)}))
	w.Audit()
}
