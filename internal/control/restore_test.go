package control_test

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/images"
	"github.com/pleiad/pleiad/internal/control/infra/orphans"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// backUp returns a backup of the store.
func backUp(w *controltest.World) []byte {
	w.T.Helper()
	var out bytes.Buffer
	if err := backup.Write(context.Background(), &out, w.Store, backup.Header{Installation: w.ID.ID, Version: "test", Time: w.Clock.Now()}); err != nil {
		w.T.Fatal(err)
	}
	return out.Bytes()
}

// restoreBackup replaces the store with one restored from a backup. It uses the etcd at endpoints, or an
// embedded one if there are none.
func restoreBackup(w *controltest.World, content []byte, endpoints []string) {
	w.T.Helper()
	to := w.Opts
	to.DataDir, to.Endpoints = filepath.Join(w.T.(*testing.T).TempDir(), "store"), endpoints
	if _, err := backup.Restore(context.Background(), to, bytes.NewReader(content), w.Clock.Now()); err != nil {
		w.T.Fatal(err)
	}
	w.Opts = to
	w.Mu.Lock()
	running := w.Server != nil
	w.Mu.Unlock()
	if running {
		w.Kill()
		return
	}
	if err := w.Store.Close(); err != nil {
		w.T.Fatal(err)
	}
	w.Open()
}

// A backup taken during a cluster's creation restores every object, and the creation then completes.
// It runs alone, because the three members of its etcd answer too late while other tests keep the process busy.
func TestRestoreDrill(t *testing.T) {
	controltest.Slow(t)
	outcomes := runWithoutFaults(t, clusterLifecycle)
	created, deleted := outcomes[0], outcomes[len(outcomes)-1]
	delete(deleted, "task "+"RESIZE_CLUSTER") // this test does not resize
	for name, endpoints := range map[string]func() []string{
		"embedded":      func() []string { return nil },
		"three members": func() []string { return storetest.Etcd(t, 3) },
	} {
		t.Run(name, func(t *testing.T) {
			w := controltest.New(t, reportEachStep)
			s := w.Start()
			w.SetUp(s, controltest.Memory(10), "h1", "h2")
			// Take the backup while the second VM is being created.
			inside := make(chan struct{})
			var made atomic.Int32
			w.SetHook(func(ctx context.Context, call sim.Call, m sim.Moment) error {
				if call.Op != "CreateVM" || m != sim.After || made.Add(1) != 2 {
					return nil
				}
				close(inside)
				<-ctx.Done() // the call does not outlive the server
				return ctx.Err()
			})
			task, err := s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 2))
			if err != nil {
				t.Fatal(err)
			}
			select {
			case <-inside:
			case <-time.After(controltest.Timeout):
				t.Fatal("timed out waiting for the second CreateVM call")
			}
			w.Stop() // the VM exists on its host, but the store does not know yet
			content, before := backUp(w), w.Dump()
			restoreBackup(w, content, endpoints())
			controltest.Same(t, before, w.Dump())
			w.Audit()
			if restores, _, err := store.Restores.List(w.Store, store.Query{}); err != nil || len(restores) != 1 {
				t.Errorf("got restore records %v, %v; want 1", restores, err)
			}

			s = w.Start()
			id := w.Done(task, nil)
			w.AuditHosts()
			controltest.CheckOutcome(t, created, controltest.DescribeOutcome(w))
			if left := controltest.ListOrphans(w); len(left) != 0 {
				t.Errorf("got orphans %+v, want none", left)
			}
			_, err = s.Tenancy.CreateTenant(context.Background(), model.TenantCreateSpec{Name: "acme"})
			controltest.Refused(t, err, model.CodeNameTaken)
			w.Done(s.Clusters.DeleteCluster(context.Background(), id))
			w.AuditHosts()
			controltest.CheckOutcome(t, deleted, controltest.DescribeOutcome(w))
			if again := w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1))); again == id {
				t.Error("the new cluster reuses the deleted cluster's ID")
			}
			w.AuditHosts()
		})
	}
}

// VMs created between a backup and its restore become held orphans, which only an operator can remove.
// Unknown VMs created after the restore are swept as usual.
func TestRestoreOfOldBackup(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("yesterday", 1)))
	content := backUp(w)
	w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("today", 1)))
	running := len(w.Fleet.Host("h1").Specs())
	w.Clock.Advance(2 * time.Hour)
	restoreBackup(w, content, nil)

	stepper := w.Step()
	h := w.Hosts[0]
	stepper.Check(h)
	held := controltest.ListOrphans(w)
	if len(held) != 2 {
		t.Fatalf("got %d orphans, want the 2 nodes of today's cluster", len(held))
	}
	used := map[string]bool{}
	for _, o := range held {
		if !o.Held || o.Cause != model.OrphanUnknown || len(o.VM.Networks) != 1 {
			t.Fatalf("got orphan %+v, want a held, unknown VM with one address", o)
		}
		used[o.VM.Networks[0].IPAddress] = true
	}
	w.Audit() // the orphans' addresses and host slots are reserved
	task, err := stepper.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("today", 2))
	if err != nil {
		t.Fatal(err)
	}
	vms, _, err := store.VMs.List(w.Store, store.Query{Index: "clusterId", Value: task.Entity.ID})
	if err != nil || len(vms) != 3 {
		t.Fatalf("got %d VMs, %v; want 3", len(vms), err)
	}
	for _, v := range vms {
		if used[v.Networks[0].IPAddress] {
			t.Errorf("a new node got address %s, which an orphan still has", v.Networks[0].IPAddress)
		}
	}
	if st, err := stepper.Status(context.Background()); err != nil || st.Components[0].Stats["orphansHeld"] != "2" || st.Status != "PARTIAL_ERROR" {
		t.Errorf("got status %+v, %v; want PARTIAL_ERROR with 2 held orphans", st, err)
	}
	w.Clock.Advance(30 * 24 * time.Hour)
	stepper.Check(h)
	if n := len(w.Fleet.Host("h1").Specs()); n != running {
		t.Fatalf("got %d VMs, want %d", n, running)
	}

	// An unknown VM created after the restore is removed after the grace period.
	fresh := uuid.Must(uuid.NewV7()) // its timestamp must come from the test clock
	stamp := uint64(w.Clock.Now().UnixMilli())
	for i := range 6 {
		fresh[i] = byte(stamp >> (40 - 8*i))
	}
	host, err := store.Hosts.Get(w.Store, h)
	if err != nil {
		t.Fatal(err)
	}
	d, err := stepper.Sessions.Driver(context.Background(), host)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.CreateVM(context.Background(), hypervisor.VMSpec{ID: fresh.String(), Name: "fresh", ImageID: w.Image, Owner: w.ID.ID,
		Resources: model.Capacity{MilliCPU: 1, Memory: 1, Disk: 1}}); err != nil {
		t.Fatal(err)
	}
	stepper.Check(h)
	if o, err := store.Orphans.Get(w.Store, fresh.String()); err != nil || o.Held {
		t.Errorf("VM created after the restore: got orphan %+v, %v; want it not held", o, err)
	}
	w.Clock.Advance(orphans.Grace)
	stepper.Check(h)
	if n := len(w.Fleet.Host("h1").Specs()); n != running {
		t.Errorf("got %d VMs, want %d", n, running)
	}

	// The operator removes one held orphan.
	if _, err := stepper.Orphans.RemoveOrphan(context.Background(), held[0].ID); err != nil {
		t.Fatal(err)
	}
	_, err = stepper.Orphans.RemoveOrphan(context.Background(), "nobody")
	controltest.Refused(t, err, model.CodeOrphanNotFound)
	stepper.Check(h)
	if left := controltest.ListOrphans(w); len(left) != 1 || left[0].ID != held[1].ID {
		t.Errorf("got orphans %+v, want only %s", left, held[1].ID)
	}
	w.Audit()
	if slices.ContainsFunc(w.Fleet.Host("h1").Specs(), func(s hypervisor.VMSpec) bool { return s.ID == held[0].ID }) {
		t.Error("the removed orphan is still on its host")
	}
}

// An image whose file is missing, as after a restore, still works on hosts that have a copy. Copying
// it to other hosts fails until the same file is uploaded again.
func TestImageFileMissing(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	name := "k8s-node"
	content := controltest.NodeImage(t)
	if err := w.Files.Delete(w.Image); err != nil {
		t.Fatal(err)
	}
	w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1)))

	w.Stop()
	w.Host("h2", 64*controltest.GiB, nil)
	stepper := w.Step()
	task, err := stepper.Hosts.CreateHost(context.Background(), controltest.HostSpec("h2"))
	if err != nil {
		t.Fatal(err)
	}
	stepper.Check(task.Entity.ID)
	_, err = stepper.Reconcile(context.Background(), images.Noun, w.Image)
	if e := controltest.Refused(t, err, model.CodeImageFileGone); e.Action == "" {
		t.Errorf("got %+v, want an error with an action", e)
	}

	// A different file with the same name creates a new image; the identical file repairs the old one.
	other := bytes.NewReader(append(bytes.Clone(content), make([]byte, 512)...))
	if task, err := stepper.Images.CreateImage(context.Background(), name, "EAGER", other); err != nil || task.Entity.ID == w.Image {
		t.Errorf("different file: got task %+v, %v; want a new image", task, err)
	}
	if id := w.Done(stepper.Images.CreateImage(context.Background(), name, "EAGER", bytes.NewReader(content))); id != w.Image {
		t.Errorf("identical file: got image %s, want %s", id, w.Image)
	}
	if _, err := stepper.Reconcile(context.Background(), images.Noun, w.Image); err != nil {
		t.Error(err)
	}
	if images, _, err := store.Images.List(w.Store, store.Query{}); err != nil || len(images) != 2 {
		t.Errorf("got %d images, %v; want 2", len(images), err)
	}
}

// After a new sealing key is added, the shard owner reseals every value with it.
func TestRotation(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	w.Stop()
	stepper := w.Step()
	fresh, err := store.AddKey(filepath.Join(w.Opts.DataDir, "key"))
	if err != nil {
		t.Fatal(err)
	}
	for again := deployment.ResealPause; again == deployment.ResealPause; {
		if again, err = stepper.Reconcile(context.Background(), deployment.Reseal, ""); err != nil {
			t.Fatal(err)
		}
	}
	r, err := w.Store.Rotation(context.Background())
	if err != nil || r.InUse != fresh || len(r.Sealed) != 1 || r.Sealed[fresh] < 10 {
		t.Errorf("got rotation %+v, %v; want all values (at least 10) sealed with the new key", r, err)
	}
	w.Audit()
}
