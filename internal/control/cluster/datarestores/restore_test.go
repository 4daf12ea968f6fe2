package datarestores_test

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/repositories"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob/s3test"
)

// lab has a running VM with an ephemeral and a persistent disk. A simulated disk holds the number of starts that it has seen.
type lab struct {
	*controltest.World
	s        *controltest.Server
	ctx      context.Context
	vm, disk string
}

func newLab(t *testing.T) *lab {
	t.Parallel()
	w := controltest.New(t, controltest.WithRestic)
	l := &lab{World: w, s: w.Start(), ctx: t.Context()}
	w.SetUp(l.s, []model.QuotaLineItem{{Key: "persistent-disk.capacity", Value: 20, Unit: model.UnitGB}}, "h1", "h2")
	l.Done(l.s.Tenancy.CreateFlavor(l.ctx, disks.VolumeFlavor()))

	onFirst := []model.LocalitySpec{{Kind: "host", ID: w.Hosts[0]}}
	l.vm = l.Done(l.s.VMs.CreateVM(l.ctx, w.Project, model.VMCreateSpec{
		Name: "build", Flavor: "cluster-other-vm", SourceImageID: w.Image, Affinities: onFirst, AttachedDisks: []model.AttachedDiskCreateSpec{
			{Name: "root", Kind: model.FlavorEphemeralDisk, Flavor: "cluster-vm-disk", BootDisk: true},
			{Name: "scratch", Kind: model.FlavorEphemeralDisk, Flavor: "cluster-vm-disk", CapacityGB: 1},
		}}))
	l.disk = l.Done(l.s.Disks.CreateDisk(l.ctx, w.Project, model.DiskCreateSpec{
		Name: "data", Kind: model.FlavorPersistentDisk, Flavor: disks.VolumeFlavor().Name, CapacityGB: 8, Affinities: onFirst}))

	l.Done(l.s.VMs.AttachDisk(l.ctx, l.vm, model.VMDiskOperation{DiskID: l.disk}))
	l.Done(l.s.VMs.StartVM(l.ctx, l.vm))
	t.Cleanup(w.Audit)
	return l
}

func all[T any](l *lab, of *store.Collection[T]) []*T {
	found, _, err := of.List(l.Store, store.Query{})
	if err != nil {
		l.T.Fatal(err)
	}
	return found
}

func get[T any](l *lab, of *store.Collection[T], id string) *T {
	l.T.Helper()
	found, err := of.Get(l.Store, id)
	if err != nil {
		l.T.Fatal(err)
	}
	return found
}

func (l *lab) backUp() string {
	l.T.Helper()
	return l.Done(l.s.DataBackups.BackUpVM(l.ctx, l.vm, model.DataBackupCreateSpec{}))
}

func (l *lab) restore(id string, spec model.DataRestoreSpec) (*model.Task, error) {
	return l.s.DataRestores.Restore(l.ctx, id, spec)
}

// expect checks a VM's state, and how many starts its root disk and its persistent disk have seen.
func (l *lab) expect(id string, state model.VMState, starts int) {
	l.T.Helper()
	v := get(l, store.VMs, id)
	host, seen := l.Fleet.Host(get(l, store.Hosts, v.HostID).Address), -1
	if attached := vms.VolumesOf(l.Store, v); len(attached) == 1 {
		seen = host.DiskSeen(attached[0].Volume)
	}

	if got := sim.Boots(host, v.Instance()); v.State != state || got != starts || seen != starts || v.TaskID != "" {
		l.T.Errorf("got a VM that is %s, whose disks have seen %d and %d starts, want %s and %d", v.State, got, seen, state, starts)
	}
}

func (l *lab) fails(code model.Code, task *model.Task, err error) {
	l.T.Helper()
	if got := controltest.Describe(l.Finished(task, err)); !strings.Contains(got, string(code)) {
		l.T.Errorf("got %s, want %s", got, code)
	}
}

func (l *lab) skip(d time.Duration) {
	l.Stop()
	l.Clock.Advance(d)
	l.s = l.Start()
}

func (l *lab) awaitNoScratch() {
	l.T.Helper()
	controltest.Await(l.World, store.Disks, "no scratch disk", func() bool { return !slices.ContainsFunc(all(l, store.Disks), (*model.Disk).IsScratch) })
}

func TestVMReturnsInPlaceAndAsACopy(t *testing.T) {
	l := newLab(t)
	first := l.backUp()
	l.Done(l.s.VMs.RestartVM(l.ctx, l.vm))
	l.Done(l.s.VMs.RestartVM(l.ctx, l.vm))

	task, err := l.restore(first, model.DataRestoreSpec{})
	_, busy := l.restore(first, model.DataRestoreSpec{})
	_ = controltest.Refused(t, busy, model.CodeConcurrentTask)
	l.Done(task, err)
	l.expect(l.vm, model.VMStarted, 2)

	last := all(l, store.DataBackups)[1]
	l.Done(l.restore(last.ID, model.DataRestoreSpec{SkipLastBackup: true}))
	l.expect(l.vm, model.VMStarted, 4)

	l.expect(l.Done(l.restore(first, model.DataRestoreSpec{Name: "copy"})), model.VMStopped, 1)
	_, err = l.restore(first, model.DataRestoreSpec{Name: "too-much"})
	_ = controltest.Refused(t, err, model.CodeQuotaError)

	l.awaitNoScratch()
	l.AuditHosts()
}

func TestVMLeavesALostHost(t *testing.T) {
	l := newLab(t)
	backup, was := l.backUp(), get(l, store.VMs, l.vm)

	lost := l.Fleet.Host("h1")
	lost.SetDown(true)
	l.Finished(l.s.Hosts.SyncHost(l.ctx, l.Hosts[0]))
	controltest.Await(l.World, store.Hosts, "the host is missed", func() bool { return !get(l, store.Hosts, l.Hosts[0]).Answers() })

	l.Done(l.restore(backup, model.DataRestoreSpec{}))
	l.expect(l.vm, model.VMStarted, 2)
	if v := get(l, store.VMs, l.vm); v.HostID != l.Hosts[1] || v.Networks[0].IPAddress != was.Networks[0].IPAddress {
		t.Errorf("got %+v, want its address on the other host", v)
	}

	stopped := make(chan struct{}, 1)
	l.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "StopVM" && c.ID == was.ID && len(stopped) == 0 {
			stopped <- struct{}{}
		}
		return nil
	})
	lost.SetDown(false)
	l.skip(time.Hour)
	<-stopped

	if !get(l, store.Orphans, was.ID).Held || !lost.Has(was.ID) {
		t.Error("got no held orphan, want the original, which has newer data")
	}
}

func TestADamagedBackupReplacesNothing(t *testing.T) {
	l := newLab(t)
	backup := get(l, store.DataBackups, l.backUp())
	l.Done(l.s.VMs.RestartVM(l.ctx, l.vm))

	if err := os.RemoveAll(filepath.Join(l.ContentsDir(), "data", backup.RepositoryID, "data")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"", "copy"} {
		task, err := l.restore(backup.ID, model.DataRestoreSpec{Name: name})
		l.fails(model.CodeBackupDamaged, task, err)
	}

	l.expect(l.vm, model.VMStarted, 2)
	controltest.Await(l.World, store.VMs, "the copy is gone", func() bool { return len(all(l, store.VMs)) == 1 })

	next := get(l, store.DataBackups, l.backUp())
	l.Done(l.restore(next.ID, model.DataRestoreSpec{SkipLastBackup: true}))
	l.expect(l.vm, model.VMStarted, 3)
}

func TestAFailedLastBackupReplacesNothing(t *testing.T) {
	l := newLab(t)
	backup := l.backUp()
	l.Done(l.s.VMs.RestartVM(l.ctx, l.vm))

	l.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "SaveDisks" {
			return model.Errorf(model.CodeHypervisorError, "no room for a snapshot")
		}
		return nil
	})
	task, err := l.restore(backup, model.DataRestoreSpec{})
	l.fails(model.CodeNoLastBackup, task, err)

	l.expect(l.vm, model.VMStarted, 3)
	l.awaitNoScratch()
}

// TestKilledInsideEachCall kills the server once in each sort of call that a backup and a restore make, before and after its effect.
func TestKilledInsideEachCall(t *testing.T) {
	l := newLab(t)
	var seen sync.Map
	reached := make(chan struct{}, 1)

	l.SetHook(func(ctx context.Context, c sim.Call, m sim.Moment) error {
		matters := slices.Contains([]string{"SaveDisks", "ImportDisk", "StopVM", "DetachDisk", "DeleteVM", "LoadVM", "AttachDisk"}, c.Op)
		if _, again := seen.LoadOrStore(fmt.Sprint(c.Op, m), true); matters && !again {
			reached <- struct{}{}
			<-ctx.Done()
		}
		return ctx.Err()
	})

	kills := 0
	survive := func(task *model.Task, err error) string {
		for err == nil && !get(l, store.Tasks, task.ID).State.Finished() {
			select {
			case <-reached:
				l.Kill()
				l.s, kills = l.Start(), kills+1
			case <-time.After(50 * time.Millisecond):
			}
		}
		return l.Done(task, err)
	}

	backup := survive(l.s.DataBackups.BackUpVM(l.ctx, l.vm, model.DataBackupCreateSpec{}))
	survive(l.s.VMs.RestartVM(l.ctx, l.vm))
	survive(l.restore(backup, model.DataRestoreSpec{}))

	l.expect(l.vm, model.VMStarted, 2)
	l.awaitNoScratch()
	l.AuditHosts()
	if kills < 12 || len(all(l, store.DataBackups)) != 2 {
		t.Errorf("got %d kills and %d backups, want 12 or more, and one last backup", kills, len(all(l, store.DataBackups)))
	}
}

func TestADeletedDiskComesBackOnce(t *testing.T) {
	l := newLab(t)
	backup := l.Done(l.s.DataBackups.BackUpDisk(l.ctx, l.disk, model.DataBackupCreateSpec{}))

	_, err := l.restore(backup, model.DataRestoreSpec{})
	_ = controltest.Refused(t, err, model.CodeStateError)

	l.Done(l.s.VMs.DetachDisk(l.ctx, l.vm, model.VMDiskOperation{DiskID: l.disk}))
	l.Done(l.s.Disks.DeleteDisk(l.ctx, l.disk))
	for range 2 {
		l.Done(l.restore(backup, model.DataRestoreSpec{}))
	}

	l.awaitNoScratch()
	left := all(l, store.Disks)
	if len(left) != 1 || left[0].Name != "data" || l.Fleet.Host(left[0].Host).DiskSeen(left[0].Volume) != 1 {
		t.Errorf("got the disks %+v, want one with the name and the content of the original", left)
	}
}

func TestSchedulesKeepTheirNumberAndLeaveNothing(t *testing.T) {
	l := newLab(t)
	l.Done(l.s.DataBackups.ScheduleDisk(l.ctx, l.disk, model.DataSchedule{IntervalMinutes: 60, Keep: 2}))

	for taken := range 4 {
		since := l.Clock.Now().UnixMilli() - time.Minute.Milliseconds()
		controltest.Await(l.World, store.DataBackups, "the next backup", func() bool {
			kept := all(l, store.DataBackups)
			return len(kept) == min(taken+1, 2) && kept[len(kept)-1].CompletedTime > since
		})
		l.skip(time.Hour)
	}

	l.Done(l.s.DataBackups.ScheduleDisk(l.ctx, l.disk, model.DataSchedule{}))
	l.Done(l.s.VMs.DetachDisk(l.ctx, l.vm, model.VMDiskOperation{DiskID: l.disk}))
	l.Done(l.s.Disks.DeleteDisk(l.ctx, l.disk))
	controltest.Await(l.World, store.DataBackups, "the backups outlive the disk", func() bool {
		kept := all(l, store.DataBackups)
		return len(kept) >= 2 && !slices.ContainsFunc(kept, func(b *model.DataBackup) bool { return b.SourceDeletedTime == 0 })
	})

	l.skip(model.KeptAfterDeletion)
	controltest.Await(l.World, store.DataBackups, "the backups expire", func() bool { return len(all(l, store.DataBackups)) == 0 })
	l.skip(24 * time.Hour)
	controltest.Await(l.World, repositories.Records, "the repository goes", func() bool { return len(all(l, repositories.Records)) == 0 })

	if left, _ := os.ReadDir(filepath.Join(l.ContentsDir(), "data")); len(left) > 0 {
		t.Errorf("got the folders %v, want none", left)
	}
}

func TestABucketThatIsFullOrDown(t *testing.T) {
	l, bucket := newLab(t), s3test.Start(t)
	spec := bucket.Spec
	spec.LimitGB = 1
	l.Done(l.s.Buckets.SetBackupStorage(l.ctx, spec))
	backup := get(l, store.DataBackups, l.backUp())

	l.Update(func(tx *store.Tx) error {
		r := get(l, repositories.Records, backup.RepositoryID)
		return repositories.Records.Put(tx, &repositories.Repository{ID: "other", OwnerID: "other", ProjectID: l.Project, BucketID: r.BucketID,
			Size: 1 << 30, TidyTime: math.MaxInt64 / 1_000_000})
	})
	task, err := l.s.DataBackups.BackUpVM(l.ctx, l.vm, model.DataBackupCreateSpec{})
	l.fails(model.CodeQuotaError, task, err)
	l.Update(func(tx *store.Tx) error { return repositories.Records.Delete(tx, "other") })

	bucket.Break()
	task, err = l.s.DataBackups.BackUpVM(l.ctx, l.vm, model.DataBackupCreateSpec{})
	l.fails(model.CodeBackupStorage, task, err)
	if last := get(l, store.VMs, l.vm).LastBackup; last.Error == nil || strings.Contains(last.Error.Error(), "127.0.0.1") {
		t.Errorf("got the outcome %+v, want an error without the bucket's address", last)
	}

	_, err = l.restore(backup.ID, model.DataRestoreSpec{})
	_ = controltest.Refused(t, err, model.CodeBackupStorage)
	l.expect(l.vm, model.VMStarted, 1)
}
