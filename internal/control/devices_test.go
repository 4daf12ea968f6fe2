package control_test

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const a100 = "10de:20b5"

// deviceWorld has the plain hypervisor h1, the hypervisor "gpus" with three devices, and the flavor "gpu" with one.
type deviceWorld struct{ mixedWorld }

func newDeviceWorld(t *testing.T) deviceWorld {
	t.Helper()
	w := deviceWorld{mixedWorld{kindWorld: newKindWorld(t)}}
	facts := sim.DefaultFacts(640, 2560*controltest.GiB, 1<<44)
	facts.Devices = []model.HostDevice{{ID: a100, Count: 3}}
	w.Fleet.AddHost("gpus", facts)
	w.Done(w.s.Hosts.CreateHost(t.Context(), controltest.HostSpec("gpus")))
	w.Done(w.flavor("gpu", model.Devices{"10DE:20B5": 1}))
	return w
}

func (w deviceWorld) flavor(name string, devices model.Devices) (*model.Task, error) {
	cost := []model.QuotaLineItem{{Key: "vm.cpu", Value: 1, Unit: model.UnitCount}, {Key: "vm.memory", Value: 2, Unit: model.UnitGB}}
	return w.s.Tenancy.CreateFlavor(w.T.Context(), model.FlavorCreateSpec{Name: name, Kind: model.FlavorVM, Cost: cost, Devices: devices})
}

func (w deviceWorld) vm(name, flavor string) (*model.Task, error) {
	spec := controltest.VMSpec(w.World, name)
	spec.Flavor = flavor
	return w.s.VMs.CreateVM(w.T.Context(), w.Project, spec)
}

func TestDevicesAreNeverOverbooked(t *testing.T) {
	w, ctx := newDeviceWorld(t), t.Context()
	if plain := controltest.GetVM(w.World, w.Done(w.vm("plain", "cluster-other-vm"))); plain.Host != "h1" {
		t.Errorf("got a VM without devices on %s, want it on h1", plain.Host)
	}
	var created atomic.Int32
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			if _, err := w.vm(fmt.Sprint("racer", i), "gpu"); err == nil {
				created.Add(1)
			} else {
				checkRefusal(t, err, "no available host has the PCI devices")
			}
		})
	}
	if wg.Wait(); created.Load() != 3 {
		t.Fatalf("got %d VMs, want 3", created.Load())
	}
	var holders []*model.VM
	controltest.Await(w.World, store.VMs, "the VMs to be created", func() bool {
		holders, _, _ = store.VMs.List(w.Store, store.Query{Index: "flavor", Value: "gpu"})
		return !slices.ContainsFunc(holders, func(v *model.VM) bool { return v.State != model.VMStopped })
	})
	if got := w.Fleet.Host("gpus").Specs()[0].Devices; got[a100] != 1 {
		t.Errorf("the host got a VM with the devices %v, want one", got)
	}
	w.AuditHosts()
	vm := holders[0].ID
	_, err := w.s.VMs.ResizeVM(ctx, vm, model.VMResizeOperation{Flavor: "cluster-other-vm"})
	checkRefusal(t, err, "a resize cannot change them")
	w.Done(w.s.VMs.StartVM(ctx, vm))
	_, err = w.s.VMs.SuspendVM(ctx, vm)
	checkRefusal(t, err, "cannot be suspended")
	w.Done(w.s.VMs.DeleteVM(ctx, holders[1].ID))
	w.Done(w.vm("heir", "gpu"))
	w.AuditHosts()
}

func TestFlavorWithBadDevices(t *testing.T) {
	w := newDeviceWorld(t)
	for want, devices := range map[string]model.Devices{
		"not a PCI ID": {"a100": 1}, "address of a device": {"0000:3b:00.0": 1}, "listed twice": {a100: 1, "10DE:20B5": 1},
		"at least 1": {a100: 0}, "at most 16": {a100: 9, "10de:2330": 8},
	} {
		_, err := w.flavor("bad", devices)
		checkRefusal(t, err, want)
	}
	task, err := w.flavor("large", model.Devices{a100: 4})
	if w.Done(task, err); len(task.Steps[0].Warnings) != 1 {
		t.Errorf("got the warnings %v, want one that no host has four devices", task.Steps[0].Warnings)
	}
	_, err = w.vm("large", "large")
	_ = controltest.Refused(t, err, model.CodeNoSuchResource)
}

func TestPoolWithDevices(t *testing.T) {
	w, ctx := newDeviceWorld(t), t.Context()
	id := w.create(controltest.ClusterSpec("demo", 0))
	w.Done(w.addPool(id, model.PoolCreateSpec{Name: "training", Flavor: "gpu"}, 2))
	w.checkPlaces(id, "master h1", "worker gpus", "worker gpus")
	_, err := w.s.Pools.ResizePool(ctx, id, "training", model.PoolResizeOperation{Count: new(4)})
	checkRefusal(t, err, "PCI devices")

	w.Done(w.changeVersion(id, w.NewImage(w.s, "newer", controltest.NewerVersion)))
	w.checkPlaces(id, "master h1", "worker gpus", "worker gpus")
	usage := controltest.Fetch(w.World, store.Projects, w.Project).ResourceTicket.Usage
	for _, key := range []string{"vm.device", "vm.device.10de-20b5"} {
		if !slices.Contains(usage, model.QuotaLineItem{Key: key, Value: 2, Unit: model.UnitCount}) {
			t.Errorf("got the usage %v, want 2 of %s", usage, key)
		}
	}
	w.Done(w.s.Clusters.DeleteCluster(ctx, id))
	w.checkPlaces(id)
}

func TestDevicesSelectMachines(t *testing.T) {
	w, ctx := newDeviceWorld(t), t.Context()
	facts := sim.RackFacts(2, 1)
	facts.Sizes[0].Devices = model.Devices{a100: 2}
	w.Fleet.AddHost("rack", facts).AssignFrom("vmnet", "100.64.60.1")
	rack := controltest.HostSpec("rack")
	rack.AvailabilityZone = w.Done(w.s.Hosts.CreateZone(ctx, model.ZoneCreateSpec{Name: "basement"}))
	w.Done(w.s.Hosts.CreateHost(ctx, rack))
	id := w.create(controltest.ClusterSpec("demo", 0))

	w.Done(w.addPool(id, model.PoolCreateSpec{Name: "plain", ZoneID: rack.AvailabilityZone}, 1))
	w.checkPlaces(id, "master h1", "worker rack tower")
	w.Done(w.s.Pools.ResizePool(ctx, id, "plain", model.PoolResizeOperation{Count: new(0)}))
	_, err := w.addPool(id, model.PoolCreateSpec{Name: "training", Flavor: "gpu", ZoneID: rack.AvailabilityZone}, 3)
	checkRefusal(t, err, "no available host")
	w.Done(w.addPool(id, model.PoolCreateSpec{Name: "training", Flavor: "gpu", ZoneID: rack.AvailabilityZone}, 2))
	w.checkPlaces(id, "master h1", "worker rack pizza", "worker rack pizza")
}

func TestSparesWithDevices(t *testing.T) {
	w := newDeviceWorld(t)
	pools := spareWorld{w.World, w.s}
	w.Done(w.flavor("twin", nil))
	spec := spareSpec("worker", 3)
	spec.VMFlavor = "gpu"
	pool, spares := pools.keep(spec)

	cluster := controltest.ClusterSpec("plain", 1)
	cluster.VMFlavor = "twin"
	pools.checkTaken(w.create(cluster), spares, 0)
	id := w.create(controltest.ClusterSpec("demo", 0))
	w.Done(w.addPool(id, model.PoolCreateSpec{Name: "training", Flavor: "gpu"}, 1))
	pools.checkTaken(id, spares, 1)

	w.Done(w.vm("takes-a-device-from-a-spare", "gpu"))
	pools.awaitSpares(pool, 1)
	w.AuditHosts()
}
