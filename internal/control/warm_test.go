package control_test

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// warmWorld has a filled pool of clusters with one worker.
type warmWorld struct {
	*controltest.World
	s    *controltest.Server
	pool string
}

func newWarmWorld(t *testing.T, size int) *warmWorld {
	t.Parallel()
	w := &warmWorld{World: controltest.New(t, nil)}
	w.s = w.Start()
	w.SetUp(w.s, controltest.Memory(30), "h1")
	w.createPool("shared", "", size)
	return w
}

func (w *warmWorld) createPool(name, tenant string, size int) {
	spec := model.WarmPoolCreateSpec{ClusterCreateSpec: controltest.ClusterSpec(name, 1), Size: size, TenantID: tenant}
	w.pool = w.Done(w.s.WarmPools.CreateWarmPool(w.T.Context(), spec))
	w.awaitFilled(size)
}

// awaitFilled waits until the pool holds exactly this many ready clusters of w.Image.
func (w *warmWorld) awaitFilled(size int) (all []*model.Cluster) {
	w.T.Helper()
	controltest.Await(w.World, store.Clusters, "the warm clusters", func() bool {
		all = inProject(w.World, store.Clusters, w.pool)
		return len(all) == size && !slices.ContainsFunc(all, func(c *model.Cluster) bool { return c.State != model.ClusterReady || c.ImageID != w.Image })
	})
	controltest.Await(w.World, store.WarmPools, "the pool's count", func() bool { return controltest.Fetch(w.World, store.WarmPools, w.pool).Ready == size })
	return all
}

// create creates a cluster, and checks whether it was a warm one.
func (w *warmWorld) create(spec model.ClusterCreateSpec, warm bool) *model.Cluster {
	w.T.Helper()
	cl := controltest.Fetch(w.World, store.Clusters, w.Done(w.s.Clusters.CreateCluster(w.T.Context(), w.Project, spec)))
	if got := cl.WarmName != ""; got != warm || cl.Name != spec.Name || cl.ProjectID != w.Project {
		w.T.Fatalf("got cluster %s of project %s, warm %t; want %s of %s, warm %t", cl.Name, cl.ProjectID, got, spec.Name, w.Project, warm)
	}
	return cl
}

func TestWarmClusterIsClaimed(t *testing.T) {
	w, ctx := newWarmWorld(t, 1), t.Context()
	user := model.ClusterUser{Caller: model.Caller{Subject: "ada"}, Role: model.RoleOwner}
	_, err := w.s.Clusters.IssueCredential(ctx, w.awaitFilled(1)[0].ID, user)
	controltest.Refused(t, err, model.CodeStateError)
	_, err = w.s.Volumes.Create(ctx, w.awaitFilled(1)[0], model.VolumeCreateSpec{Name: "data"})
	controltest.Refused(t, err, model.CodeStateError)

	// Without reconcilers, the claim is all that happens.
	w.Stop()
	cl := w.create(controltest.ClusterSpec("demo", 1), true)
	w.AuditHosts()
	if _, err := w.s.Clusters.IssueCredential(ctx, cl.ID, user); err != nil {
		t.Error(err)
	}
	view, err := w.s.Clusters.View(cl)
	if d := (kubernetes.Kind{}).Decide(view); err != nil || !d.Ready {
		t.Errorf("got ready %t and error %v, want a cluster whose nodes have nothing to do", d.Ready, err)
	}
	if got := len(inProject(w.World, store.VMs, w.Project)); got != 2 {
		t.Errorf("got %d VMs in the project, want 2", got)
	}

	w.s = w.Start()
	next := w.awaitFilled(1)[0]
	_, err = w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1))
	controltest.Refused(t, err, model.CodeNameTaken)
	w.Done(w.s.Tenancy.UpdateProject(ctx, w.Project, model.LimitsSpec{Limits: controltest.Memory(4)}))
	_, err = w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("more", 1))
	controltest.Refused(t, err, model.CodeQuotaError)
	if !controltest.Fetch(w.World, store.Clusters, next.ID).Warm {
		t.Error("a refused request took a warm cluster")
	}

	w.Done(w.s.WarmPools.DeleteWarmPool(ctx, w.pool))
	w.Done(w.s.Clusters.ResizeCluster(ctx, cl.ID, controltest.Workers(2)))
	w.AuditHosts()
}

func TestWarmClusterGetsItsOptions(t *testing.T) {
	w := newWarmWorld(t, 1)
	w.awaitFilled(1)

	spec := controltest.ClusterSpec("demo", 1)
	spec.UpgradeWindow = "02:00-06:00"
	if cl := w.create(spec, true); cl.UpgradeWindow != spec.UpgradeWindow {
		t.Errorf("got the window %q, want %q", cl.UpgradeWindow, spec.UpgradeWindow)
	}
}

func TestWarmClusterMustFit(t *testing.T) {
	w := newWarmWorld(t, 1)
	for name, change := range map[string]func(*model.ClusterCreateSpec){
		"cold":     func(s *model.ClusterCreateSpec) { s.Cold = true },
		"smaller":  func(s *model.ClusterCreateSpec) { s.WorkerCount = new(0) },
		"masters":  func(s *model.ClusterCreateSpec) { s.ControlPlaneCount = new(3) },
		"endpoint": func(s *model.ClusterCreateSpec) { s.EndpointIP = "100.64.9.9" },
		"egress":   func(s *model.ClusterCreateSpec) { s.Egress.Proxy.HTTPProxy = "http://100.64.0.3:3128" },
	} {
		spec := controltest.ClusterSpec(name, 1)
		change(&spec)
		w.create(spec, false)
	}
	w.Image = w.NewImage(w.s, "newer", controltest.NewerVersion)
	w.Done(w.s.Clusters.EnableClusterType(t.Context(), model.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: w.Image}))
	w.awaitFilled(1)
	w.create(controltest.ClusterSpec("newer", 1), true)
}

func TestWarmClusterGrows(t *testing.T) {
	w, ctx := newWarmWorld(t, 1), t.Context()
	warm := w.awaitFilled(1)[0]
	_, err := w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("too-large", 29))
	controltest.Refused(t, err, model.CodeQuotaError)
	if !controltest.Fetch(w.World, store.Clusters, warm.ID).Warm {
		t.Fatal("a refused request took the warm cluster")
	}

	cl := w.create(controltest.ClusterSpec("demo", 3), true)
	if cl.State != model.ClusterReady || cl.WorkerCount != 3 || len(controltest.ListNodes(w.World, cl.ID)) != 4 {
		t.Errorf("got %+v, want a READY cluster with 3 workers", cl)
	}
	cold := controltest.ClusterSpec("cold", 3)
	cold.Cold = true
	if want := w.create(cold, false).Reserved; !slices.Equal(cl.Reserved, want) {
		t.Errorf("got the reservation %v, want %v", cl.Reserved, want)
	}
	w.awaitFilled(1)
	w.AuditHosts()
}

// The store forgets that a tenant has claimed a cluster. No other tenant may get it, and its data must stay.
func TestWarmClusterInARestoredStoreIsHeld(t *testing.T) {
	w, ctx := newWarmWorld(t, 1), t.Context()
	content := backUp(w.World)
	w.Stop()
	forgotten := w.create(controltest.ClusterSpec("forgotten", 1), true)
	restoreBackup(w.World, content, nil)
	w.Clock.Advance(10 * time.Minute) // the clocks of replicas may differ
	w.s = w.Start()
	nextID := w.Done(w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("next", 1)))
	if next := controltest.GetCluster(w.World, nextID); next.ID == forgotten.ID {
		t.Fatal("a second request got the same cluster")
	}

	w.Done(w.s.WarmPools.ResizeWarmPool(ctx, w.pool, model.WarmPoolResizeOperation{Size: 0}))
	controltest.Await(w.World, store.WarmPools, "an empty pool that names the cluster", func() bool {
		filled := model.ConditionOf(controltest.Fetch(w.World, store.WarmPools, w.pool).Conditions, model.ConditionFilled)
		return strings.HasPrefix(filled.Message, "0 of 0") && strings.Contains(filled.Message, forgotten.ID)
	})
	_, err := w.s.WarmPools.DeleteWarmPool(ctx, w.pool)
	checkRefusal(t, err, "is held")

	w.Done(w.s.Clusters.DeleteCluster(ctx, forgotten.ID))
	w.Done(w.s.WarmPools.DeleteWarmPool(ctx, w.pool))
}

func TestRestoredDeletionOfAPoolNamesItsHeldCluster(t *testing.T) {
	w := newWarmWorld(t, 1)
	held := w.awaitFilled(1)[0]
	w.Stop()
	deletion, err := w.s.WarmPools.DeleteWarmPool(t.Context(), w.pool)
	if err != nil {
		t.Fatal(err)
	}
	restoreBackup(w.World, backUp(w.World), nil)
	w.s = w.Start()
	controltest.Await(w.World, store.Tasks, "the task to name the cluster", func() bool {
		return strings.Contains(fmt.Sprint(controltest.Fetch(w.World, store.Tasks, deletion.ID).Steps), "pleiad cluster delete "+held.ID)
	})
	w.Done(w.s.Clusters.DeleteCluster(t.Context(), held.ID))
	w.Done(deletion, nil)
}

func TestWarmClustersRespectWalls(t *testing.T) {
	w, ctx := newWarmWorld(t, 0), t.Context()
	other := w.Done(w.s.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: "other"}))
	w.createPool("others", other, 1)
	w.create(controltest.ClusterSpec("foreign-pool", 1), false)
	_, err := w.s.Tenancy.DeleteTenant(ctx, other)
	controltest.Refused(t, err, model.CodeContainerNotEmpty)

	w.createPool("everyone", "", 1)
	w.Host("own", 64*controltest.GiB, nil)
	host := controltest.HostSpec("own")
	host.TenantID = w.Tenant
	w.Done(w.s.Hosts.CreateHost(ctx, host))
	w.create(controltest.ClusterSpec("shared-host", 1), false)

	w.createPool("acme", w.Tenant, 1)
	cl := w.create(controltest.ClusterSpec("own-pool", 1), true)
	for _, v := range inProject(w.World, store.VMs, w.Project) {
		if v.ClusterID == cl.ID && v.Host != "own" {
			t.Errorf("got %s on host %s, want the tenant's own host", v.Name, v.Host)
		}
	}
	w.awaitFilled(1)
	w.AuditHosts()
}

// Requests compete with each other and with the deletion of the pool. Each must keep its own cluster.
func TestWarmClaimsRace(t *testing.T) {
	w, ctx := newWarmWorld(t, 3), t.Context()
	tasks, errs := make([]*model.Task, 6), make([]error, 6)
	var wg sync.WaitGroup
	for i := range tasks {
		wg.Go(func() {
			tasks[i], errs[i] = w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec(fmt.Sprint("c", i), 1))
		})
	}
	w.Done(w.s.WarmPools.DeleteWarmPool(ctx, w.pool))
	wg.Wait()
	for i := range tasks {
		if cl := controltest.Fetch(w.World, store.Clusters, w.Done(tasks[i], errs[i])); cl.Name != fmt.Sprint("c", i) ||
			cl.State != model.ClusterReady {
			t.Errorf("request %d: got cluster %s in state %s, want its own, READY", i, cl.Name, cl.State)
		}
	}
	w.AuditHosts()
}

func TestWarmPoolReportsShortage(t *testing.T) {
	w := newWarmWorld(t, 0)
	id := w.Done(w.s.WarmPools.CreateWarmPool(t.Context(), model.WarmPoolCreateSpec{ClusterCreateSpec: controltest.ClusterSpec("huge", 100), Size: 1}))
	controltest.Await(w.World, store.WarmPools, "the shortage", func() bool {
		filled := model.ConditionOf(controltest.Fetch(w.World, store.WarmPools, id).Conditions, model.ConditionFilled)
		return filled.Reason == string(model.CodeNotEnoughMemory)
	})
}

// imageWithShippedAddOns uploads an image that describes the add-ons of the real one.
func imageWithShippedAddOns(w *controltest.World, s *controltest.Server) string {
	files, _ := filepath.Glob("../../nodeimage/kubernetes/addons/*/addon.yaml") // the pattern is valid
	var all []model.AddOn
	for _, file := range files {
		text, readErr := os.ReadFile(file)
		a, err := addon.Parse(filepath.Base(filepath.Dir(file)), text)
		if err := cmp.Or(readErr, err); err != nil {
			w.T.Fatal(err)
		}
		all = append(all, a)
	}
	image := archivetest.KubernetesIn(w.T, archivetest.Version, archive.LXDSquashfs, []byte("shipped"), all...)
	return w.Done(s.Images.CreateImage(w.T.Context(), "shipped", "EAGER", bytes.NewReader(image)))
}

// The addresses of add-ons move to the project's quota together with the nodes.
func TestWarmClusterWithAddOns(t *testing.T) {
	w := newWarmWorld(t, 0)
	w.Image = imageWithShippedAddOns(w.World, w.s)
	w.Done(w.s.Clusters.EnableClusterType(t.Context(), model.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: w.Image}))
	monitored := model.WarmPoolCreateSpec{ClusterCreateSpec: controltest.ClusterSpec("monitored", 1)}
	monitored.AddOns = []string{"monitoring"}
	_, err := w.s.WarmPools.CreateWarmPool(t.Context(), monitored)
	controltest.Refused(t, err, model.CodeUnsupported)

	w.createPool("plain", "", 1)
	bare := controltest.ClusterSpec("bare", 1)
	bare.AddOns = []string{}
	w.create(bare, false)
	if cl := w.create(controltest.ClusterSpec("defaults", 1), true); len(cl.AddOnAddresses()) == 0 {
		t.Errorf("got add-ons %+v, want one with addresses", cl.AddOns)
	}
	w.awaitFilled(1)
	for addresses, warm := range map[string]bool{"4": true, "5": false} { // 4 is the default
		spec := controltest.ClusterSpec("with-"+addresses, 1)
		spec.AddOnValues = model.AddOnValues{"load-balancer": {"addresses": addresses}}
		if got := w.create(spec, warm).AddOn("load-balancer").Values["addresses"]; got != addresses {
			t.Errorf("got the value %q, want %s", got, addresses)
		}
		w.awaitFilled(1)
	}
	w.AuditHosts()
}

func TestRootDiskSize(t *testing.T) {
	w, ctx := newWarmWorld(t, 1), t.Context()
	spec := controltest.ClusterSpec("large", 1)
	spec.DiskSizeGB = 7
	_, err := w.s.Clusters.CreateCluster(ctx, w.Project, spec)
	controltest.Refused(t, err, model.CodeInvalidEntity)

	spec.DiskSizeGB = 10
	cl := w.create(spec, false)
	if want := (model.QuotaLineItem{Key: "ephemeral-disk.capacity", Value: 20, Unit: model.UnitGB}); !slices.Contains(cl.Reserved, want) {
		t.Errorf("got the reservation %v, want it to contain %v", cl.Reserved, want)
	}
	w.Done(w.s.Clusters.ResizeCluster(ctx, cl.ID, controltest.Workers(2)))
	for _, v := range controltest.ListNodes(w.World, cl.ID) {
		if v.Reserved.Disk != 10*controltest.GiB {
			t.Errorf("%s: got a root disk of %d bytes, want 10 GiB", v.Name, v.Reserved.Disk)
		}
	}

	spec.Name, spec.DiskSizeGB = "default", model.RootDiskGB
	w.create(spec, true)
}
