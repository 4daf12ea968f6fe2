package control_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// databaseWorld has the cluster db with one server, whose disk has the data.
type databaseWorld struct {
	*logWorld
	disk string
	// hold has the step at which other nodes than the first wait. They send their id to held, and go on after release.
	hold    atomic.Value
	held    chan string
	release chan struct{}
}

func newDatabaseWorld(t *testing.T) *databaseWorld {
	t.Helper()
	w := &databaseWorld{logWorld: &logWorld{kindWorld: newKindWorld(t)}, held: make(chan string, 100), release: make(chan struct{})}
	w.Nodes.Do = func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
		if step.ID == w.hold.Load() && node.NodeID != w.node {
			w.held <- node.NodeID
			select {
			case <-w.release:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return w.do(ctx, node, step)
	}

	w.Done(w.upload("CACHE", "v1.0.0", cache, "ready:", "votes: true, backup: save, restore: load, ready:"))
	w.cluster = w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE"})
	w.node, w.disk = controltest.ListNodes(w.World, w.cluster)[0].ID, w.diskIDs()[0]
	return w
}

// holdAt starts an operation, and waits until a new node has reached a step.
func (w *databaseWorld) holdAt(step string, start func() (*model.Task, error)) *model.Task {
	w.T.Helper()
	w.hold.Store(step)
	task, err := start()
	w.check(err)
	<-w.held
	return task
}

func (w *databaseWorld) grow() (*model.Task, error) { return w.resize(w.cluster, "server", 3) }

func (w *databaseWorld) shrink(nodes ...string) (*model.Task, error) {
	op := controltest.ControlPlane(1)
	op.Nodes = nodes
	return w.s.Clusters.ResizeCluster(w.T.Context(), w.cluster, op)
}

func (w *databaseWorld) recover(backupID string) (*model.Task, error) {
	return w.s.Backups.RecoverCluster(w.T.Context(), w.cluster, model.ClusterRecoverOperation{BackupID: backupID})
}

func (w *databaseWorld) upgrade() (*model.Task, error) {
	image := w.Done(w.upload("CACHE", "v1.1.0", cache, "ready:", "votes: true, backup: save, restore: load, ready:"))
	return w.changeVersion(w.cluster, image)
}

func (w *databaseWorld) checkServesFromFirstDisk() {
	w.T.Helper()
	nodes := controltest.ListNodes(w.World, w.cluster)
	got := slices.DeleteFunc(w.diskIDs(), func(id string) bool {
		return id != w.disk && controltest.Fetch(w.World, store.Disks, id).IsSetAside()
	})
	if len(nodes) != 1 || !slices.Equal(got, []string{w.disk}) || controltest.Fetch(w.World, store.Disks, w.disk).NodeID != nodes[0].ID {
		w.T.Errorf("got %d nodes and the disks %q, want one node with %s", len(nodes), got, w.disk)
	}
	w.AuditHosts()
}

func TestTwoResizesKeepTheData(t *testing.T) {
	for _, step := range []string{"mount", "join", "serve"} {
		for _, vanishes := range []bool{false, true} {
			t.Run(fmt.Sprint(step, " ", vanishes), func(t *testing.T) {
				w := newDatabaseWorld(t)
				w.Done(w.backUp(w.cluster))
				w.holdAt(step, w.grow)
				if vanishes {
					w.loseMasters(w.cluster, 1)
					_, err := w.recover("")
					checkRefusal(t, err, "run 'pleiad cluster resize db --control-plane 1'")
				}

				_, err := w.shrink("db-server-0")
				checkRefusal(t, err, "node db-server-0 has the data of cluster db")

				task, err := w.shrink()
				close(w.release)
				w.Done(task, err)
				w.checkServesFromFirstDisk()
			})
		}
	}
}

func TestShrinkDeletesDisksThatHaveAHealthyCopy(t *testing.T) {
	w := newDatabaseWorld(t)
	w.Done(w.grow())
	w.Done(w.shrink("db-server-0", "db-server-1"))

	if got := w.diskIDs(); len(got) != 1 || got[0] == w.disk {
		t.Errorf("got the disks %q, want only that of the third server", got)
	}
	w.AuditHosts()
}

func TestRecoveryWaitsForAStartingServer(t *testing.T) {
	w := newDatabaseWorld(t)
	w.Done(w.backUp(w.cluster))
	upgrade := w.holdAt("serve", w.upgrade)

	_, err := w.recover("")
	checkRefusal(t, err, "node db-server-1 is starting with the data of cluster db: db-server-0 is being replaced by db-server-1")
	checkRefusal(t, err, "wait for it with 'pleiad task monitor "+upgrade.ID)

	close(w.release)
	w.Done(upgrade, nil)
	w.checkServesFromFirstDisk()
}

func TestServerIsReplacedAfterARestore(t *testing.T) {
	w := newDatabaseWorld(t)
	w.Done(w.restore(w.cluster, w.Done(w.backUp(w.cluster))))
	w.Done(w.upgrade())

	w.checkServesFromFirstDisk()
}

// setAside recovers the cluster from a backup although its server is starting.
func (w *databaseWorld) setAside() {
	w.T.Helper()
	backup := w.Done(w.backUp(w.cluster))
	w.holdAt("serve", w.upgrade)
	w.hold.Store("")

	task := w.Finished(w.recover(backup))
	d := controltest.Fetch(w.World, store.Disks, w.disk)
	if got := fmt.Sprint(task.Steps[0].Warnings); task.State != model.TaskCompleted || !strings.Contains(got, d.Name) {
		w.T.Fatalf("got %s with the warnings %s, want a success that names disk %s", controltest.Describe(task), got, d.Name)
	}
	if !d.IsSetAside() || len(d.Cost) > 0 || !d.Protected {
		w.T.Fatalf("got %+v, want a protected disk that is set aside, without a cost", d)
	}
	w.AuditHosts()
}

func (w *databaseWorld) awaitNoDisk() {
	w.T.Helper()
	controltest.Await(w.World, store.Disks, "the disk to be deleted", func() bool { return len(w.diskIDs()) == 0 })
}

func TestDiskIsSetAsideForThirtyDays(t *testing.T) {
	w := newDatabaseWorld(t)
	w.setAside()
	w.Done(w.s.Clusters.Delete(t.Context(), w.cluster, model.ClusterDeleteOptions{Volumes: true, SkipLastBackup: true}))
	w.Done(w.s.Backups.DeleteBackup(t.Context(), w.completed()[0]))
	w.Done(w.s.Tenancy.DeleteProject(t.Context(), w.Project))

	w.skip(29 * day)
	w.Done(w.s.Hosts.SuspendHost(t.Context(), w.Hosts[0]))
	w.Done(w.s.Hosts.EnterMaintenance(t.Context(), w.Hosts[0]))
	if got := w.Fleet.Host("h1").DiskIDs(); !slices.Equal(got, []string{w.disk}) {
		t.Fatalf("got the disks %q on the host, want only %s", got, w.disk)
	}

	w.skip(2 * day)
	w.awaitNoDisk()
	w.AuditHosts()
}

func TestDiskThatIsSetAsideGoesWithItsHost(t *testing.T) {
	w := newDatabaseWorld(t)
	w.setAside()
	w.Done(w.s.Clusters.Delete(t.Context(), w.cluster, model.ClusterDeleteOptions{Volumes: true, SkipLastBackup: true}))

	w.Done(w.s.Hosts.SuspendHost(t.Context(), w.Hosts[0]))
	w.Done(w.s.Hosts.DeleteHost(t.Context(), w.Hosts[0]))
	w.awaitNoDisk()
}

func TestDiskThatIsUsedAgainStays(t *testing.T) {
	for name, use := range map[string]func(w *databaseWorld) (*model.Task, error){
		"unassigned": func(w *databaseWorld) (*model.Task, error) {
			return w.s.Disks.AssignDisk(t.Context(), w.disk, model.DiskAssignOperation{})
		},
		"resized": func(w *databaseWorld) (*model.Task, error) {
			return w.s.Disks.ResizeDisk(t.Context(), w.disk, model.DiskResizeOperation{CapacityGB: 3})
		},
		"attached": func(w *databaseWorld) (*model.Task, error) {
			root := model.AttachedDiskCreateSpec{Name: "root", Kind: model.FlavorEphemeralDisk, Flavor: "cluster-vm-disk", BootDisk: true}
			spec := model.VMCreateSpec{Name: "rescue", Flavor: "cluster-other-vm", SourceImageID: w.Image, AttachedDisks: []model.AttachedDiskCreateSpec{root}}
			vm := w.Done(w.s.VMs.CreateVM(t.Context(), w.Project, spec))
			return w.s.VMs.AttachDisk(t.Context(), vm, model.VMDiskOperation{DiskID: w.disk})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDatabaseWorld(t)
			w.setAside()
			w.Done(use(w))

			if d := controltest.Fetch(w.World, store.Disks, w.disk); d.IsSetAside() || len(d.Cost) == 0 {
				t.Errorf("got %+v, want an ordinary disk with a cost", d)
			}
			w.AuditHosts()
		})
	}
}
