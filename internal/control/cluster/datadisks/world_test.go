package datadisks_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	diskGB   = 20
	diskPath = "/var/lib/data"
	stepJoin = "JOIN"
)

// database is a kind whose nodes only need their disks. It replaces one node at a time.
type database struct {
	kind.Kind
	// draining keeps nodes that are no longer wanted.
	draining *atomic.Bool
}

func (database) Validate(*model.Cluster, *model.NodeImage) error { return nil }
func (database) Steps(*model.Cluster) []string                   { return []string{stepJoin} }
func (database) Removal(*model.Cluster) []string                 { return []string{"REMOVE"} }

func (k database) Nodes(c *model.Cluster) []kind.NodeSpec {
	nodes := k.Kind.Nodes(c)
	for i := range nodes {
		nodes[i].DataDisk = kind.DataDisk{SizeGB: diskGB, Path: diskPath}
	}
	return nodes
}

func (k database) Decide(v kind.View) kind.Decision {
	d := kind.Decision{Ready: true, Endpoint: "https://database.example"}
	var replace []kind.Replacement
	for _, n := range v.Nodes {
		switch group := v.Cluster.Group(n.VM.Pool); {
		case group == nil || !group.Has(n.VM.Number):
			d.Ready = false
			if !k.draining.Load() && !n.VM.Deleting {
				d.Remove = append(d.Remove, n.VM.ID)
			}
		case n.VM.Leaving || n.HostSilent || n.VM.SourceImageID != v.Cluster.ImageID:
			replace = append(replace, kind.Replacement{NodeID: n.VM.ID, Why: "the test wants it"})
		case attachedTo(n.VM) == nil || n.Report == nil:
			d.Ready = false
		default:
			d.Holders = append(d.Holders, kind.Holder{NodeID: n.VM.ID, Healthy: true})
		}
	}
	if d.Ready && len(replace) > 0 {
		d.Ready, d.Replace = false, replace[:1]
	}
	status := "False"
	if d.Ready {
		status = "True"
	}
	d.Conditions = []model.Condition{{Type: "ControlPlaneReady", Status: status}, {Type: "NodesReady", Status: status}}
	return d
}

func attachedTo(v *model.VM) *model.AttachedDisk {
	for i, at := range v.AttachedDisks {
		if at.Kind == model.FlavorPersistentDisk && at.State == model.DiskAttached {
			return &v.AttachedDisks[i]
		}
	}
	return nil
}

type world struct {
	*controltest.World
	s        *controltest.Server
	draining atomic.Bool
	cluster  string
}

// newWorld returns an installation whose project can afford a number of data disks, and whose hosts
// have room for ten nodes each.
func newWorld(t *testing.T, disks int, hostNames ...string) *world {
	t.Helper()
	w := &world{World: controltest.New(t, nil)}
	for _, name := range hostNames {
		w.Fleet.AddHost(name, sim.DefaultFacts(64, 64*controltest.GiB, 10*(diskGB+model.RootDiskGB)*controltest.GiB))
	}
	w.start()
	limit := model.QuotaLineItem{Key: "persistent-disk.capacity", Value: float64(disks * diskGB), Unit: model.UnitGB}
	w.SetUp(w.s, append(controltest.Memory(40), limit), hostNames...)
	return w
}

func (w *world) start() {
	cfg := w.Config("a")
	cfg.Kinds = kind.NewRegistry(database{kubernetes.Kind{}, &w.draining})
	w.s = controltest.Run(control.New(cfg))
	w.Serve(w.s)
}

func (w *world) beginCreate(workers int) (*model.Task, error) {
	task, err := w.s.Clusters.CreateCluster(w.T.Context(), w.Project, controltest.ClusterSpec("db", workers))
	if err == nil {
		w.cluster = task.Entity.ID
	}
	return task, err
}

func (w *world) resize(workers int) (*model.Task, error) {
	return w.s.Clusters.ResizeCluster(w.T.Context(), w.cluster, model.ClusterResizeOperation{NewWorkerCount: &workers})
}

func (w *world) upgrade() (*model.Task, error) {
	image := w.NewImage(w.s, "newer", controltest.NewerVersion)
	return w.s.Clusters.ChangeClusterVersion(w.T.Context(), w.cluster, model.ClusterChangeVersionOperation{NewImageID: image})
}

func list[T any](w *world, of *store.Collection[T]) []*T {
	w.T.Helper()
	all, _, err := of.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	return all
}

func get[T any](w *world, of *store.Collection[T], id string) *T {
	w.T.Helper()
	v, err := of.Get(w.Store, id)
	if err != nil {
		w.T.Fatal(err)
	}
	return v
}

// node returns the oldest node with a role.
func (w *world) node(role string) *model.VM {
	all := list(w, store.VMs)
	return all[slices.IndexFunc(all, func(v *model.VM) bool { return v.Role == role })]
}

// settled checks that each of a number of nodes has its own disk, and that there are no others. It
// returns the sorted ids of the disks.
func (w *world) settled(nodes int) (ids []string) {
	w.T.Helper()
	for _, v := range list(w, store.VMs) {
		at := attachedTo(v)
		if at == nil || len(v.AttachedDisks) != 2 || at.Path != diskPath || at.CapacityGB != diskGB || v.Boot().CapacityGB != model.RootDiskGB {
			w.T.Fatalf("got disks %+v on %s, want its root disk and %d GB at %s", v.AttachedDisks, v.Name, diskGB, diskPath)
		}
		if d := get(w, store.Disks, at.ID); d.NodeID != v.ID || d.HostID != v.HostID || d.ProjectID != v.ProjectID || !strings.HasSuffix(d.Claim, "/"+v.Name) {
			w.T.Fatalf("got disk %+v, want one of node %s on %s", d, v.Name, v.Host)
		}
		ids = append(ids, at.ID)
	}
	if disks := list(w, store.Disks); len(ids) != nodes || len(disks) != nodes {
		w.T.Fatalf("got %d nodes and %d disks, want %d of each", len(ids), len(disks), nodes)
	}
	w.Audit()
	return controltest.Sorted(ids)
}

func (w *world) wantDisks(want []string) {
	w.T.Helper()
	if got := w.settled(len(want)); !slices.Equal(got, want) {
		w.T.Fatalf("got disks %v, want %v", got, want)
	}
}

// awaitCondition waits until the condition of the data disks has a reason.
func (w *world) awaitCondition(reason string) (c model.Condition) {
	w.T.Helper()
	controltest.Await(w.World, store.Clusters, "the reason "+reason, func() bool {
		c = model.ConditionOf(get(w, store.Clusters, w.cluster).Conditions, model.ConditionDataDisksAttached)
		return c.Reason == reason
	})
	return c
}

// wake makes the controller look at the cluster without waiting for its interval.
func (w *world) wake() {
	w.T.Helper()
	w.Update(func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, w.cluster)
		if err != nil {
			return err
		}
		cl.MaintenanceTime++
		return store.Clusters.Put(tx, cl)
	})
}

// loseHost crashes a node's host, and waits until the node has been replaced and is an orphan.
func (w *world) loseHost(v *model.VM) {
	w.T.Helper()
	w.Fleet.Host(v.Host).Crash()
	w.Done(w.s.Hosts.SyncHost(w.T.Context(), v.HostID))
	controltest.Await(w.World, store.Hosts, "the host to be silent", func() bool { return !get(w, store.Hosts, v.HostID).Answers() })
	w.wake()
	controltest.Await(w.World, store.VMs, "the deletion to fail", func() bool {
		return model.ConditionOf(get(w, store.VMs, v.ID).Conditions, hosts.ConditionDeleted).Time > 0
	})
	w.Clock.Advance(hosts.OrphanAfter + time.Second)
	controltest.Await(w.World, store.Orphans, "the orphan", func() bool { return len(list(w, store.Orphans)) > 0 })
}

// restoreHost brings a host back, and waits until its orphans are gone.
func (w *world) restoreHost(v *model.VM) {
	w.T.Helper()
	w.Fleet.Host(v.Host).SetDown(false)
	w.Done(w.s.Hosts.SuspendHost(w.T.Context(), v.HostID)) // a change of state triggers a check
	w.Done(w.s.Hosts.ResumeHost(w.T.Context(), v.HostID))
	controltest.Await(w.World, store.Orphans, "the orphans to be removed", func() bool { return len(list(w, store.Orphans)) == 0 })
}
