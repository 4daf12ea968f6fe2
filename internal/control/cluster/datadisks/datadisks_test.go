package datadisks_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// The quota has no room for a spare disk at any point.
func TestDisksFollowTheirNodes(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t, 3, "h1", "h2"), t.Context()
	w.Done(w.beginCreate(1))
	w.settled(2)
	w.Done(w.resize(2))
	three := w.settled(3)

	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "ExportDisk" {
			t.Errorf("got a copy of disk %s during the upgrade, want each successor on the host of its disk", c.ID)
		}
		return nil
	})
	w.Done(w.upgrade())
	w.wantDisks(three)

	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	host := w.node("master").HostID
	w.Done(w.s.Hosts.SuspendHost(ctx, host))
	w.Done(w.s.Hosts.EnterMaintenance(ctx, host))
	w.Done(w.resize(2)) // waits until the cluster is ready
	w.wantDisks(three)

	w.Done(w.resize(0))
	if left := w.settled(1); !slices.Contains(three, left[0]) {
		t.Errorf("got disk %s after the shrink, want one of %v", left[0], three)
	}
	w.AuditHosts()

	w.Done(w.s.Clusters.DeleteCluster(ctx, w.cluster))
	kept := list(w, store.Disks)
	if len(kept) != 1 || kept[0].ClusterID != "" || kept[0].IsDataDisk() || !strings.HasPrefix(kept[0].Claim, "db/db-master-") {
		t.Fatalf("got disks %+v, want the master's as a disk of the project", kept)
	}
	w.Done(w.s.Disks.DeleteDisk(ctx, kept[0].ID))
	w.AuditHosts()
}

func TestIdleDisksCostNoWrites(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2, "h1")
	w.Done(w.beginCreate(1))
	w.Stop()
	w.Clock.Advance(time.Hour)
	// It has no writer, so any write would panic.
	keeper := datadisks.Keeper{Base: tasks.Base{Store: w.Store, Clock: w.Clock.Now}}
	cl := get(w, store.Clusters, w.cluster)
	status, err := keeper.Tend(t.Context(), cl, list(w, store.VMs), []kind.Holder{{NodeID: w.node("master").ID}})
	stored := model.ConditionOf(cl.Conditions, model.ConditionDataDisksAttached)
	stored.Time = 0
	if err != nil || status != (datadisks.Status{Condition: stored}) {
		t.Errorf("got %+v, %v; want only the stored condition %+v", status, err, stored)
	}
}

func TestShortagesAreRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2, "h1")
	before := w.Dump()
	_, err := w.beginCreate(10)
	e := controltest.Refused(t, err, model.CodeQuotaError)
	if !strings.Contains(e.Message, "persistent-disk.capacity") || !strings.Contains(e.Data["lacks"], string(model.CodeNotEnoughDatastore)) {
		t.Errorf("got %v, want the quota of the disks and the host's storage", e)
	}
	preview, err := w.s.Clusters.PreviewCluster(t.Context(), w.Project, controltest.ClusterSpec("db", 2))
	cost := model.QuotaLineItem{Key: "persistent-disk.capacity", Value: 3 * diskGB, Unit: model.UnitGB}
	if err != nil || !slices.Contains(preview.Cost, cost) || len(preview.Shortages) != 1 {
		t.Errorf("got cost %v, shortages %v, %v; want %v and one shortage", preview.Cost, preview.Shortages, err, cost)
	}
	controltest.Same(t, before, w.Dump())

	w.Done(w.beginCreate(1))
	_, err = w.resize(2)
	_ = controltest.Refused(t, err, model.CodeQuotaError)
	w.settled(2)
}

func TestOnlyTheControllerChangesDataDisks(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t, 3, "h1"), t.Context()
	w.Done(w.beginCreate(0))
	id, node, cl := w.settled(1)[0], w.node("master"), get(w, store.Clusters, w.cluster)
	refused := func(_ *model.Task, err error) {
		t.Helper()
		_ = controltest.Refused(t, err, model.CodeInvalidOperation)
	}
	refused(w.s.Disks.DeleteDisk(ctx, id))
	refused(w.s.Disks.AssignDisk(ctx, id, model.DiskAssignOperation{}))
	refused(w.s.Disks.ResizeDisk(ctx, id, model.DiskResizeOperation{CapacityGB: diskGB + 1}))
	refused(w.s.VMs.DetachDisk(ctx, node.ID, model.VMDiskOperation{DiskID: id}))

	if volumes, err := w.s.Volumes.List(cl); err != nil || len(volumes) > 0 {
		t.Errorf("got volumes %v, %v; want none", volumes, err)
	}
	hidden := func(_ model.Volume, err error) {
		t.Helper()
		_ = controltest.Refused(t, err, model.CodeDiskNotFound)
	}
	hidden(w.s.Volumes.Detach(ctx, cl, id, model.VolumeAttachment{}))
	hidden(w.s.Volumes.Attach(ctx, cl, id, model.VolumeAttachment{Node: node.Name}))
	hidden(w.s.Volumes.Create(ctx, cl, model.VolumeCreateSpec{Name: "copy", SourceID: id}))
	_ = controltest.Refused(t, w.s.Volumes.Delete(ctx, cl, id), model.CodeDiskNotFound)
	_, err := w.s.Volumes.Create(ctx, cl, model.VolumeCreateSpec{Name: get(w, store.Disks, id).Name, CapacityGB: 1})
	_ = controltest.Refused(t, err, model.CodeNameTaken)

	w.Done(w.s.Clusters.Delete(ctx, w.cluster, model.ClusterDeleteOptions{Volumes: true, SkipLastBackup: true}))
	w.settled(0)
}

func TestReplicaGetsAnEmptyDiskIfItsHostIsLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3, "h1")
	w.Done(w.beginCreate(1))
	w.Host("h2", 64*controltest.GiB, nil)
	second := w.Done(w.s.Hosts.CreateHost(t.Context(), controltest.HostSpec("h2")))
	w.Done(w.s.Hosts.SuspendHost(t.Context(), w.Hosts[0]))
	w.Done(w.resize(2))
	w.Done(w.s.Hosts.ResumeHost(t.Context(), w.Hosts[0]))
	all := list(w, store.VMs)
	lost := all[slices.IndexFunc(all, func(v *model.VM) bool { return v.HostID == second })]
	old := attachedTo(lost).ID

	w.loseHost(lost)
	controltest.Await(w.World, store.Disks, "the deletion of the old disk to fail", func() bool {
		return model.ConditionOf(get(w, store.Disks, old).Conditions, hosts.ConditionDeleted).Time > 0
	})
	w.awaitCondition("AllAttached")
	w.Audit()
	w.restoreHost(lost)
	controltest.Await(w.World, store.Disks, "the old disk to be deleted", func() bool { return len(list(w, store.Disks)) == 3 })
	if got := w.settled(3); slices.Contains(got, old) {
		t.Errorf("got disks %v, want a new one for %s", got, old)
	}
	w.AuditHosts()
}

func TestReplicaGetsAnEmptyDiskIfItsDiskIsGone(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3, "h1")
	w.Done(w.beginCreate(2))
	gone := attachedTo(w.node("worker")).ID
	w.Fleet.Host("h1").RemoveDisk(gone)
	w.Done(w.upgrade())
	controltest.Await(w.World, store.Disks, "three disks", func() bool { return len(list(w, store.Disks)) == 3 })
	if got := w.settled(3); slices.Contains(got, gone) {
		t.Errorf("got disks %v, want a new one for %s", got, gone)
	}
	events, err := w.s.History.Events(w.cluster)
	if !slices.ContainsFunc(events, func(e model.ClusterEvent) bool { return strings.Contains(e.Message, "gets an empty data disk") }) {
		t.Errorf("got history %+v, %v; want the loss of the disk", events, err)
	}
}

func TestOnlyNodeWaitsForItsHost(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2, "h1", "h2")
	w.Done(w.beginCreate(0))
	disks, lost := w.settled(1), w.node("master")
	w.loseHost(lost)
	c := w.awaitCondition(string(model.CodeHostUnreachable))
	if c.Status != "False" || !strings.Contains(c.Message, lost.Host) || !strings.Contains(c.Action, "bring host "+lost.Host+" back") {
		t.Errorf("got condition %+v, want one that asks for host %s", c, lost.Host)
	}
	w.restoreHost(lost)
	w.awaitCondition("AllAttached")
	w.wantDisks(disks)
	w.AuditHosts()
}

func TestRefusalOfAHostFailsTheTaskUntilItIsResumed(t *testing.T) {
	t.Parallel()
	for _, op := range []string{"CreateDisk", "AttachDisk"} {
		t.Run(op, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 1, "h1")
			w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
				if c.Op == op && !w.Repaired.Load() {
					return model.Errorf(model.CodeHypervisorError, "the pool is read-only")
				}
				return nil
			})
			task := w.Finished(w.beginCreate(0))
			if text := controltest.Describe(task); task.State != model.TaskError || !strings.Contains(text, "cannot get its data disk") {
				t.Fatalf("got %s, want a failure because of the disk", text)
			}
			if c := w.awaitCondition(string(model.CodeHypervisorError)); c.Action == "" || !strings.Contains(c.Message, "read-only") {
				t.Errorf("got condition %+v, want the cause and an action", c)
			}
			w.Repaired.Store(true)
			w.Clock.Advance(time.Second)
			w.Done(w.s.Clusters.ResumeCluster(t.Context(), w.cluster))
			controltest.Await(w.World, store.Disks, "one disk", func() bool { return len(list(w, store.Disks)) == 1 })
			w.settled(1)
		})
	}
}

func TestCancelingKeepsTheDisks(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t, 3, "h1"), t.Context()
	w.Done(w.beginCreate(0))
	three := 3
	w.Done(w.s.Clusters.ResizeCluster(ctx, w.cluster, model.ClusterResizeOperation{NewControlPlaneCount: &three}))
	disks := w.settled(3)
	cancel := func(task *model.Task, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		controltest.Await(w.World, store.Clusters, "a node that is no longer wanted", func() bool {
			wanted := get(w, store.Clusters, w.cluster).ControlPlane
			return slices.ContainsFunc(list(w, store.VMs), func(v *model.VM) bool { return !wanted.Has(v.Number) })
		})
		undo, err := w.s.CancelTask(ctx, task.ID)
		w.draining.Store(false)
		w.wake()
		w.Done(undo, err)
		w.wantDisks(disks)
	}
	one := 1
	w.draining.Store(true)
	cancel(w.s.Clusters.ResizeCluster(ctx, w.cluster, model.ClusterResizeOperation{NewControlPlaneCount: &one}))
	w.draining.Store(true)
	cancel(w.upgrade())
}

func TestWarmClusterBringsItsDisks(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t, 1, "h1"), t.Context()
	pool := w.Done(w.s.WarmPools.CreateWarmPool(ctx, model.WarmPoolCreateSpec{ClusterCreateSpec: controltest.ClusterSpec("spare", 0), Size: 1}))
	awaitFilled := func(clusters int) {
		t.Helper()
		controltest.Await(w.World, store.Clusters, "the pool to fill", func() bool {
			all := list(w, store.Clusters)
			return len(all) == clusters && !slices.ContainsFunc(all, func(cl *model.Cluster) bool { return cl.State != model.ClusterReady })
		})
	}
	awaitFilled(1)
	disks := w.settled(1)
	w.Done(w.beginCreate(0))
	if d := get(w, store.Disks, disks[0]); d.ProjectID != w.Project || d.ClusterName != "db" {
		t.Errorf("got disk %+v, want one of the claimed cluster", d)
	}
	awaitFilled(2)
	w.Done(w.s.WarmPools.DeleteWarmPool(ctx, pool))
	w.wantDisks(disks)
}

// The controller stops after each of its writes.
func TestRestarts(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t, 1, "h1", "h2"), t.Context()
	interrupted := func(task *model.Task, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		for w.Stop(); ; w.Stop() {
			gate := w.Witness.Hold()
			w.start()
			if get(w, store.Tasks, task.ID).State.Finished() {
				w.Witness.Release()
				w.Done(task, nil)
				return
			}
			select {
			case <-gate.Held:
			case <-time.After(controltest.Timeout):
				t.Fatalf("got no further write, want the end of %s", controltest.Describe(get(w, store.Tasks, task.ID)))
			}
		}
	}
	interrupted(w.beginCreate(0))
	disks, host := w.settled(1), w.node("master").HostID
	w.Done(w.s.Hosts.SuspendHost(ctx, host)) // so that the disk has to move
	interrupted(w.upgrade())
	w.wantDisks(disks)
	if got := w.node("master").HostID; got == host {
		t.Errorf("got the successor on the suspended host %s, want it on the other", got)
	}
}
