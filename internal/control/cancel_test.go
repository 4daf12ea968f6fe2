package control_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// stuckWorld has a cluster whose nodes can get stuck in a step.
type stuckWorld struct {
	*controltest.World
	s     *controltest.Server
	id    string
	block atomic.Pointer[blockage]
}

// blockage holds the steps whose "NODE ID" contains match.
type blockage struct {
	match             string
	reached, released chan struct{}
}

func newStuckWorld(t *testing.T, quotaGB float64, masters, workers int) *stuckWorld {
	t.Helper()
	t.Parallel()
	w := &stuckWorld{}
	w.World = controltest.New(t, func(c *controltest.World) { c.Nodes.Do = w.do })
	w.s = w.Start()
	w.SetUp(w.s, controltest.Memory(quotaGB), "h1")
	w.id = w.Done(w.s.Clusters.CreateCluster(t.Context(), w.Project, controltest.WithMasters("demo", masters, workers)))
	return w
}

func (w *stuckWorld) do(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
	b := w.block.Load()
	v, err := store.VMs.Get(w.Store, node.NodeID)
	if b == nil || err != nil || !strings.Contains(v.Name+" "+step.ID, b.match) {
		return nil //nolint:nilerr // the VM has just been deleted
	}
	select {
	case b.reached <- struct{}{}:
	default:
	}
	select {
	case <-b.released:
	case <-ctx.Done():
	}
	return errors.New("the step is blocked")
}

// stick starts a task and waits until a node is stuck in a matching step. The step never succeeds.
func (w *stuckWorld) stick(match string, start func() (*model.Task, error)) *model.Task {
	w.T.Helper()
	b := &blockage{match, make(chan struct{}, 1), make(chan struct{})}
	w.block.Store(b)
	task, err := start()
	if err != nil {
		w.T.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(w.T.Context(), controltest.Timeout)
	defer cancel()
	select {
	case <-b.reached:
	case <-ctx.Done():
		w.T.Fatalf("timed out waiting for a step that matches %q", match)
	}
	return task
}

func (w *stuckWorld) resize(op model.ClusterResizeOperation) func() (*model.Task, error) {
	return func() (*model.Task, error) { return w.s.Clusters.ResizeCluster(w.T.Context(), w.id, op) }
}

func (w *stuckWorld) upgrade(imageID string) func() (*model.Task, error) {
	return func() (*model.Task, error) {
		return w.s.Clusters.ChangeClusterVersion(w.T.Context(), w.id, controltest.ToImage(imageID))
	}
}

// cancel cancels a task whose node is stuck, and waits until its work is undone.
func (w *stuckWorld) cancel(task *model.Task) {
	w.T.Helper()
	undo := cancelTask(w.World, w.s, task)
	close(w.block.Load().released) // a simulated node takes a new plan only between steps
	w.Done(undo, nil)
}

// cancelTask checks how a canceled task ends, and returns the task that undoes it.
func cancelTask(w *controltest.World, s *controltest.Server, task *model.Task) *model.Task {
	w.T.Helper()
	undo, err := s.CancelTask(tasks.RequestedBy(w.T.Context(), "ada"), task.ID)
	if err != nil {
		w.T.Fatal(err)
	}
	const want = "TaskCanceled: the task was canceled by ada"
	if got := w.Finished(task, nil); got.State != model.TaskError || !strings.Contains(controltest.Describe(got), want) {
		w.T.Errorf("got %s, want ERROR with %q", controltest.Describe(got), want)
	}
	return undo
}

// checkReady checks that the cluster is READY with exactly these nodes, and uses only their quota.
func (w *stuckWorld) checkReady(nodes ...string) *model.Cluster {
	w.T.Helper()
	w.AuditHosts()
	cl, gb := controltest.GetCluster(w.World, w.id), 0
	if cl.State != model.ClusterReady || cl.PreviousSize != nil || cl.ForceDrain || cl.DrainTimeoutSeconds != 0 {
		w.T.Errorf("got %+v, want READY without the settings of a task", cl)
	}
	for i, name := range nodes {
		nodes[i] = "demo-" + name
		gb += 1 + strings.Count(name, "master")
	}
	if got := controltest.ListNodeNames(w.World, w.id); !slices.Equal(got, nodes) {
		w.T.Errorf("got nodes %v, want %v", got, nodes)
	}
	want := controltest.Parse(w.World, controltest.Memory(float64(gb)))
	if got := controltest.Parse(w.World, cl.Reserved); got["vm.memory"] != want["vm.memory"] {
		w.T.Errorf("got the reservation %s, want %s", got, want)
	}
	return cl
}

func TestCancelResize(t *testing.T) {
	w, ctx := newStuckWorld(t, 10, 1, 2), t.Context()
	original := []string{"master-0", "worker-0", "worker-1"}
	vmID := controltest.ListNodes(w.World, w.id)[2].ID

	grow := w.stick("worker-3 kubelet", w.resize(controltest.Workers(4)))
	w.cancel(grow)
	w.checkReady(slices.Clone(original)...)
	_, err := w.s.CancelTask(ctx, grow.ID)
	_ = controltest.Refused(t, err, model.CodeStateError)

	w.cancel(w.stick("drain/demo-worker-1", w.resize(controltest.Workers(1))))
	if w.checkReady(slices.Clone(original)...); controltest.ListNodes(w.World, w.id)[2].ID != vmID {
		t.Error("got a new VM, want the worker that was draining")
	}

	create := func() (*model.Task, error) { return w.s.Pools.CreatePool(ctx, w.id, model.PoolCreateSpec{Name: "db"}) }
	w.cancel(w.stick("db-0 kubelet", create))
	if cl := w.checkReady(slices.Clone(original)...); len(cl.Pools) != 1 || cl.WorkerCount != 2 {
		t.Errorf("got pools %+v with %d workers, want only the first with 2", cl.Pools, cl.WorkerCount)
	}

	w.block.Store(nil)
	w.Done(create())
	w.cancel(w.stick("drain/demo-db-0", func() (*model.Task, error) { return w.s.Pools.DeletePool(ctx, w.id, "db", false) }))
	w.checkReady("db-0", "master-0", "worker-0", "worker-1")
}

// Control plane nodes that are leaving pass their quota to the new ones.
func TestCancelResizeOfControlPlane(t *testing.T) {
	w := newStuckWorld(t, 6, 3, 0)
	task := w.stick("drain/", w.resize(controltest.ControlPlane(1)))
	undo := cancelTask(w.World, w.s, task)
	close(w.block.Swap(nil).released)
	w.Done(undo, nil)
	w.checkReady("master-0", "master-3", "master-4")
}

func TestLaterResizeSupersedes(t *testing.T) {
	w := newStuckWorld(t, 10, 1, 1)
	first := w.stick("worker-1 kubelet", w.resize(controltest.Workers(3)))
	controltest.Await(w.World, store.Clusters, "only the stuck worker to be not Ready", func() bool {
		return slices.Equal(controltest.GetCluster(w.World, w.id).NotReadyNodes, []string{"demo-worker-1"})
	})
	second := w.Finished(w.resize(controltest.Workers(2))())
	if e := controltest.FailedStep(t, w.Finished(first, nil)); e.Code != model.CodeConcurrentTask ||
		!strings.Contains(e.Message, second.ID) {
		t.Errorf("got %v, want ConcurrentTask with the id of the later task", e)
	}
	w.checkReady("master-0", "worker-0", "worker-2")

	// Canceling undoes the superseded resize too.
	idle := controltest.GetCluster(w.World, w.id)
	w.stick("worker-1 kubelet", w.resize(controltest.Workers(3)))
	last, err := w.s.Pools.ResizePool(t.Context(), w.id, "workers", model.PoolResizeOperation{Count: new(4)})
	if err != nil {
		t.Fatal(err)
	}
	w.cancel(last)
	w.checkReady("master-0", "worker-0", "worker-2")

	// The autoscaler decides on a cluster without a task, and must not end one that has begun since.
	w.stick("drain/", w.resize(controltest.Workers(1)))
	idle.SetNodes(controltest.GetCluster(w.World, w.id))
	_, err = w.s.Clusters.ChangePool(t.Context(), idle, clusters.PoolChange{Pools: idle.Pools, Name: "workers", More: 1})
	_ = controltest.Refused(t, err, model.CodeConcurrentTask)
}

func TestCancelChangeOfVersion(t *testing.T) {
	w := newStuckWorld(t, 4, 1, 2)
	newer := w.NewImage(w.s, "newer", controltest.NewerVersion)

	// No node has changed yet, so the cluster returns to its image.
	w.cancel(w.stick("master-1 kubelet", w.upgrade(newer)))
	if cl := w.checkReady("master-0", "worker-0", "worker-1"); cl.ImageID != w.Image || cl.Version != controltest.Version || cl.UpgradeCanceled {
		t.Errorf("got %+v, want the previous image", cl)
	}

	w.cancel(w.stick("drain/demo-worker-0", w.upgrade(newer)))
	if cl := w.checkReady("master-1", "worker-0", "worker-1"); cl.ImageID != newer || !cl.UpgradeCanceled {
		t.Errorf("got %+v, want the new image and a canceled upgrade", cl)
	}

	w.block.Store(nil)
	w.Done(w.upgrade(newer)())
	if cl := w.checkReady("master-1", "worker-0", "worker-2"); cl.UpgradeCanceled {
		t.Error("got a canceled upgrade, want a finished one")
	}
}

func TestDrainOptions(t *testing.T) {
	w, ctx := newStuckWorld(t, 10, 1, 1), t.Context()
	check := func(want model.DrainOptions) {
		t.Helper()
		if cl := controltest.GetCluster(w.World, w.id); cl.ForceDrain != want.Force || cl.DrainTimeoutSeconds != want.TimeoutSeconds {
			t.Errorf("got force %t and timeout %d, want %+v", cl.ForceDrain, cl.DrainTimeoutSeconds, want)
		}
	}
	op := controltest.Workers(0)
	for _, op.DrainTimeoutSeconds = range []int{-1, 86401} {
		_, err := w.resize(op)()
		_ = controltest.Refused(t, err, model.CodeInvalidEntity)
	}
	op.DrainTimeoutSeconds = 600
	task := w.stick("drain/", w.resize(op))
	check(model.DrainOptions{TimeoutSeconds: 600})

	// A resume keeps the options that it does not set. Canceling it undoes the resize.
	w.failTask(task)
	resume, err := w.s.Clusters.ResumeClusterWith(ctx, w.id, model.DrainOptions{Force: true})
	if err != nil {
		t.Fatal(err)
	}
	check(model.DrainOptions{Force: true, TimeoutSeconds: 600})
	w.cancel(resume)
	w.checkReady("master-0", "worker-0")

	change := model.ClusterChangeVersionOperation{NewImageID: w.NewImage(w.s, "newer", controltest.NewerVersion), Force: true, DrainTimeoutSeconds: 90}
	w.stick("master-1 kubelet", func() (*model.Task, error) { return w.s.Clusters.ChangeClusterVersion(ctx, w.id, change) })
	check(model.DrainOptions{Force: true, TimeoutSeconds: 90})
}

// failTask ends the cluster's task as a failure does, while its node stays stuck.
func (w *stuckWorld) failTask(task *model.Task) {
	w.Update(func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, w.id)
		if err != nil {
			return err
		}
		cl.State, cl.TaskID = model.ClusterRecoverableError, ""
		return errors.Join(store.Clusters.Put(tx, cl), tasks.EndByID(tx, task.ID, model.Errorf(model.CodeNodeStepFailed, "timeout"), 1))
	})
}

func TestResizeRemovesNodeThatIsNotReady(t *testing.T) {
	w := newStuckWorld(t, 10, 3, 2)
	for _, c := range []struct {
		op     model.ClusterResizeOperation
		broken []string
	}{{controltest.Workers(1), []string{"demo-worker-0"}}, {controltest.ControlPlane(1), []string{"demo-master-0", "demo-master-2"}}} {
		w.Stop() // the kind would correct the list
		w.Update(func(tx *store.Tx) error {
			cl, err := store.Clusters.Get(tx, w.id)
			if err != nil {
				return err
			}
			cl.NotReadyNodes = c.broken
			return store.Clusters.Put(tx, cl)
		})
		task, err := w.Controller("a").Clusters.ResizeCluster(t.Context(), w.id, c.op)
		w.s = w.Start()
		w.Done(task, err)
	}
	w.checkReady("master-1", "worker-1")
}

func TestCancelCreations(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	w.Done(s.Tenancy.CreateFlavor(ctx, model.FlavorCreateSpec{Name: "data", Kind: model.FlavorPersistentDisk, Cost: controltest.Memory(0)}))
	before := w.Dump()
	deletable := make(chan struct{})
	w.SetHook(func(ctx context.Context, call sim.Call, m sim.Moment) error {
		if m == sim.Before && slices.Contains([]string{"CreateVM", "CreateDisk", "DeleteVM"}, call.Op) {
			select {
			case <-deletable:
			case <-ctx.Done():
			}
		}
		return ctx.Err()
	})
	var undoing []*model.Task
	cancel := func(task *model.Task, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		undoing = append(undoing, cancelTask(w, s, task))
	}
	cancel(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	cancel(s.Disks.CreateDisk(ctx, w.Project, model.DiskCreateSpec{Name: "d", Kind: model.FlavorPersistentDisk, Flavor: "data", CapacityGB: 1}))
	cancel(s.VMs.CreateVM(ctx, w.Project, model.VMCreateSpec{Name: "v", Flavor: nodespec.DefaultOtherFlavor, SourceImageID: w.Image,
		AttachedDisks: []model.AttachedDiskCreateSpec{{Name: "boot", Kind: model.FlavorEphemeralDisk, Flavor: nodespec.DefaultDiskFlavor, BootDisk: true}}}))

	_, err := s.CancelTask(ctx, undoing[0].ID)
	if e := controltest.Refused(t, err, model.CodeStateError); !strings.Contains(e.Message, "a deletion cannot be undone") || e.Action == "" {
		t.Errorf("got %v, want the reason and the next action", e)
	}
	close(deletable)
	for _, task := range undoing {
		w.Done(task, nil)
	}
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// A creation can complete after CancelTask has looked at it. The cluster must survive that.
func TestCancelLosesAgainstCompletion(t *testing.T) {
	w := newStuckWorld(t, 10, 1, 0)
	all, _, err := store.Tasks.List(w.Store, store.Query{Index: "entityId", Value: w.id})
	if err != nil {
		t.Fatal(err)
	}
	created, late := all[0], *w.s.Clusters
	late.Writer = late.Canceling(late.Writer, created.ID)
	_, err = late.Undo(t.Context(), created)
	_ = controltest.Refused(t, err, model.CodeStateError)
	w.checkReady("master-0")
}

func TestCancelEvacuation(t *testing.T) {
	w := newStuckWorld(t, 10, 1, 0)
	task, err := w.s.Hosts.EnterMaintenance(t.Context(), w.Hosts[0]) // the node has nowhere to go
	if err != nil {
		t.Fatal(err)
	}
	w.Done(cancelTask(w.World, w.s, task), nil)
	if got := controltest.Fetch(w.World, store.Hosts, w.Hosts[0]).State; got != model.HostReady {
		t.Errorf("got a host in state %s, want READY", got)
	}
}

func TestCancelBackup(t *testing.T) {
	w := newBackupWorld(t, 64)
	id := w.create(controltest.ClusterSpec("demo", 0))
	good := w.Done(w.backUp(id))
	w.skipUpload.Store(true)
	task, err := w.backUp(id)
	if err != nil {
		t.Fatal(err)
	}
	w.Done(cancelTask(w.World, w.s, task), nil)
	cl, left := controltest.GetCluster(w.World, id), inProject(w.World, store.ClusterBackups, w.Project)
	if cl.Backup != nil || len(left) != 1 || model.ConditionOf(cl.Conditions, model.ConditionBackedUp).Status != "True" {
		t.Errorf("got %+v and %d backups, want one backup and no failure", cl, len(left))
	}

	if task, err = w.restore(id, good); err != nil {
		t.Fatal(err)
	}
	_, err = w.s.CancelTask(t.Context(), task.ID)
	_ = controltest.Refused(t, err, model.CodeStateError)
}
