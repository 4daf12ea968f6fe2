package control_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// operation is one step of a lifecycle. It must succeed despite injected faults.
type operation struct {
	name string
	// start submits the request. id is the entity of the previous operation, if any.
	start func(w *controltest.World, s *controltest.Server, id string) (*model.Task, error)
	// calls lists the hypervisor calls that the operation makes.
	calls []string
}

// clusterLifecycle takes a cluster from creation to deletion. Add new cluster operations here to test
// them against controller crashes and failing hypervisor calls.
var clusterLifecycle = []operation{
	{"create", func(w *controltest.World, s *controltest.Server, _ string) (*model.Task, error) {
		return s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 2))
	}, []string{"CreateVM", "StartVM"}},
	{"resize out", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Clusters.ResizeCluster(context.Background(), id, controltest.Workers(4))
	}, []string{"CreateVM", "StartVM"}},
	{"resize in", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Clusters.ResizeCluster(context.Background(), id, controltest.ResizeWithout(2, "demo-worker-0"))
	}, []string{"StopVM", "DeleteVM"}},
	{"control plane out", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Clusters.ResizeCluster(context.Background(), id, controltest.ControlPlane(3))
	}, []string{"CreateVM", "StartVM"}},
	{"control plane in", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Clusters.ResizeCluster(context.Background(), id, controltest.ControlPlane(1))
	}, []string{"StopVM", "DeleteVM"}},
	{"delete", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Clusters.DeleteCluster(context.Background(), id)
	}, []string{"StopVM", "DeleteVM"}},
}

// poolLifecycle covers a second pool. Resizing it takes the same steps as resizing a cluster.
var poolLifecycle = []operation{
	clusterLifecycle[0],
	{"create pool", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Pools.CreatePool(context.Background(), id, model.PoolCreateSpec{Name: "db"})
	}, []string{"CreateVM", "StartVM"}},
	{"delete pool", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Pools.DeletePool(context.Background(), id, "db", false)
	}, []string{"StopVM", "DeleteVM"}},
	clusterLifecycle[len(clusterLifecycle)-1],
}

// etcdLifecycle covers a cluster with dedicated etcd nodes.
var etcdLifecycle = []operation{
	{"create", func(w *controltest.World, s *controltest.Server, _ string) (*model.Task, error) {
		return s.Clusters.CreateCluster(context.Background(), w.Project, controltest.WithEtcd("demo", 1))
	}, []string{"CreateVM", "StartVM"}},
	{"etcd out", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Clusters.ResizeCluster(context.Background(), id, controltest.EtcdNodes(3))
	}, []string{"CreateVM", "StartVM"}},
	{"etcd in", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Clusters.ResizeCluster(context.Background(), id, controltest.EtcdNodes(1))
	}, []string{"StopVM", "DeleteVM"}},
	clusterLifecycle[len(clusterLifecycle)-1],
}

// upgradeLifecycle covers a cluster that changes its version.
var upgradeLifecycle = []operation{
	clusterLifecycle[0],
	{"change version", func(w *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.Clusters.ChangeClusterVersion(context.Background(), id, model.ClusterChangeVersionOperation{NewImageID: w.Newer})
	}, []string{"CreateVM", "StartVM", "StopVM", "DeleteVM"}},
	clusterLifecycle[len(clusterLifecycle)-1],
}

// vmLifecycle covers a standalone VM and a disk that moves to its host.
var vmLifecycle = []operation{
	{"create disk", func(w *controltest.World, s *controltest.Server, _ string) (*model.Task, error) {
		spec := controltest.DiskSpec("data", 5)
		spec.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h1"}}
		return s.Disks.CreateDisk(context.Background(), w.Project, spec)
	}, []string{"CreateDisk"}},
	{"create VM", func(w *controltest.World, s *controltest.Server, _ string) (*model.Task, error) {
		spec := controltest.VMSpec(w, "box")
		spec.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h2"}}
		return s.VMs.CreateVM(context.Background(), w.Project, spec)
	}, []string{"CreateVM"}},
	vmOp("start", (*vms.Service).StartVM, "StartVM"),
	{"attach", func(w *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.VMs.AttachDisk(context.Background(), id, model.VMDiskOperation{DiskID: onlyDisk(w)})
	}, []string{"ExportDisk", "ImportDisk", "AttachDisk", "DeleteDisk"}},
	vmOp("suspend", (*vms.Service).SuspendVM, "SuspendVM"),
	vmOp("resume", (*vms.Service).ResumeVM, "StartVM"),
	vmOp("restart", (*vms.Service).RestartVM, "StopVM", "StartVM"),
	{"detach", func(w *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.VMs.DetachDisk(context.Background(), id, model.VMDiskOperation{DiskID: onlyDisk(w)})
	}, []string{"DetachDisk"}},
	vmOp("stop", (*vms.Service).StopVM, "StopVM"),
	{"resize", func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return s.VMs.ResizeVM(context.Background(), id, model.VMResizeOperation{Flavor: "large"})
	}, []string{"ResizeVM"}},
	vmOp("image", func(s *vms.Service, ctx context.Context, id string) (*model.Task, error) {
		return s.ImageOfVM(ctx, id, model.ImageCreateSpec{Name: "golden", ReplicationType: "EAGER"})
	}, "ExportVM"),
	{"create VM from image", func(w *controltest.World, s *controltest.Server, image string) (*model.Task, error) {
		spec := controltest.VMSpec(w, "copy")
		spec.SourceImageID = image
		return s.VMs.CreateVM(context.Background(), w.Project, spec)
	}, []string{"CreateVM"}},
	vmOp("delete VM", (*vms.Service).DeleteVM, "StopVM", "DeleteVM"),
	{"delete disk", func(w *controltest.World, s *controltest.Server, _ string) (*model.Task, error) {
		return s.Disks.DeleteDisk(context.Background(), onlyDisk(w))
	}, []string{"DeleteDisk"}},
}

// moveLifecycle covers a running VM that leaves its host with a disk.
var moveLifecycle = append(slices.Clone(vmLifecycle[:4]), operation{"evacuate", func(w *controltest.World, s *controltest.Server, _ string) (*model.Task, error) {
	return s.Hosts.EnterMaintenance(context.Background(), w.Hosts[1])
}, []string{"StopVM", "DetachDisk", "CopyVM", "ImportDisk", "AttachDisk", "StartVM", "DeleteVM", "DeleteDisk"}})

func vmOp(name string, do func(*vms.Service, context.Context, string) (*model.Task, error), calls ...string) operation {
	return operation{name, func(_ *controltest.World, s *controltest.Server, id string) (*model.Task, error) {
		return do(s.VMs, context.Background(), id)
	}, calls}
}

func onlyDisk(w *controltest.World) string {
	w.T.Helper()
	disks, _, err := store.Disks.List(w.Store, store.Query{})
	if err != nil || len(disks) != 1 {
		w.T.Fatalf("got %d disks, %v; want 1", len(disks), err)
	}
	return disks[0].ID
}

var lifecycles = map[string][]operation{"cluster": clusterLifecycle, "cluster with etcd nodes": etcdLifecycle, "pool": poolLifecycle, "cluster upgrade": upgradeLifecycle, "VM": vmLifecycle, "move": moveLifecycle}

// setUpLifecycle starts a controller and creates the objects that the lifecycles need.
func setUpLifecycle(w *controltest.World) *controltest.Server {
	w.T.Helper()
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	w.Done(s.Tenancy.CreateFlavor(context.Background(), controltest.PersistentFlavor))
	w.Done(s.Tenancy.CreateFlavor(context.Background(), controltest.VMFlavor("large", 2)))
	w.Newer = w.NewImage(s, "newer", controltest.NewerVersion)
	return s
}

// runLifecycle runs each operation and compares its outcome with want. disturb must begin the
// operation, inject its faults, and return the task and the current controller.
func runLifecycle(w *controltest.World, t *testing.T, s *controltest.Server, ops []operation, want []map[string]string,
	disturb func(op operation, s *controltest.Server, begin func() *model.Task) (*model.Task, *controltest.Server)) {
	t.Helper()
	id := ""
	for i, op := range ops {
		var task *model.Task
		task, s = disturb(op, s, func() *model.Task {
			task, err := op.start(w, s, id)
			if err != nil {
				t.Fatalf("%s: %v", op.name, err)
			}
			return task
		})
		id = w.Done(task, nil)
		w.AuditHosts()
		controltest.CheckOutcome(t, want[i], controltest.DescribeOutcome(w))
		if t.Failed() {
			t.Fatalf("checks failed after operation %q", op.name)
		}
	}
}

// reportEachStep makes nodes report after each step, which creates more points to crash at.
func reportEachStep(w *controltest.World) {
	w.Nodes.Do = func(context.Context, bootstrap.Bootstrap, plan.Step) error { return nil }
}

// runWithoutFaults returns the reference outcome of each operation.
func runWithoutFaults(t *testing.T, ops []operation) (outcomes []map[string]string) {
	t.Helper()
	w := controltest.New(t, reportEachStep)
	s, id := setUpLifecycle(w), ""
	for _, op := range ops {
		id = w.Done(op.start(w, s, id))
		w.AuditHosts()
		outcomes = append(outcomes, controltest.DescribeOutcome(w))
	}
	return outcomes
}

// maxRestarts exceeds the number of writes of any operation.
const maxRestarts = 500

// The controller is killed right after each write to a task or its objects, and a new one takes over,
// until the task finishes. Every third restart is graceful.
func TestRestartAfterEveryWrite(t *testing.T) {
	t.Parallel()
	controltest.Slow(t)
	for name, ops := range lifecycles {
		want := runWithoutFaults(t, ops)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := controltest.New(t, reportEachStep)
			runLifecycle(w, t, setUpLifecycle(w), ops, want, func(op operation, _ *controltest.Server, begin func() *model.Task) (*model.Task, *controltest.Server) {
				w.Stop() // store the request before any controller works on it
				task := begin()
				for restarts := 0; ; restarts++ {
					g := w.Witness.Hold()
					s := w.Start()
					if now, err := store.Tasks.Get(w.Store, task.ID); err != nil || now.State.Finished() {
						w.Witness.Release()
						t.Logf("%s: %d restarts", op.name, restarts)
						return task, s
					}
					select {
					case <-g.Held:
					case <-time.After(controltest.Timeout):
						t.Fatalf("%s: timed out waiting for the next write after %d restarts", op.name, restarts)
					}
					switch {
					case restarts == maxRestarts:
						t.Fatalf("%s: not finished after %d restarts; each controller may be redoing the same work", op.name, restarts)
					case restarts%3 == 2:
						w.Stop()
					default:
						w.Kill()
					}
					w.Audit()
				}
			})
		})
	}
}

// atEachCall runs subtests that together hit each hypervisor call of each operation, before and
// after it takes effect. Subtest n goes through the lifecycle once and hits the nth call of every
// operation.
func atEachCall(t *testing.T, lifecycle string, run func(t *testing.T, f *fault)) {
	calls := 0
	for _, op := range lifecycles[lifecycle] {
		calls = max(calls, len(op.calls))
	}
	for n := range calls {
		for m, moment := range []string{sim.Before: "before", sim.After: "after"} {
			t.Run(fmt.Sprintf("%s/%s call %d", lifecycle, moment, n+1), func(t *testing.T) {
				t.Parallel()
				run(t, &fault{n: n, moment: sim.Moment(m), hit: make(chan struct{}, 1)})
			})
		}
	}
}

// fault selects the nth hypervisor call of each operation.
type fault struct {
	n      int
	moment sim.Moment
	armed  atomic.Pointer[string] // the call to hit next
	hit    chan struct{}
}

// matches reports whether this is the selected call. It matches once per operation.
func (f *fault) matches(call sim.Call, m sim.Moment) bool {
	op := f.armed.Load()
	if op == nil || call.Op != *op || m != f.moment || !f.armed.CompareAndSwap(op, nil) {
		return false
	}
	f.hit <- struct{}{}
	return true
}

// inject begins an operation and waits for its selected call. hit is false if it has none.
func (f *fault) inject(t *testing.T, op operation, begin func() *model.Task) (task *model.Task, hit bool) {
	t.Helper()
	if f.n >= len(op.calls) {
		return begin(), false
	}
	t.Logf("%s: fault in %s", op.name, op.calls[f.n])
	f.armed.Store(&op.calls[f.n])
	task = begin()
	select {
	case <-f.hit:
	case <-time.After(controltest.Timeout):
		t.Fatalf("%s: timed out waiting for a %s call", op.name, op.calls[f.n])
	}
	return task, true
}

// The controller is killed during each hypervisor call, both before and after the call takes effect.
func TestKilledInsideEachCall(t *testing.T) {
	controltest.Slow(t)
	t.Parallel()
	for _, name := range []string{"cluster", "VM", "move"} {
		want := runWithoutFaults(t, lifecycles[name])
		atEachCall(t, name, func(t *testing.T, f *fault) {
			w := controltest.New(t, reportEachStep)
			w.SetHook(func(ctx context.Context, call sim.Call, m sim.Moment) error {
				if !f.matches(call, m) {
					return nil
				}
				<-ctx.Done() // the call does not outlive the controller
				return ctx.Err()
			})
			runLifecycle(w, t, setUpLifecycle(w), lifecycles[name], want, func(op operation, s *controltest.Server, begin func() *model.Task) (*model.Task, *controltest.Server) {
				task, hit := f.inject(t, op, begin)
				if hit {
					w.Kill()
					s = w.Start()
				}
				return task, s
			})
		})
	}
}

// Each hypervisor call fails once, either before it takes effect or after, as if the response were
// lost.
func TestEachCallFailsOnce(t *testing.T) {
	controltest.Slow(t)
	t.Parallel()
	for name, ops := range lifecycles {
		want := runWithoutFaults(t, ops)
		atEachCall(t, name, func(t *testing.T, f *fault) {
			w := controltest.New(t, reportEachStep)
			w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
				if !f.matches(call, m) {
					return nil
				}
				return errors.New("connection reset by peer")
			})
			runLifecycle(w, t, setUpLifecycle(w), ops, want, func(op operation, s *controltest.Server, begin func() *model.Task) (*model.Task, *controltest.Server) {
				task, _ := f.inject(t, op, begin)
				return task, s
			})
		})
	}
}

// Like TestEachCallFailsOnce, for the calls that prepare a host: connecting and copying the image.
func TestHostPreparationFailsOnce(t *testing.T) {
	t.Parallel()
	want := runWithoutFaults(t, clusterLifecycle)
	for _, op := range []string{"Connect", "EnsureImage"} {
		for m, moment := range []string{sim.Before: "before", sim.After: "after"} {
			t.Run(op+"/"+moment, func(t *testing.T) {
				t.Parallel()
				w := controltest.New(t, reportEachStep)
				setUpLifecycle(w)
				w.Stop()                            // the next controller must reconnect
				w.Update(func(tx *store.Tx) error { // and must copy the image again
					img, err := store.Images.Get(tx, w.Image)
					if err != nil {
						return err
					}
					img.Hosts, img.ReplicationType = nil, "ON_DEMAND"
					return store.Images.Put(tx, img)
				})
				arm, matches := controltest.MatchOnce(op, sim.Moment(m))
				arm()
				var failed atomic.Bool
				w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
					if matches(call, m) {
						failed.Store(true)
						return errors.New("connection reset by peer")
					}
					return nil
				})
				runLifecycle(w, t, w.Start(), clusterLifecycle, want, func(_ operation, s *controltest.Server, begin func() *model.Task) (*model.Task, *controltest.Server) {
					return begin(), s
				})
				if !failed.Load() {
					t.Errorf("%s was never called", op)
				}
			})
		}
	}
}
