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

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// spareWorld keeps pools of spare nodes.
type spareWorld struct {
	*controltest.World
	s *controltest.Server
}

func newSpareWorld(t *testing.T, hostMemoryGB int64) spareWorld {
	w := newBackupWorld(t, hostMemoryGB)
	return spareWorld{w.World, w.s}
}

func spareSpec(role string, size int) model.WarmPoolCreateSpec {
	return model.WarmPoolCreateSpec{ClusterCreateSpec: controltest.ClusterSpec(role+"s", 1), SpareRole: role, Size: size}
}

// keep creates a pool, and returns it when it is full.
func (w spareWorld) keep(spec model.WarmPoolCreateSpec) (pool string, spares []string) {
	w.T.Helper()
	pool = w.Done(w.s.WarmPools.CreateWarmPool(w.T.Context(), spec))
	return pool, w.awaitSpares(pool, spec.Size)
}

// awaitSpares waits until a pool has exactly this many VMs, all ready and none of them in without.
func (w spareWorld) awaitSpares(pool string, count int, without ...string) (ids []string) {
	w.T.Helper()
	controltest.Await(w.World, store.VMs, fmt.Sprint(count, " spare nodes"), func() bool {
		all := inProject(w.World, store.VMs, pool)
		ids = nil
		for _, v := range all {
			if v.IsReadySpare() && !slices.Contains(without, v.ID) {
				ids = append(ids, v.ID)
			}
		}
		return len(all) == count && len(ids) == count
	})
	return ids
}

// refill skips the pause after a claim.
func (w spareWorld) refill(pool string, count int) []string {
	w.T.Helper()
	w.Clock.Advance(5 * time.Second)
	for _, size := range []int{count + 1, count} { // only a change wakes the pool
		w.Done(w.s.WarmPools.ResizeWarmPool(w.T.Context(), pool, model.WarmPoolResizeOperation{Size: size}))
	}
	return w.awaitSpares(pool, count)
}

func (w spareWorld) awaitProblem(pool string, code model.Code) {
	w.T.Helper()
	controltest.Await(w.World, store.WarmPools, "the pool to report "+string(code), func() bool {
		return model.ConditionOf(controltest.Fetch(w.World, store.WarmPools, pool).Conditions, model.ConditionFilled).Reason == string(code)
	})
}

func (w spareWorld) create(spec model.ClusterCreateSpec) string {
	w.T.Helper()
	return w.Done(w.s.Clusters.CreateCluster(w.T.Context(), w.Project, spec))
}

// checkTaken checks how many of a cluster's nodes have been among the spares.
func (w spareWorld) checkTaken(cluster string, spares []string, want int) {
	w.T.Helper()
	taken := slices.DeleteFunc(slices.Clone(controltest.ListNodes(w.World, cluster)), func(v *model.VM) bool {
		return !slices.Contains(spares, v.ID)
	})
	if len(taken) != want {
		w.T.Fatalf("cluster %s has %d of the spare nodes, want %d", controltest.GetCluster(w.World, cluster).Name, len(taken), want)
	}
	for _, v := range taken {
		if got := controltest.Fetch(w.World, nodes.Plans, v.ID).Hostname; got != v.Name || v.Spare || v.ProjectID != w.Project {
			w.T.Errorf("got %+v with the host name %q, want an ordinary node of the project", v, got)
		}
	}
}

func TestSparesServeCreationResizeAndRepair(t *testing.T) {
	w, ctx := newSpareWorld(t, 64), t.Context()
	before := controltest.Fetch(w.World, store.Projects, w.Project).ResourceTicket.Usage
	_, masters := w.keep(spareSpec("master", 1))
	pool, spares := w.keep(spareSpec("worker", 2))
	if got := controltest.Fetch(w.World, store.Projects, w.Project).ResourceTicket.Usage; !slices.Equal(got, before) {
		t.Errorf("got the usage %v with spare nodes, want %v", got, before)
	}

	id := w.create(controltest.ClusterSpec("demo", 3))
	w.checkTaken(id, slices.Concat(masters, spares), 3)
	onHost := w.Fleet.Host("h1").Specs()
	master := onHost[slices.IndexFunc(onHost, func(s hypervisor.VMSpec) bool { return s.ID == masters[0] })]
	if got := master.Networks[0].Floating; len(got) != 1 {
		t.Errorf("the host lets the control plane node use %v, want the cluster's endpoint", got)
	}

	spares = w.refill(pool, 2)
	w.Done(w.s.Clusters.ResizeCluster(ctx, id, controltest.Workers(4)))
	w.checkTaken(id, spares, 1)

	for _, v := range inProject(w.World, store.VMs, pool) {
		w.s.Nodes.Tracker.Heard(v.ID, w.Clock.Now().Add(time.Minute).UnixMilli())
	}
	controltest.AwaitHealthy(w.World, id, 5, controltest.LoseNode(w.World, w.s, id, "demo-worker-0"))
	w.checkTaken(id, spares, 2)
	if got := controltest.Fetch(w.World, store.WarmPools, pool).Claimed; got != 4 {
		t.Errorf("got %d claimed nodes, want 4", got)
	}

	// A node that has served a tenant never returns.
	w.Done(w.s.Clusters.DeleteCluster(ctx, id))
	w.refill(pool, 2)
	w.awaitSpares(pool, 2, spares...)
	w.Audit()
}

func TestSpareMustFit(t *testing.T) {
	w, ctx := newSpareWorld(t, 64), t.Context()
	pool, spares := w.keep(spareSpec("worker", 1))
	w.Done(w.s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor("large", 3)))
	other := w.Done(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "other", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.65.0.0/24"}))
	newer := w.NewImage(w.s, "newer", controltest.NewerVersion)
	for name, change := range map[string]func(*model.ClusterCreateSpec){
		"flavor": func(s *model.ClusterCreateSpec) { s.VMFlavor = "large" },
		"disk":   func(s *model.ClusterCreateSpec) { s.DiskSizeGB = 10 },
		"subnet": func(s *model.ClusterCreateSpec) { s.SubnetID = other },
		"image":  func(s *model.ClusterCreateSpec) { s.ImageID = newer },
	} {
		spec := controltest.ClusterSpec(name, 1)
		spec.SubnetID = w.Subnet
		change(&spec)
		w.checkTaken(w.create(spec), spares, 0)
	}

	w.Done(w.s.Tenancy.UpdateProject(ctx, w.Project, model.LimitsSpec{Limits: controltest.Memory(17)}))
	spec := controltest.ClusterSpec("over-quota", 1)
	spec.SubnetID = w.Subnet
	_, err := w.s.Clusters.CreateCluster(ctx, w.Project, spec)
	_ = controltest.Refused(t, err, model.CodeQuotaError)
	if got := w.awaitSpares(pool, 1); !slices.Equal(got, spares) {
		t.Errorf("got the spare nodes %v, want %v", got, spares)
	}
	w.AuditHosts()
}

func TestSparesFollowTheImage(t *testing.T) {
	w := newSpareWorld(t, 64)
	pool, old := w.keep(spareSpec("worker", 1))
	newer := w.NewImage(w.s, "newer", controltest.NewerVersion)
	w.Done(w.s.Clusters.EnableClusterType(t.Context(), model.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: newer}))
	spares := w.awaitSpares(pool, 1, old...)
	w.checkTaken(w.create(controltest.ClusterSpec("demo", 1)), spares, 1)
}

func TestSparesRespectWalls(t *testing.T) {
	r, ctx := newRivals(t, "h1", "h2"), t.Context()
	w := spareWorld{r.World, r.s}
	foreign := spareSpec("worker", 1)
	foreign.TenantID = r.rivalTenant
	pool, spares := w.keep(foreign)
	id := w.create(controltest.ClusterSpec("foreign-pool", 1))
	w.checkTaken(id, spares, 0)
	w.Done(w.s.Clusters.DeleteCluster(ctx, id))
	w.Done(w.s.WarmPools.DeleteWarmPool(ctx, pool))

	// Two containers on one kernel must not go to two tenants.
	w.Done(w.s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{SeparateTenants: new(true)}))
	w.Done(w.s.Hosts.SuspendHost(ctx, w.Hosts[1]))
	pool, spares = w.keep(spareSpec("worker", 2))
	w.awaitProblem(pool, model.CodeUnsupported)
	w.Done(w.s.Hosts.ResumeHost(ctx, w.Hosts[1]))
	w.checkTaken(w.create(controltest.ClusterSpec("separate", 1)), spares, 0)
	w.AuditHosts()
}

func TestSparesGiveWay(t *testing.T) {
	w, ctx := newSpareWorld(t, 4), t.Context()
	pool, _ := w.keep(spareSpec("worker", 4))
	w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if used := w.Fleet.Host("h1").Used().Memory; call.Op == "CreateVM" && m == sim.After && used > 4*controltest.GiB {
			t.Errorf("the host's VMs have %d bytes of memory, more than the host", used)
		}
		return nil
	})
	id := w.create(controltest.ClusterSpec("demo", 1)) // its control plane node is larger than a spare
	w.Done(w.s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w.World, "vm")))
	w.awaitSpares(pool, 0)
	w.Clock.Advance(5 * time.Second)
	w.awaitProblem(pool, model.CodeNotEnoughMemory)
	_, err := w.s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w.World, "too-much"))
	_ = controltest.Refused(t, err, model.CodeNotEnoughMemory)
	w.AuditHosts()

	w.Done(w.s.Clusters.DeleteCluster(ctx, id))
	w.refill(pool, 3)
	w.AuditHosts()
}

func TestSparesLeaveAddresses(t *testing.T) {
	w, ctx := newSpareWorld(t, 64), t.Context()
	spec := spareSpec("worker", 5)
	spec.SubnetID = w.Done(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{
		Name: "small", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.65.0.0/28", Gateway: "100.65.0.1",
	}))
	pool := w.Done(w.s.WarmPools.CreateWarmPool(ctx, spec))
	w.awaitProblem(pool, model.CodeInsufficientCapacity)
	w.awaitSpares(pool, 3) // of 13 addresses
	vm := controltest.VMSpec(w.World, "vm")
	vm.Subnets = []string{spec.SubnetID}
	w.Done(w.s.VMs.CreateVM(ctx, w.Project, vm))
	w.Done(w.s.WarmPools.ResizeWarmPool(ctx, pool, model.WarmPoolResizeOperation{Size: 4}))
	w.awaitSpares(pool, 2)
}

// Requests compete with each other and with the deletion of the pool.
func TestSpareClaimsRace(t *testing.T) {
	w, ctx := newSpareWorld(t, 64), t.Context()
	pool, _ := w.keep(spareSpec("worker", 6))
	tasks, errs := make([]*model.Task, 5), make([]error, 5)
	var wg sync.WaitGroup
	for i := range tasks {
		wg.Go(func() {
			tasks[i], errs[i] = w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec(fmt.Sprint("c", i), 2))
		})
	}
	w.Done(w.s.WarmPools.DeleteWarmPool(ctx, pool))
	wg.Wait()
	for i := range tasks {
		controltest.AwaitHealthy(w.World, w.Done(tasks[i], errs[i]), 3)
	}
	w.AuditHosts()
}

func TestSparesLeaveAHostInMaintenance(t *testing.T) {
	w, ctx := newSpareWorld(t, 64), t.Context()
	pool, old := w.keep(spareSpec("worker", 2))
	w.Host("h2", 64*controltest.GiB, nil)
	w.Done(w.s.Hosts.CreateHost(ctx, controltest.HostSpec("h2")))
	w.Done(w.s.Hosts.EnterMaintenance(ctx, w.Hosts[0]))
	w.awaitSpares(pool, 2, old...)
	if got := len(w.Fleet.Host("h2").Specs()); got != 2 {
		t.Errorf("got %d VMs on the other host, want 2", got)
	}
	w.AuditHosts()
}

func TestLostSpareIsReplaced(t *testing.T) {
	w := newSpareWorld(t, 64)
	pool, lost := w.keep(spareSpec("worker", 1))
	w.Fleet.Host("h1").Remove(lost[0])
	w.Done(w.s.Hosts.SyncHost(t.Context(), w.Hosts[0]))
	w.awaitProblem(pool, model.CodeNodeNotReporting)
	w.checkTaken(w.create(controltest.ClusterSpec("demo", 1)), lost, 0)
	w.Stop()
	w.Clock.Advance(time.Minute)
	w.s = w.Start()
	w.awaitSpares(pool, 1, lost...)
}

func TestPoolReportsASpareThatFailsToBoot(t *testing.T) {
	t.Parallel()
	w := spareWorld{World: controltest.New(t, func(w *controltest.World) {
		w.Nodes.Do = func(context.Context, bootstrap.Bootstrap, plan.Step) error { return errors.New("out of order") }
	})}
	w.s = w.Start()
	w.SetUp(w.s, controltest.Memory(30), "h1")
	pool := w.Done(w.s.WarmPools.CreateWarmPool(t.Context(), spareSpec("worker", 1)))
	controltest.Await(w.World, store.WarmPools, "the node's error", func() bool {
		filled := model.ConditionOf(controltest.Fetch(w.World, store.WarmPools, pool).Conditions, model.ConditionFilled)
		return strings.Contains(filled.Message, "out of order")
	})
}

// The store forgets that a tenant has taken a spare. No other tenant may get it, and its data must stay.
func TestSpareInARestoredStoreIsHeld(t *testing.T) {
	w := newSpareWorld(t, 64)
	pool, spares := w.keep(spareSpec("worker", 1))
	content := backUp(w.World)
	w.checkTaken(w.create(controltest.ClusterSpec("forgotten", 1)), spares, 1)
	w.Stop()
	restoreBackup(w.World, content, nil)
	w.Clock.Advance(10 * time.Minute) // the clocks of replicas may differ
	w.s = w.Start()
	w.checkTaken(w.create(controltest.ClusterSpec("next", 1)), spares, 0)
	w.awaitSpares(pool, 1, spares...)
	if held := controltest.Fetch(w.World, store.Orphans, spares[0]); !held.Held || !w.Fleet.Host("h1").Has(spares[0]) {
		t.Errorf("got %+v, want a held orphan that is still on its host", held)
	}
}

func TestSparesOfAKindGetDataDisks(t *testing.T) {
	k := newKindWorld(t)
	w := spareWorld{k.World, k.s}
	k.Done(k.upload("CACHE", "v1.0.0", cache))
	spec := model.WarmPoolCreateSpec{ClusterCreateSpec: model.ClusterCreateSpec{Name: "caches", Type: "CACHE"}, SpareRole: "sever", Size: 1}
	_, err := w.s.WarmPools.CreateWarmPool(t.Context(), spec)
	checkRefusal(t, err, "server")

	spec.SpareRole = "Server"
	_, spares := w.keep(spec)
	id := w.create(model.ClusterCreateSpec{Name: "demo", Type: "CACHE", DataDiskGB: 3})
	w.checkTaken(id, spares, 1)
	if disks := inProject(w.World, store.Disks, w.Project); len(disks) != 1 || !slices.Equal(disks[0].VMs, spares) {
		t.Errorf("got the disks %+v, want one on the former spare", disks)
	}
	w.Audit()
}

func TestOnlyItsPoolChangesASpare(t *testing.T) {
	w := newSpareWorld(t, 64)
	_, spares := w.keep(spareSpec("worker", 1))
	_, err1 := w.s.VMs.DeleteVM(t.Context(), spares[0])
	_, err2 := w.s.VMs.StopVM(t.Context(), spares[0])
	for _, err := range []error{err1, err2} {
		checkRefusal(t, err, "spare node")
	}
}
