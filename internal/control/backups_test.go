package control_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// backupWorld has simulated nodes that upload and download backups.
type backupWorld struct {
	*controltest.World
	s *controltest.Server
	// saveFails makes backups fail. With skipUpload, they stay running.
	saveFails, skipUpload atomic.Bool
	// restored is the id of the last backup that a node downloaded intact.
	restored atomic.Value
}

// contentOf returns what nodes upload. It spans several blocks of the encryption.
func contentOf(backupID string) string { return strings.Repeat(backupID, 5000) }

func newBackupWorld(t *testing.T, hostMemory int64) *backupWorld {
	t.Helper()
	t.Parallel()
	w := &backupWorld{}
	w.World = controltest.New(t, func(c *controltest.World) { c.Nodes.Do = w.do })
	w.s = w.Start()
	w.Host("h1", hostMemory*controltest.GiB, nil)
	w.SetUp(w.s, controltest.Memory(30), "h1")
	w.setComponents(map[string]string{"etcd-backup": "v1.0.0"})
	return w
}

func (w *backupWorld) setComponents(components map[string]string) {
	w.Update(func(tx *store.Tx) error {
		img, err := store.Images.Get(tx, w.Image)
		if err != nil {
			return err
		}
		img.Node.Components = components
		return store.Images.Put(tx, img)
	})
}

func (w *backupWorld) do(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
	if step.ID == "save" && w.saveFails.Load() {
		return errors.New("no space left on device")
	}
	if step.Transfer == nil || w.skipUpload.Load() {
		return nil
	}
	c, err := w.Dial(ctx)
	if err != nil {
		return err
	}
	service, id := c.(*controltest.Server).Backups, step.Transfer.BackupID
	if step.Transfer.From != nil {
		return service.StreamBackup(ctx, node.NodeID, id, strings.NewReader(contentOf(id)))
	}
	if step.Transfer.Upload {
		content := strings.NewReader(contentOf(id))
		return service.UploadBackup(ctx, node.NodeID, id, content.Size(), content)
	}
	var got strings.Builder
	if err = service.DownloadBackup(ctx, node.NodeID, id, &got); got.String() == contentOf(id) {
		w.restored.Store(id)
	}
	return err
}

func (w *backupWorld) create(spec model.ClusterCreateSpec) string {
	w.T.Helper()
	return w.Done(w.s.Clusters.CreateCluster(w.T.Context(), w.Project, spec))
}

func (w *backupWorld) backUp(clusterID string) (*model.Task, error) {
	return w.s.Backups.CreateBackup(w.T.Context(), clusterID, model.ClusterBackupCreateSpec{})
}

func (w *backupWorld) restore(clusterID, id string) (*model.Task, error) {
	return w.s.Backups.RestoreCluster(w.T.Context(), clusterID, model.ClusterRestoreOperation{BackupID: id})
}

func (w *backupWorld) checkRestored(id string) {
	w.T.Helper()
	if got := w.restored.Swap(""); got != id {
		w.T.Errorf("got backup %v on the new control plane, want %s", got, id)
	}
}

func (w *backupWorld) completed() (ids []string) {
	all, _, err := store.ClusterBackups.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, b := range all {
		if b.State == model.StateReady {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

func (w *backupWorld) file(replica, id string) string {
	return filepath.Join(w.Config(replica).BackupDir, id, "data")
}

func TestClusterBackupIsRestoredInPlace(t *testing.T) {
	for name, c := range map[string]struct {
		spec       model.ClusterCreateSpec
		hostMemory int64
	}{
		"one master": {controltest.WithMasters("demo", 1, 1), 64},
		"three masters and room for only one more": {controltest.WithMasters("demo", 3, 1), 10},
		"etcd nodes": {controltest.WithEtcd("demo", 1), 64},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBackupWorld(t, c.hostMemory)
			id := w.create(c.spec)
			backup, original := w.Done(w.backUp(id)), controltest.ListNodes(w.World, id)
			w.Done(w.s.Clusters.ResizeCluster(t.Context(), id, controltest.Workers(*c.spec.WorkerCount+1)))
			before := controltest.ListNodes(w.World, id)
			w.Done(w.restore(id, backup))
			w.checkRestored(backup)
			for _, v := range before {
				_, err := store.VMs.Get(w.Store, v.ID)
				want := v.Role != "master" && slices.ContainsFunc(original, func(o *model.VM) bool { return o.ID == v.ID })
				if got := err == nil; got != want {
					t.Errorf("%s: got kept = %t, want %t", v.Name, got, want)
				}
			}
			if got := controltest.ListNodeNames(w.World, id); len(got) != len(before) {
				t.Errorf("got the nodes %v, want %d", got, len(before))
			}
			w.Done(w.backUp(id))
			w.Audit()
			w.AuditHosts()
		})
	}
}

func TestRestoreWarnsOfNewerVolumes(t *testing.T) {
	w := newBackupWorld(t, 64)
	cl := controltest.GetCluster(w.World, w.create(controltest.ClusterSpec("demo", 1)))
	createVolume := func(name string) {
		if _, err := w.s.Volumes.Create(t.Context(), cl, model.VolumeCreateSpec{Name: name, Claim: "shop/" + name, CapacityGB: 1}); err != nil {
			t.Fatal(err)
		}
	}
	createVolume("older")
	backup := w.Done(w.backUp(cl.ID))
	createVolume("newer")
	w.Done(w.restore(cl.ID, backup))
	events, err := (&history.Service{Store: w.Store}).Events(cl.ID)
	if got := fmt.Sprint(events); err != nil || !strings.Contains(got, "shop/newer") || strings.Contains(got, "shop/older") {
		t.Errorf("got the history %s, %v, want it to name only the newer volume", got, err)
	}
}

func TestClusterBackupOutlivesItsCluster(t *testing.T) {
	w := newBackupWorld(t, 64)
	before, spec := w.Dump(), controltest.ClusterSpec("demo", 1)
	spec.ServiceCIDR = "10.50.0.0/16"
	id := w.create(spec)
	backup := w.Done(w.backUp(id))
	original, err := clusters.Secrets.Get(w.Store, id)
	if err != nil {
		t.Fatal(err)
	}
	w.Done(w.s.Clusters.DeleteCluster(t.Context(), id))
	_, err = w.s.Tenancy.DeleteProject(t.Context(), w.Project)
	controltest.Refused(t, err, model.CodeContainerNotEmpty)

	spec.BackupID, spec.ServiceCIDR = backup, "10.51.0.0/16"
	_, err = w.s.Clusters.CreateCluster(t.Context(), w.Project, spec)
	controltest.Refused(t, err, model.CodeInvalidEntity)
	_, err = w.s.Backups.Source("another project", spec.BackupID)
	controltest.Refused(t, err, model.CodeBackupNotFound)
	spec.ServiceCIDR = ""
	id = w.create(spec)
	w.checkRestored(backup)
	copied, err := clusters.Secrets.Get(w.Store, id)
	if err != nil {
		t.Fatal(err)
	}
	for name, secret := range original.Secrets {
		if got, want := fmt.Sprint(secret) == fmt.Sprint(copied.Secrets[name]), name == "encryption"; got != want {
			t.Errorf("secret %s: got inherited = %t, want %t", name, got, want)
		}
	}
	_, err = w.restore(id, backup)
	controltest.Refused(t, err, model.CodeInvalidEntity)

	w.Done(w.s.Clusters.DeleteCluster(t.Context(), id))
	w.Done(w.s.Backups.DeleteBackup(t.Context(), backup))
	controltest.Same(t, before, w.Dump())
}

func TestCopyMergesAddOnValues(t *testing.T) {
	w := newBackupWorld(t, 64)
	w.Image = imageWithShippedAddOns(w.World, w.s)
	w.setComponents(map[string]string{"etcd-backup": "v1.0.0"})
	spec := controltest.ClusterSpec("demo", 0)
	spec.ImageID, spec.AddOnValues = w.Image, model.AddOnValues{"load-balancer": {"addresses": "2", "bgpASN": "7"}, "ingress": {"replicas": "3"}}
	spec.BackupID = w.Done(w.backUp(w.create(spec)))
	for _, c := range []struct {
		addOns []string
		set    map[string]string
		want   string
	}{
		{nil, nil, "map[ingress:map[replicas:3] load-balancer:map[addresses:2 bgpASN:7]]"},
		{nil, map[string]string{"addresses": "1"}, "map[ingress:map[replicas:3] load-balancer:map[addresses:1 bgpASN:7]]"},
		{[]string{"load-balancer"}, map[string]string{"bgpASN": ""}, "map[load-balancer:map[addresses:2]]"},
		{[]string{"ingress"}, nil, "map[ingress:map[replicas:3] load-balancer:map[addresses:2 bgpASN:7]]"},
	} {
		spec.AddOns, spec.AddOnValues = c.addOns, model.AddOnValues{"load-balancer": c.set}
		p, err := w.s.Clusters.PreviewCluster(t.Context(), w.Project, spec)
		got := model.AddOnValues{}
		for _, a := range p.Cluster.AddOns {
			if a.Values != nil {
				got[a.Name] = a.Values
			}
		}
		if err != nil || fmt.Sprint(got) != c.want {
			t.Errorf("with %v and %v: got %v, %v, want %s", c.addOns, c.set, got, err, c.want)
		}
	}
}

func TestCopyGetsSettingsButNotTheEndpoint(t *testing.T) {
	w := newBackupWorld(t, 64)
	spec := controltest.ClusterSpec("demo", 0)
	spec.Settings = map[string]string{"maxPods": "50", "endpoint": "k8s.example.com", "apiNames": "api.example.com"}
	spec.BackupID = w.Done(w.backUp(w.create(spec)))
	spec.Name, spec.Settings = "copy", nil
	if got := controltest.GetCluster(w.World, w.create(spec)); len(got.Settings) != 1 || got.Settings["maxPods"] != "50" {
		t.Errorf("got the settings %v, want only maxPods=50", got.Settings)
	}
}

func TestCopyGetsPools(t *testing.T) {
	w, ctx := newBackupWorld(t, 64), t.Context()
	large := controltest.ClusterSpec("demo", 0)
	large.DiskSizeGB = 12
	id := w.create(large)
	zone := w.Done(w.s.Hosts.CreateZone(ctx, model.ZoneCreateSpec{Name: "rack-2"}))
	w.Done(w.s.Pools.CreatePool(ctx, id, model.PoolCreateSpec{Name: "db", Count: new(2), Taints: []model.Taint{{Key: "db", Effect: "NoSchedule"}}}))
	w.Done(w.s.Pools.CreatePool(ctx, id, model.PoolCreateSpec{Name: "spare", Count: new(0), ZoneID: zone}))
	original, spec := controltest.GetCluster(w.World, id), controltest.ClusterSpec("copy", 0)
	spec.BackupID, spec.WorkerCount = w.Done(w.backUp(id)), nil
	w.Done(w.s.Clusters.DeleteCluster(ctx, id))

	id = w.create(spec)
	if got := controltest.GetCluster(w.World, id); !reflect.DeepEqual(got.Pools, original.Pools) ||
		!got.Converged || len(poolNodes(w.World, "db")) != 2 {
		t.Errorf("got pools %+v and converged %t, want %+v with their nodes and true", got.Pools, got.Converged, original.Pools)
	} else if got.DiskSizeGB != 12 {
		t.Errorf("got root disks of %d GB, want the original's 12", got.DiskSizeGB)
	}
	w.AuditHosts()
	w.Done(w.s.Clusters.DeleteCluster(ctx, id))

	w.Done(w.s.Hosts.DeleteZone(ctx, zone))
	_, err := w.s.Clusters.CreateCluster(ctx, w.Project, spec)
	controltest.Refused(t, err, model.CodeAvailabilityZoneNotFound)
	spec.WorkerCount = new(1)
	if got := controltest.GetCluster(w.World, w.create(spec)); len(got.Pools) != 1 || got.WorkerCount != 1 {
		t.Errorf("got pools %+v, want only the requested worker", got.Pools)
	}
}

func TestClusterBackupRebuildsLostMaster(t *testing.T) {
	w := newBackupWorld(t, 64)
	id := w.create(controltest.ClusterSpec("demo", 1))
	w.Done(w.backUp(id))
	last := w.Done(w.backUp(id))
	controltest.AwaitHealthy(w.World, id, 2, controltest.LoseNode(w.World, w.s, id, "demo-master-0"))
	controltest.Await(w.World, store.Clusters, "the restore to end", func() bool { return controltest.GetCluster(w.World, id).Restore == nil })
	w.checkRestored(last)
	controltest.Await(w.World, store.AuditEntries, "the audit entry", func() bool {
		all, _, _ := store.AuditEntries.List(w.Store, store.Query{})
		return len(all) == 1 && strings.Contains(all[0].Detail, last)
	})
	w.Audit()
}

func TestClusterBackupNameIsTaken(t *testing.T) {
	w, ctx := newBackupWorld(t, 64), t.Context()
	id, spec := w.create(controltest.ClusterSpec("demo", 0)), model.ClusterBackupCreateSpec{Name: "b1"}
	first := w.Done(w.s.Backups.CreateBackup(ctx, id, spec))
	_, err := w.s.Backups.CreateBackup(ctx, id, spec)
	controltest.Refused(t, err, model.CodeNameTaken)
	w.Done(w.s.Backups.DeleteBackup(ctx, first))
	w.Done(w.s.Backups.CreateBackup(ctx, id, spec))
}

func TestClusterBackupSchedule(t *testing.T) {
	w := newBackupWorld(t, 64)
	id := w.create(controltest.ClusterSpec("demo", 0))
	manual := w.Done(w.backUp(id))
	w.Done(w.s.Backups.SetBackupSchedule(t.Context(), id, model.BackupSchedule{Keep: 2}))
	taken := []string{manual}
	for range 3 {
		w.Stop() // a running controller would take the jump of the clock for the node's silence
		w.Clock.Advance(model.BackupSchedule{}.Interval())
		w.s = w.Start()
		controltest.Await(w.World, store.ClusterBackups, "a scheduled backup", func() bool { return !slices.Contains(taken, slices.Max(w.completed())) })
		taken = append(taken, slices.Max(w.completed()))
	}
	awaitOnly := func(want ...string) {
		t.Helper()
		controltest.Await(w.World, store.ClusterBackups, fmt.Sprint("only the backups ", want), func() bool { return slices.Equal(w.completed(), want) })
	}
	awaitOnly(manual, taken[2], taken[3])

	w.Done(w.s.Clusters.DeleteCluster(t.Context(), id))
	controltest.Await(w.World, store.ClusterBackups, "the backups to note the deletion", func() bool {
		all, _, err := store.ClusterBackups.List(w.Store, store.Query{})
		return err == nil && !slices.ContainsFunc(all, func(b *model.ClusterBackup) bool { return b.ClusterDeletedTime == 0 })
	})
	w.Stop()
	awaitOnly(manual, taken[2], taken[3])
	w.Clock.Advance(31 * 24 * time.Hour)
	w.Start()
	awaitOnly(manual)
}

func TestClusterBackupFailures(t *testing.T) {
	w := newBackupWorld(t, 3) // no room for another node
	id := w.create(controltest.ClusterSpec("demo", 1))
	good := w.Done(w.backUp(id))

	w.saveFails.Store(true)
	if got := controltest.Describe(w.Finished(w.backUp(id))); !strings.Contains(got, "no space left") {
		t.Errorf("got %s, want the node's error", got)
	}
	if cl := controltest.GetCluster(w.World, id); cl.State != model.ClusterReady ||
		model.ConditionOf(cl.Conditions, model.ConditionBackedUp).Status != "False" {
		t.Errorf("got %s with %v, want READY and not backed up", cl.State, cl.Conditions)
	}

	_, err := w.restore(id, good)
	controltest.Refused(t, err, model.CodeNotEnoughMemory)
	stored, err := os.ReadFile(w.file("a", good))
	if err != nil || bytes.Contains(stored, []byte(good)) {
		t.Fatalf("got plain text or the error %v, want an encrypted file", err)
	}
	for _, damaged := range [][]byte{nil, stored[:len(stored)-1], append([]byte{stored[0], stored[1], ^stored[2]}, stored[3:]...)} {
		if err := os.WriteFile(w.file("a", good), damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err = w.restore(id, good)
		controltest.Refused(t, err, model.CodeBackupNotFound)
	}
	if cl := controltest.GetCluster(w.World, id); cl.State != model.ClusterReady || cl.Restore != nil {
		t.Errorf("got %s with the restore %v, want an untouched cluster", cl.State, cl.Restore)
	}

	w.setComponents(nil)
	if k, err := w.s.Clusters.Types().Describe(controltest.GetCluster(w.World, id)); err != nil || k.Has(model.FeatureBackups) {
		t.Errorf("got the features %v and the error %v, want no backups with such an image", k.Features, err)
	}
	_, err = w.backUp(id)
	controltest.Refused(t, err, model.CodeUnsupported)
}

// A tenant is root on its nodes, so the server cannot trust them.
func TestClusterBackupDistrustsNodes(t *testing.T) {
	w := newBackupWorld(t, 64)
	id := w.create(controltest.ClusterSpec("demo", 1))
	master, worker := controltest.ListNodes(w.World, id)[0].ID, controltest.ListNodes(w.World, id)[1].ID
	upload := func(node, backup string, size int64) error {
		return w.s.Backups.UploadBackup(t.Context(), node, backup, size, strings.NewReader("short"))
	}
	done := w.Done(w.backUp(id))
	controltest.Refused(t, upload(master, done, 5), model.CodeAccessForbidden)
	controltest.Refused(t, w.s.Backups.DownloadBackup(t.Context(), master, done, io.Discard), model.CodeAccessForbidden)

	w.skipUpload.Store(true)
	begin := func() string {
		task, err := w.backUp(id)
		if err != nil {
			t.Fatal(err)
		}
		return task.Entity.ID
	}
	controltest.Refused(t, upload(master, begin(), backups.DefaultLimit), model.CodeQuotaError)
	running := begin()
	_, err := w.backUp(id)
	controltest.Refused(t, err, model.CodeConcurrentTask)
	controltest.Refused(t, upload(worker, running, 5), model.CodeAccessForbidden)
	for _, size := range []int64{-1, 6, 5} { // unknown, truncated, changed
		controltest.Refused(t, upload(master, running, size), model.CodeInvalidEntity)
	}

	w.Stop() // so that the restore stays running
	task, err := w.restore(id, done)
	controltest.Refused(t, w.s.Backups.DownloadBackup(t.Context(), worker, done, io.Discard), model.CodeAccessForbidden)
	_, refusal := w.s.Backups.DeleteBackup(t.Context(), done)
	controltest.Refused(t, refusal, model.CodeStateError)
	w.Start()
	w.Done(task, err)
	if open := w.Unfinished(); open != "" {
		t.Errorf("got the unfinished tasks %s, want the restore to cancel the running backup", open)
	}
}

func TestManualBackupsDoNotStarveTheSchedule(t *testing.T) {
	w := newBackupWorld(t, 64)
	id := w.create(controltest.ClusterSpec("demo", 0))
	manual := w.Done(w.backUp(id))
	w.Stop()
	w.Update(func(tx *store.Tx) error {
		b, err := store.ClusterBackups.Get(tx, manual)
		if err != nil {
			return err
		}
		b.Size = backups.DefaultLimit / 2
		return store.ClusterBackups.Put(tx, b)
	})
	w.Clock.Advance(30 * time.Minute) // too early for the schedule, but not for a retry
	w.s = w.Start()
	if got := controltest.Describe(w.Finished(w.backUp(id))); !strings.Contains(got, "limit for manual backups") {
		t.Fatalf("got %s, want the limit for manual backups", got)
	}
	controltest.Await(w.World, store.ClusterBackups, "a scheduled backup", func() bool { return len(w.completed()) == 2 })
}

func TestClusterBackupIsReplicated(t *testing.T) {
	w := newBackupWorld(t, 64)
	backup := w.Done(w.backUp(w.create(controltest.ClusterSpec("demo", 0))))
	peers := &fakePeers{files: map[string]*imagefile.Store{}}
	peers.controllers.Store(w.Config("a").NodeEndpoints[0], w.s.Controller)
	second := controltest.Run(peers.replica(w.World, "b"))
	halt := haltOnCleanup(t, second)
	controltest.Await(w.World, store.ClusterBackups, "the second copy", func() bool {
		b, err := store.ClusterBackups.Get(w.Store, backup)
		return err == nil && len(b.Replicas) == 2
	})
	var got strings.Builder
	if err := second.Backups.ExportBackup(t.Context(), backup, &got); err != nil || got.String() != contentOf(backup) {
		t.Errorf("got %d bytes and %v, want the uploaded content", got.Len(), err)
	}

	halt()
	w.Done(w.s.Backups.DeleteBackup(t.Context(), backup))
	haltOnCleanup(t, controltest.Run(peers.replica(w.World, "b")))
	for _, replica := range []string{"a", "b"} {
		pollUntil(t, "replica "+replica+" to delete its file", func() bool {
			_, err := os.Stat(w.file(replica, backup))
			return errors.Is(err, os.ErrNotExist)
		})
	}
}
