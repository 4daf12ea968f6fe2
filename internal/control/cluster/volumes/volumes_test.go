package volumes_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/control/cluster/volumes"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// lab has a cluster with a worker on each of two hosts, and a quota of 20 GB for disks.
type lab struct {
	*controltest.World
	s       *controltest.Server
	ctx     context.Context
	cl      *model.Cluster
	workers []*model.VM
}

func newLab(t *testing.T) *lab {
	t.Parallel()
	w := controltest.New(t, nil)
	l := &lab{World: w, s: w.Start(), ctx: t.Context()}
	w.SetUp(l.s, []model.QuotaLineItem{{Key: "persistent-disk.capacity", Value: 20, Unit: model.UnitGB}}, "h1", "h2")
	l.cl, l.workers = l.createCluster("demo")
	t.Cleanup(w.Audit)
	return l
}

func (l *lab) createCluster(name string) (*model.Cluster, []*model.VM) {
	id := l.Done(l.s.Clusters.CreateCluster(l.ctx, l.Project, controltest.ClusterSpec(name, 2)))
	cl, err1 := store.Clusters.Get(l.Store, id)
	nodes, _, err2 := store.VMs.List(l.Store, store.Query{Index: "clusterId", Value: id})
	l.check(errors.Join(err1, err2))
	return cl, slices.DeleteFunc(nodes, func(v *model.VM) bool { return v.Pool == "" })
}

func (l *lab) check(err error) {
	l.T.Helper()
	if err != nil {
		l.T.Fatal(err)
	}
}

func (l *lab) create(spec model.VolumeCreateSpec) string {
	l.T.Helper()
	v, err := l.s.Volumes.Create(l.ctx, l.cl, spec)
	l.check(err)
	return v.ID
}

// attached creates a volume on a worker.
func (l *lab) attached(worker int) string {
	l.T.Helper()
	id := l.create(model.VolumeCreateSpec{Name: "data", Claim: "shop/db", CapacityGB: 2, Node: l.workers[worker].Name})
	l.check(l.attach(id, worker))
	return id
}

func (l *lab) attach(id string, worker int) error {
	return errOf(l.s.Volumes.Attach(l.ctx, l.cl, id, model.VolumeAttachment{Node: l.workers[worker].Name}))
}

func (l *lab) detach(id string, worker int) error {
	return errOf(l.s.Volumes.Detach(l.ctx, l.cl, id, model.VolumeAttachment{Node: l.workers[worker].Name}))
}

func (l *lab) resize(id string, gb int) error {
	return errOf(l.s.Volumes.Resize(l.ctx, l.cl, id, model.DiskResizeOperation{CapacityGB: gb}))
}

func (l *lab) disk(id string) *model.Disk {
	l.T.Helper()
	d, err := store.Disks.Get(l.Store, id)
	l.check(err)
	return d
}

// before runs f before each call of a host's operation.
func (l *lab) before(op string, f func(context.Context) error) {
	l.SetHook(func(ctx context.Context, c sim.Call, m sim.Moment) error {
		if c.Op != op || m != sim.Before {
			return nil
		}
		return f(ctx)
	})
}

func (l *lab) removeWorker(worker int) (*model.Task, error) {
	return l.s.Clusters.ResizeCluster(l.ctx, l.cl.ID, model.ClusterResizeOperation{NewWorkerCount: new(1), Nodes: []string{l.workers[worker].Name}})
}

func refuse(context.Context) error { return model.Errorf(model.CodeUnsupported, "not today") }

func errOf[T any](_ T, err error) error { return err }

func TestVolumeFollowsToAnotherHost(t *testing.T) {
	l := newLab(t)
	id := l.attached(0)
	if d := l.disk(id); d.Volume != id || d.Claim != "demo/shop/db" {
		t.Errorf("got %+v, want a disk for demo/shop/db that was created on its node's host", d)
	}
	l.check(l.detach(id, 1)) // the other node keeps it
	controltest.Refused(t, l.attach(id, 1), model.CodeStateError)
	controltest.Refused(t, l.s.Volumes.Delete(l.ctx, l.cl, id), model.CodeStateError)
	l.check(errors.Join(l.detach(id, 0), l.attach(id, 1)))
	if d := l.disk(id); d.HostID != l.workers[1].HostID || d.Volume == id {
		t.Errorf("got %+v, want it moved to host %s", d, l.workers[1].Host)
	}
	l.AuditHosts()
}

func TestParallelAttachments(t *testing.T) {
	l := newLab(t)
	var all errgroup.Group
	for i := range model.MaxNodeVolumes {
		id := l.create(model.VolumeCreateSpec{Name: fmt.Sprint("v", i), CapacityGB: 1})
		all.Go(func() error { return l.attach(id, 0) })
	}
	l.check(all.Wait())
	controltest.Refused(t, l.attach(l.create(model.VolumeCreateSpec{Name: "more", CapacityGB: 1}), 0), model.CodeInsufficientCapacity)
}

func TestGrowthUsesQuota(t *testing.T) {
	l := newLab(t)
	id := l.attached(0)
	l.check(l.resize(id, 11))
	for _, gb := range []int{-1, 0, model.MaxDiskGB + 1} {
		controltest.Refused(t, l.resize(id, gb), model.CodeInvalidEntity)
		controltest.Refused(t, errOf(l.s.Volumes.Create(l.ctx, l.cl, model.VolumeCreateSpec{Name: "odd", CapacityGB: gb})), model.CodeInvalidEntity)
	}
	controltest.Refused(t, l.resize(id, 21), model.CodeQuotaError)
	controltest.Refused(t, errOf(l.s.Disks.CopyDisk(l.ctx, id, model.DiskCopySpec{Name: "copy"})), model.CodeQuotaError)
	l.before("GrowDisk", refuse)
	controltest.Refused(t, l.resize(id, 20), model.CodeUnsupported)
	if d := l.disk(id); d.CapacityGB != 11 {
		t.Errorf("got %d GB after the host refused, want 11", d.CapacityGB)
	}
	l.create(model.VolumeCreateSpec{Name: "rest", CapacityGB: 9})
}

func TestFailedCreationLeavesNothing(t *testing.T) {
	l := newLab(t)
	l.before("CreateDisk", refuse)
	spec := model.VolumeCreateSpec{Name: "data", CapacityGB: 20}
	controltest.Refused(t, errOf(l.s.Volumes.Create(l.ctx, l.cl, spec)), model.CodeUnsupported)
	l.before("", nil)
	l.create(spec)
}

func TestSourceIsSteadyDuringCopy(t *testing.T) {
	l := newLab(t)
	id := l.create(model.VolumeCreateSpec{Name: "data", CapacityGB: 2})
	held, release := context.WithCancel(l.ctx)
	l.before("CreateDisk", func(context.Context) error { <-held.Done(); return nil })
	task, err := l.s.Disks.CopyDisk(l.ctx, id, model.DiskCopySpec{Name: "monday", Snapshot: true})
	for _, err := range []error{l.attach(id, 0), l.resize(id, 3), l.s.Volumes.Delete(l.ctx, l.cl, id)} {
		controltest.Refused(t, err, model.CodeConcurrentTask)
	}
	release()
	snapshot := l.Done(task, err)
	l.check(l.s.Volumes.Delete(l.ctx, l.cl, id))
	controltest.Refused(t, errOf(l.s.Disks.ResizeDisk(l.ctx, snapshot, model.DiskResizeOperation{CapacityGB: 3})), model.CodeInvalidOperation)
	controltest.Refused(t, errOf(l.s.Disks.CopyDisk(l.ctx, snapshot, model.DiskCopySpec{Name: "small", CapacityGB: 1})), model.CodeInvalidEntity)
	l.Done(l.s.Disks.CopyDisk(l.ctx, snapshot, model.DiskCopySpec{Name: "large", CapacityGB: 3}))
	l.AuditHosts()
}

func TestClusterReachesOnlyItsOwn(t *testing.T) {
	l := newLab(t)
	theirs, theirNode := l.attached(0), l.workers[0]
	plain := l.Done(l.s.Disks.CopyDisk(l.ctx, theirs, model.DiskCopySpec{Name: "plain"}))
	l.cl, l.workers = l.createCluster("other")
	own := l.create(model.VolumeCreateSpec{Name: "data", CapacityGB: 1})
	for _, id := range []string{theirs, plain, "unknown"} {
		for _, err := range []error{
			l.attach(id, 0), l.resize(id, 1), l.resize(id, 5), l.s.Volumes.Delete(l.ctx, l.cl, id),
			errOf(l.s.Volumes.Detach(l.ctx, l.cl, id, model.VolumeAttachment{})),
			errOf(l.s.Volumes.Create(l.ctx, l.cl, model.VolumeCreateSpec{Name: "stolen", SourceID: id})),
		} {
			controltest.Refused(t, err, model.CodeDiskNotFound)
		}
	}
	for _, node := range []string{theirNode.Name, theirNode.ID} {
		controltest.Refused(t, errOf(l.s.Volumes.Attach(l.ctx, l.cl, own, model.VolumeAttachment{Node: node})), model.CodeVMNotFound)
	}
	if list, err := l.s.Volumes.List(l.cl); err != nil || len(list) != 1 || list[0].ID == theirs {
		t.Errorf("got %+v, %v; want only the cluster's own volume", list, err)
	}
	// Users cannot interfere by accident.
	controltest.Refused(t, errOf(l.s.Disks.DeleteDisk(l.ctx, own)), model.CodeInvalidOperation)
	controltest.Refused(t, errOf(l.s.VMs.DetachDisk(l.ctx, theirNode.ID, model.VMDiskOperation{DiskID: theirs})), model.CodeInvalidOperation)
	controltest.Refused(t, errOf(l.s.Disks.AssignDisk(l.ctx, theirs, model.DiskAssignOperation{})), model.CodeStateError)
}

func TestVolumeOutlivesItsNode(t *testing.T) {
	l := newLab(t)
	id := l.attached(1)
	detached := make(chan struct{}, 10)
	l.before("DetachDisk", func(context.Context) error { detached <- struct{}{}; return nil })
	l.Done(l.removeWorker(1))
	l.check(errors.Join(l.detach(id, 1), l.attach(id, 0)))
	if len(detached) == 0 {
		t.Error("got no call of DetachDisk, want one before the node is deleted")
	}
	l.AuditHosts()
}

// A node that cannot be stopped may still write, so no other node gets its volume.
func TestVolumeOfOrphanedNode(t *testing.T) {
	l := newLab(t)
	id := l.attached(1)
	l.before("StopVM", refuse)
	task, err := l.removeWorker(1)
	controltest.Await(l.World, store.VMs, "the deletion to fail", func() bool {
		v, err := store.VMs.Get(l.Store, l.workers[1].ID)
		return err != nil || model.ConditionOf(v.Conditions, hosts.ConditionDeleted).Time > 0
	})
	l.Clock.Advance(hosts.OrphanAfter)
	l.Done(task, err)
	l.check(l.detach(id, 1))
	controltest.Refused(t, l.attach(id, 0), model.CodeHypervisorError)

	l.before("", nil)
	l.Done(l.s.Hosts.SyncHost(l.ctx, l.workers[1].HostID))
	controltest.Await(l.World, store.Orphans, "the node to be removed", func() bool { return errOf(store.Orphans.Get(l.Store, l.workers[1].ID)) != nil })
	l.check(l.attach(id, 0))
}

func TestClusterDeletion(t *testing.T) {
	l := newLab(t)
	id := l.attached(0)
	l.Done(l.s.Clusters.DeleteCluster(l.ctx, l.cl.ID))
	if d := l.disk(id); d.State != model.DiskDetached || d.ClusterID != "" || d.ClusterName != "" || d.Claim != "demo/shop/db" {
		t.Fatalf("got %+v, want a detached disk with its claim and without a cluster", d)
	}
	l.cl, l.workers = l.createCluster("next")
	l.Done(l.s.Disks.AssignDisk(l.ctx, id, model.DiskAssignOperation{ClusterID: l.cl.ID}))
	if d := l.disk(id); d.ClusterName != "next" || d.Claim != "next/shop/db" {
		t.Errorf("got cluster %q and claim %q, want next and next/shop/db", d.ClusterName, d.Claim)
	}
	l.check(l.attach(id, 0))
	l.create(model.VolumeCreateSpec{Name: "monday", SourceID: id, Snapshot: true})
	kept := l.Done(l.s.Disks.CopyDisk(l.ctx, id, model.DiskCopySpec{Name: "kept"}))
	l.Done(l.s.Clusters.Delete(l.ctx, l.cl.ID, model.ClusterDeleteOptions{Volumes: true, SkipLastBackup: true}))
	if left, _, err := store.Disks.List(l.Store, store.Query{}); err != nil || len(left) != 1 || left[0].ID != kept {
		t.Errorf("got %d disks, %v; want only the user's own copy", len(left), err)
	}
	l.AuditHosts()
}

func TestVolumeOnASilentHostDoesNotOccupyANode(t *testing.T) {
	l := newLab(t)
	id, home := l.attached(0), l.workers[0].HostID
	l.check(l.detach(id, 0))

	host, err := store.Hosts.Get(l.Store, home)
	l.check(err)
	l.Fleet.Host(host.Address).SetDown(true)
	l.Done(l.s.Hosts.SyncHosts(l.ctx))
	controltest.Await(l.World, store.Hosts, "the host to be missed", func() bool {
		h, _ := store.Hosts.Get(l.Store, home)
		return !h.Answers()
	})

	_, err = l.s.VMs.Attach(l.ctx, l.cl.ID, l.workers[1].ID, volumes.Attachment(id)) // it does not wait for a task
	controltest.Refused(t, err, model.CodeHostUnreachable)
}
