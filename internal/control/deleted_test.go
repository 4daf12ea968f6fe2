package control_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func setUndo(w *controltest.World, s *controltest.Server, days, limitGB int) {
	w.T.Helper()
	w.Done(s.Deployment.UpdateDeployment(w.T.Context(), model.DeploymentUpdateSpec{UndoDays: &days, UndoLimitGB: &limitGB}))
}

func deletedNames(w *controltest.World) (names []string) {
	all, _, _ := store.Deleted.List(w.Store, store.Query{})
	for _, d := range all {
		names = append(names, d.Name)
	}
	return names
}

// awaitKept waits until only these are left of what was deleted.
func awaitKept(w *controltest.World, names ...string) {
	w.T.Helper()
	controltest.Await(w, store.Remains, fmt.Sprint("only ", names, " to be kept"), func() bool {
		all, _, _ := store.Remains.List(w.Store, store.Query{})
		isLeaving := func(r *model.Remains) bool { return r.Purged != "" }
		return slices.Equal(deletedNames(w), names) && !slices.ContainsFunc(all, isLeaving) && (len(names) > 0 || len(all) == 0)
	})
	w.AuditHosts()
}

// undoWorld has undo turned on, and a host with 100 GB.
type undoWorld struct {
	*controltest.World
	s *controltest.Server
}

func newUndoWorld(t *testing.T) *undoWorld {
	t.Parallel()
	w := &undoWorld{World: controltest.New(t, nil)}
	w.Fleet.AddHost("h1", sim.DefaultFacts(16, 64*controltest.GiB, 100*controltest.GiB))
	w.s = w.Start()
	w.SetUp(w.s, controltest.Memory(4), "h1")
	w.Done(w.s.Tenancy.CreateFlavor(t.Context(), controltest.PersistentFlavor))
	setUndo(w.World, w.s, 7, 0)
	return w
}

func (w *undoWorld) skip(d time.Duration) {
	w.Stop()
	w.Clock.Advance(d)
	w.s = w.Start()
}

func (w *undoWorld) deletedDisk(project, name string, gb int) string {
	w.T.Helper()
	id := w.Done(w.s.Disks.CreateDisk(w.T.Context(), project, controltest.DiskSpec(name, gb)))
	w.Clock.Advance(time.Second)
	return w.Done(w.s.Disks.DeleteDisk(w.T.Context(), id))
}

func (w *undoWorld) deletedVM(spec model.VMCreateSpec) string {
	w.T.Helper()
	return w.Done(w.s.VMs.DeleteVM(w.T.Context(), w.Done(w.s.VMs.CreateVM(w.T.Context(), w.Project, spec))))
}

func (w *undoWorld) restore(id, project string) (*model.Task, error) {
	return w.s.Deleted.Restore(w.T.Context(), id, model.DeletedRestoreSpec{ProjectID: project})
}

func (w *undoWorld) newProject(tenant string) string {
	ctx := w.T.Context()
	id := w.Tenant
	if tenant != "" {
		id = w.Done(w.s.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: tenant}))
	}
	w.Done(w.s.Tenancy.CreateResourceTicket(ctx, id, model.ResourceTicketCreateSpec{Name: "more", Limits: controltest.Memory(4)}))
	ticket := model.ResourceTicketReservation{Name: "more", Limits: controltest.Memory(4)}
	return w.Done(w.s.Tenancy.CreateProject(ctx, id, model.ProjectCreateSpec{Name: "other", ResourceTicket: ticket}))
}

func TestVMAndDiskComeBack(t *testing.T) {
	w, ctx := newUndoWorld(t), t.Context()
	spec := controltest.VMSpec(w.World, "box")
	spec.AttachedDisks = append(spec.AttachedDisks, model.AttachedDiskCreateSpec{Name: "scratch", Flavor: "cluster-vm-disk", CapacityGB: 5})
	firstVM, firstDisk := w.deletedVM(spec), w.deletedDisk(w.Project, "data", 10)
	vm, disk := firstVM, firstDisk

	for range 3 {
		w.skip(6 * day) // the sweeps leave them alone
		w.Stop()
		w.Step().Check(w.Hosts[0])
		w.s = w.Start()
		if orphans, _ := store.Orphans.Count(w.Store, store.Query{}); orphans > 0 {
			t.Fatalf("got %d orphans, want none", orphans)
		}

		was := vm
		vm, disk = w.Done(w.restore(vm, "")), w.Done(w.restore(disk, ""))
		_, err := w.restore(was, "")
		_ = controltest.Refused(t, err, model.CodeDeletedNotFound)
		v, d := controltest.GetVM(w.World, vm), controltest.GetDisk(w.World, disk)
		if vm == was || v.Instance() != firstVM || d.ID == firstDisk || d.Volume != firstDisk {
			t.Fatalf("got %+v and %+v, want new ids for what is on the host", v, d)
		}

		w.Done(w.s.VMs.StartVM(ctx, vm))
		w.Done(w.s.VMs.AttachDisk(ctx, vm, model.VMDiskOperation{DiskID: disk}))
		w.Done(w.s.VMs.DetachDisk(ctx, vm, model.VMDiskOperation{DiskID: disk}))
		w.Done(w.s.VMs.StopVM(ctx, vm))
		w.Audit()
		w.Done(w.s.VMs.DeleteVM(ctx, vm))
		w.Done(w.s.Disks.DeleteDisk(ctx, disk))
	}

	w.skip(8 * day)
	awaitKept(w.World)
}

func TestRestoreHappensOnce(t *testing.T) {
	w := newUndoWorld(t)
	id := w.deletedVM(controltest.VMSpec(w.World, "box"))

	var wg sync.WaitGroup
	errs := make([]error, 6)
	for i := range errs {
		wg.Go(func() {
			if i == 3 {
				_, errs[i] = w.s.Deleted.Purge(t.Context(), id)
			} else {
				_, errs[i] = w.restore(id, "")
			}
		})
	}
	wg.Wait()

	if won := slices.DeleteFunc(errs, func(err error) bool { return err != nil }); len(won) != 1 {
		t.Errorf("got %d successes, want 1", len(won))
	}
	awaitKept(w.World)
}

func TestRestoreNeedsQuotaAndItsTenant(t *testing.T) {
	w, ctx := newUndoWorld(t), t.Context()
	id := w.deletedVM(controltest.VMSpec(w.World, "box"))
	var others []string
	for i := range 4 {
		others = append(others, w.Done(w.s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w.World, fmt.Sprint("vm", i)))))
	}
	foreign, sibling := w.newProject("rival"), w.newProject("")

	before := w.Dump()
	_, err := w.restore(id, "")
	_ = controltest.Refused(t, err, model.CodeQuotaError)
	_, err = w.restore(id, foreign)
	checkRefusal(t, err, "is not in the tenant of acme/web")
	controltest.Same(t, before, w.Dump())

	for _, other := range others {
		w.Done(w.s.VMs.DeleteVM(ctx, other))
	}
	w.Done(w.s.Tenancy.DeleteProject(ctx, w.Project))
	_, err = w.restore(id, "")
	checkRefusal(t, err, "name it with --project")
	w.Done(w.restore(id, sibling))
	w.AuditHosts()
}

func TestWhatIsKeptGivesWay(t *testing.T) {
	w, ctx := newUndoWorld(t), t.Context()
	w.deletedDisk(w.newProject("rival"), "theirs", 20)
	w.deletedDisk(w.Project, "older", 20)
	w.deletedDisk(w.Project, "newer", 20)

	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "CreateDisk" || c.Op == "GrowDisk" {
			if ledger.AwaitsPurge(w.Store, w.Hosts[0], "") {
				t.Errorf("got %s before the host has removed what gives way", c.Op)
			}
		}
		return nil
	})

	_, err := w.s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpec("huge", 101))
	_ = controltest.Refused(t, err, model.CodeNotEnoughDatastore)
	awaitKept(w.World, "theirs", "older", "newer")

	id := w.Done(w.s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpec("large", 45)))
	awaitKept(w.World, "theirs", "newer")

	w.Done(w.s.Disks.ResizeDisk(ctx, id, model.DiskResizeOperation{CapacityGB: 85}))
	awaitKept(w.World)

	entries, _, _ := store.AuditEntries.List(w.Store, store.Query{})
	purges := slices.DeleteFunc(slices.Clone(entries), func(e *model.AuditEntry) bool { return e.Detail != model.PurgedForSpace })
	if len(purges) != 3 {
		t.Errorf("got %d audit entries about the space, want 3", len(purges))
	}
}

func TestDeletedVMsDoNotUseUpASubnet(t *testing.T) {
	w, ctx := newUndoWorld(t), t.Context()
	subnet := w.Done(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "small", PortGroups: model.PortGroups{Names: []string{"vmnet"}},
		CIDR: "100.65.0.0/24", Gateway: "100.65.0.1", RangeStart: "100.65.0.10", RangeEnd: "100.65.0.11"}))
	w.Done(w.s.Tenancy.SetAddressLimit(ctx, w.Tenant, model.AddressLimitSpec{Limit: "1"}))

	for i := range 5 {
		spec := controltest.VMSpec(w.World, fmt.Sprint("vm", i))
		spec.Subnets = []string{subnet}
		w.Clock.Advance(time.Second)
		w.deletedVM(spec)
	}
	awaitKept(w.World, "vm3", "vm4")

	w.Done(w.s.Subnets.DeleteSubnet(ctx, subnet))
	awaitKept(w.World)
}

func TestTenantsLimitSparesTheLatestDeletion(t *testing.T) {
	w := newUndoWorld(t)
	setUndo(w.World, w.s, 7, 25)
	for _, name := range []string{"a", "b", "c"} {
		w.deletedDisk(w.Project, name, 10)
	}
	awaitKept(w.World, "b", "c")

	w.deletedDisk(w.Project, "large", 30)
	awaitKept(w.World, "large")
}

func TestWhatIsKeptBlocksNothing(t *testing.T) {
	w, ctx := newUndoWorld(t), t.Context()
	w.deletedDisk(w.Project, "data", 10)
	w.deletedVM(controltest.VMSpec(w.World, "box"))

	w.Done(w.s.Tenancy.DeleteProject(ctx, w.Project))
	w.Done(w.s.Tenancy.DeleteTenant(ctx, w.Tenant))
	w.Done(w.s.Hosts.SuspendHost(ctx, w.Hosts[0]))
	w.Done(w.s.Hosts.EnterMaintenance(ctx, w.Hosts[0]))
	awaitKept(w.World, "data", "box")

	w.Done(w.s.Hosts.DeleteHost(ctx, w.Hosts[0]))
	awaitKept(w.World)
}

func TestPurgeSurvivesTheServerAndTheHost(t *testing.T) {
	w, ctx := newUndoWorld(t), t.Context()
	first, second := w.deletedDisk(w.Project, "first", 1), w.deletedDisk(w.Project, "second", 1)

	reached := make(chan struct{}, 1)
	w.SetHook(func(ctx context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "DeleteDisk" {
			reached <- struct{}{}
			<-ctx.Done()
		}
		return ctx.Err()
	})
	task, err := w.s.Deleted.Purge(ctx, first)
	<-reached
	w.Kill()
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	w.s = w.Start()
	w.Done(task, err)
	awaitKept(w.World, "second")

	w.Fleet.Host("h1").SetDown(true)
	w.Done(w.s.Deleted.Purge(ctx, second))
	controltest.Fetch(w.World, store.Orphans, second)
}

func (w *databaseWorld) delete(o model.ClusterDeleteOptions) string {
	w.T.Helper()
	return w.Done(w.s.Clusters.Delete(w.T.Context(), w.cluster, o))
}

func (w *databaseWorld) undelete() (*model.Task, error) {
	return w.s.Deleted.Restore(w.T.Context(), w.cluster, model.DeletedRestoreSpec{})
}

func TestDatabaseComesBack(t *testing.T) {
	for name, c := range map[string]struct {
		days    int
		options model.ClusterDeleteOptions
	}{
		"with its disks":           {7, model.ClusterDeleteOptions{Volumes: true}},
		"from disks that it left":  {0, model.ClusterDeleteOptions{}},
		"after another's deletion": {0, model.ClusterDeleteOptions{Volumes: true, ByOthers: true}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDatabaseWorld(t)
			setUndo(w.World, w.s, c.days, 0)
			w.Done(w.grow())
			disks, was := w.diskIDs(), controltest.Fetch(w.World, store.Clusters, w.cluster)
			ca := controltest.Fetch(w.World, clusters.Secrets, w.cluster).Secrets["ca"]

			for range 2 {
				w.delete(c.options)
				w.skip(6 * day)
				w.cluster = w.Done(w.undelete())

				now := controltest.Fetch(w.World, store.Clusters, w.cluster)
				if now.ID == was.ID || now.Endpoint != was.Endpoint || now.ControlPlane.Count != 3 || !slices.Equal(w.diskIDs(), disks) {
					t.Fatalf("got %+v with the disks %q, want a new id, %s and %q", now, w.diskIDs(), was.Endpoint, disks)
				}
				if got := controltest.Fetch(w.World, clusters.Secrets, w.cluster).Secrets["ca"]; len(ca.Key) == 0 ||
					string(got.Key) != string(ca.Key) {
					t.Error("got another CA")
				}
				awaitKept(w.World)
			}
		})
	}
}

func TestOwnerDeletesForGoodWhileUndoIsOff(t *testing.T) {
	w := newDatabaseWorld(t)
	w.delete(model.ClusterDeleteOptions{Volumes: true})
	awaitKept(w.World)
}

func TestRecordLastsAsLongAsADataDisk(t *testing.T) {
	w := newDatabaseWorld(t)
	w.delete(model.ClusterDeleteOptions{})
	w.skip(400 * day)
	awaitKept(w.World, "db")

	w.Done(w.s.Disks.DeleteDisk(t.Context(), w.disk))
	awaitKept(w.World)
}

func TestDatabaseStartsFromOneDisk(t *testing.T) {
	w := newDatabaseWorld(t)
	setUndo(w.World, w.s, 7, 0)
	w.Done(w.grow())
	w.delete(model.ClusterDeleteOptions{Volumes: true})
	newest := controltest.Fetch(w.World, store.Remains, w.cluster).Undo.Newest

	task := w.holdAt("serve", w.undelete)
	for _, id := range w.diskIDs() {
		if attached := len(controltest.Fetch(w.World, store.Disks, id).VMs) > 0; attached != slices.Contains(newest, id) {
			t.Errorf("disk %s: got attached %t before the founder serves; the newest data is on %q", id, attached, newest)
		}
	}

	// Neither the end of the server nor a second deletion loses track of that disk.
	w.Kill()
	w.s, w.cluster = w.Start(), task.Entity.ID
	w.delete(model.ClusterDeleteOptions{Volumes: true})
	if again := controltest.Fetch(w.World, store.Remains, w.cluster).Undo.Newest; !slices.Equal(again, newest) {
		t.Errorf("got the newest disks %q, want %q", again, newest)
	}

	close(w.release)
	w.Done(w.undelete())
	awaitKept(w.World)
}

func TestDatabaseWithoutDisksComesBackFromItsBackup(t *testing.T) {
	w := newDatabaseWorld(t)
	setUndo(w.World, w.s, 7, 0)
	w.delete(model.ClusterDeleteOptions{})
	w.Done(w.s.Deleted.Purge(t.Context(), w.Done(w.s.Disks.DeleteDisk(t.Context(), w.disk))))

	task := w.Finished(w.undelete())
	if got := fmt.Sprint(task.Steps[0].Warnings); task.State != model.TaskCompleted || !strings.Contains(got, "starts from backup db-before-deletion") {
		t.Errorf("got %s with the warnings %s, want a success that names the backup", controltest.Describe(task), got)
	}
	awaitKept(w.World)
}

func TestKubernetesGetsItsVolumesBack(t *testing.T) {
	w, ctx := newBackupWorld(t, 64), t.Context()
	setUndo(w.World, w.s, 7, 0)
	id := w.create(controltest.ClusterSpec("demo", 1))
	cl := controltest.Fetch(w.World, store.Clusters, id)

	volumes := map[string]string{}
	for _, name := range []string{"orders", "cache", "logs"} {
		v, err := w.s.Volumes.Create(ctx, cl, model.VolumeCreateSpec{Name: name, Claim: "shop/" + name, CapacityGB: 1})
		if err != nil {
			t.Fatal(err)
		}
		volumes[name] = v.ID
	}
	checkVolumes := func(clusterID string) {
		t.Helper()
		got, err := w.s.Volumes.List(controltest.Fetch(w.World, store.Clusters, clusterID))
		if err != nil || len(got) != 2 || got[0].ID != volumes["orders"] || got[1].ID != volumes["logs"] {
			t.Errorf("got %+v, %v, want orders and logs of %v", got, err, volumes)
		}
		awaitKept(w.World)
	}

	backup := w.Done(w.backUp(id))
	for _, name := range []string{"orders", "cache"} {
		if err := w.s.Volumes.Delete(ctx, cl, volumes[name]); err != nil {
			t.Fatal(err)
		}
	}
	w.Done(w.s.Deleted.Purge(ctx, volumes["cache"]))

	task, err := w.restore(id, backup)
	if got := fmt.Sprint(task.Steps[0].Warnings); !strings.Contains(got, "no longer has: demo/shop/cache") {
		t.Errorf("got the warnings %s at the start, want one about cache", got)
	}
	w.Done(task, err)
	checkVolumes(id)

	w.Done(w.s.Clusters.Delete(ctx, id, model.ClusterDeleteOptions{Volumes: true}))
	checkVolumes(w.Done(w.s.Deleted.Restore(ctx, id, model.DeletedRestoreSpec{})))
}

func TestRestoreOfVolumesNeedsQuota(t *testing.T) {
	w, ctx := newBackupWorld(t, 64), t.Context()
	setUndo(w.World, w.s, 7, 0)
	id := w.create(controltest.ClusterSpec("demo", 1))
	cl := controltest.Fetch(w.World, store.Clusters, id)
	v, err := w.s.Volumes.Create(ctx, cl, model.VolumeCreateSpec{Name: "orders", Claim: "shop/orders", CapacityGB: 5})
	if err != nil {
		t.Fatal(err)
	}

	backup := w.Done(w.backUp(id))
	w.Clock.Advance(time.Second)
	if err := w.s.Volumes.Delete(ctx, cl, v.ID); err != nil {
		t.Fatal(err)
	}
	w.Update(func(tx *store.Tx) error {
		p, err1 := store.Projects.Get(tx, w.Project)
		hidden, err2 := backups.Secrets.Get(tx, backup)
		p.ResourceTicket.Limits = append(p.ResourceTicket.Limits, model.QuotaLineItem{Key: "persistent-disk.capacity", Value: 1, Unit: "GB"})
		hidden.Volumes = nil // as in a backup of v0.6.0
		return errors.Join(err1, err2, store.Projects.Put(tx, p), backups.Secrets.Put(tx, hidden))
	})

	op := model.ClusterRestoreOperation{BackupID: backup}
	_, err = w.s.Backups.RestoreCluster(tasks.RequestedBy(ctx, "ada"), id, op)
	_ = controltest.Refused(t, err, model.CodeQuotaError)

	task := w.Finished(w.s.Backups.RestoreCluster(ctx, id, op)) // as Pleiad does for a lost control plane
	if got := fmt.Sprint(task.Steps[0].Warnings); task.State != model.TaskCompleted || !strings.Contains(got, "demo/shop/orders") {
		t.Errorf("got %s with the warnings %s, want a success that names the volume", controltest.Describe(task), got)
	}
	controltest.Fetch(w.World, store.Deleted, v.ID)
}
