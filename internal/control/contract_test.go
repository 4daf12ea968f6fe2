package control_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// mixedWorld has the hypervisor h1 and the machines "rack" in the default subnet, and the host "cloud" in its own.
type mixedWorld struct {
	*kindWorld
	rackZone, cloudSubnet string
}

func newMixedWorld(t *testing.T) mixedWorld {
	t.Helper()
	w, ctx := mixedWorld{kindWorld: newKindWorld(t)}, t.Context()
	w.Done(w.s.Tenancy.CreateFlavor(ctx, controltest.PersistentFlavor))
	w.rackZone = w.Done(w.s.Hosts.CreateZone(ctx, model.ZoneCreateSpec{Name: "basement"}))
	w.Fleet.AddHost("rack", sim.RackFacts(2, 1)).AssignFrom("vmnet", "100.64.60.1")
	rack := controltest.HostSpec("rack")
	rack.AvailabilityZone = w.rackZone
	w.Done(w.s.Hosts.CreateHost(ctx, rack))

	cloud := sim.CloudFacts(4, 64*controltest.GiB, 1<<40)
	cloud.Networks = []string{"vpc"}
	w.Fleet.AddHost("cloud", cloud).AssignFrom("vpc", "100.65.0.100")
	w.Done(w.s.Hosts.CreateHost(ctx, controltest.HostSpec("cloud")))
	w.cloudSubnet = w.subnet("vpc", "100.65.0.0/24", func(s *model.SubnetCreateSpec) { s.RangeStart, s.RangeEnd = "100.65.0.2", "100.65.0.3" })
	return w
}

func (w mixedWorld) subnet(network, cidr string, change func(*model.SubnetCreateSpec)) string {
	w.T.Helper()
	spec := model.SubnetCreateSpec{Name: network, PortGroups: model.PortGroups{Names: []string{network}}, CIDR: cidr, Gateway: strings.Replace(cidr, "0/24", "1", 1)}
	change(&spec)
	return w.Done(w.s.Subnets.CreateSubnet(w.T.Context(), spec))
}

func (w mixedWorld) addPool(cluster string, spec model.PoolCreateSpec, count int) (*model.Task, error) {
	spec.Count = &count
	return w.s.Pools.CreatePool(w.T.Context(), cluster, spec)
}

func (w mixedWorld) cloudVM(name string) (*model.Task, error) {
	spec := controltest.VMSpec(w.World, name)
	spec.Subnets = []string{w.cloudSubnet}
	return w.s.VMs.CreateVM(w.T.Context(), w.Project, spec)
}

// checkPlaces compares the host and the size of each of a cluster's nodes.
func (w mixedWorld) checkPlaces(cluster string, want ...string) {
	w.T.Helper()
	var got []string
	for _, v := range controltest.ListNodes(w.World, cluster) {
		got = append(got, strings.TrimSpace(fmt.Sprint(v.Role, " ", v.Host, " ", v.Size)))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		w.T.Errorf("got the nodes %q, want %q", got, want)
	}
	w.AuditHosts()
}

func filesOf(steps ...plan.Step) (text string) {
	for _, step := range steps {
		for _, f := range step.Files {
			text += string(f.Content)
		}
	}
	return text
}

func TestClusterMixesHosts(t *testing.T) {
	w, ctx := newMixedWorld(t), t.Context()
	w.Nodes.Do = func(_ context.Context, _ bootstrap.Bootstrap, step plan.Step) error {
		if strings.Contains(fmt.Sprint(step.Command, step.Probe)+filesOf(step), "invalid IP") {
			t.Errorf("got an invalid address in step %s", step.ID)
		}
		return nil
	}
	id := w.create(controltest.ClusterSpec("demo", 1))
	w.Done(w.addPool(id, model.PoolCreateSpec{Name: "metal", ZoneID: w.rackZone}, 3))
	w.Done(w.addPool(id, model.PoolCreateSpec{Name: "far", SubnetID: w.cloudSubnet}, 3))
	places := []string{"master h1", "worker cloud small", "worker cloud small", "worker cloud small", "worker h1", "worker rack pizza", "worker rack pizza", "worker rack tower"}
	w.checkPlaces(id, places...)
	for _, v := range controltest.ListNodes(w.World, id) {
		files := filesOf(controltest.Fetch(w.World, nodes.Plans, v.ID).Steps...)
		address, far := v.Networks[0].IPAddress, v.Host == "cloud"
		if !strings.Contains(files, address) || strings.HasPrefix(address, "100.65.0.10") != far {
			t.Errorf("got the address %s for %s on %s, want the host's own, also in the plan", address, v.Name, v.Host)
		}
		if excluded := strings.Contains(files, "exclude-from-external-load-balancers=no-floating-address"); excluded != far {
			t.Errorf("%s on %s: got excluded from load balancers %t, want %t", v.Name, v.Host, excluded, far)
		}
	}

	_, err := w.s.Pools.ResizePool(ctx, id, "metal", model.PoolResizeOperation{Count: new(4)})
	checkRefusal(t, err, "no available host has enough capacity")
	_, err = w.s.Subnets.DeleteSubnet(ctx, w.cloudSubnet)
	_ = controltest.Refused(t, err, model.CodeContainerNotEmpty)

	w.Done(w.s.Pools.ResizePool(ctx, id, "metal", model.PoolResizeOperation{Count: new(2)}))
	w.Done(w.changeVersion(id, w.NewImage(w.s, "newer", controltest.NewerVersion)))
	w.AuditHosts()
	w.Done(w.s.Clusters.DeleteCluster(ctx, id))
	w.checkPlaces(id)
	if left := w.Fleet.Host("cloud").Assigned() + w.Fleet.Host("rack").Assigned(); left != 0 {
		t.Errorf("got %d VMs with addresses on the hosts, want none", left)
	}
}

// The founders' certificates and plans must have each other's addresses, however late these come.
func TestControlPlaneWaitsForAssignedAddresses(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	w.Fleet.AddHost("rack", sim.RackFacts(8, 0)).AssignFrom("vmnet", "100.64.60.1")
	s := w.Start()
	w.SetUp(s, controltest.Memory(100), "rack")
	var calls atomic.Int32
	last := make(chan struct{})
	w.SetHook(func(ctx context.Context, c sim.Call, m sim.Moment) error {
		if c.Op == "AssignAddresses" && m == sim.After && calls.Add(1) == 3 {
			select {
			case <-last:
			case <-ctx.Done():
			}
			return model.Errorf(model.CodeHypervisorError, "the answer was lost")
		}
		return nil
	})
	task, err := s.Clusters.CreateCluster(t.Context(), w.Project, controltest.WithMasters("demo", 3, 0))
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, nodes.Reports, "two nodes to report", func() bool { return len(controltest.Records(w, w.Store)["reports"]) == 2 })
	if got := controltest.Records(w, w.Store)["plans"]; len(got) > 0 {
		t.Errorf("got plans for %v, want none while a founder has no address", got)
	}
	close(last)
	w.Done(task, nil)
	w.AuditHosts()
	if got := w.Fleet.Host("rack").Assigned(); got != 3 {
		t.Errorf("got addresses for %d VMs, want 3", got)
	}
}

func TestMissingCapabilitiesAreRefusedEarly(t *testing.T) {
	w, ctx := newMixedWorld(t), t.Context()
	vm := w.Done(w.cloudVM("box"))
	disk := w.Done(w.s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpecOn("h1", 1)))
	w.Done(w.upload("CACHE", "v1.0.0", cache, "}}]", "}}, {name: copy, group: workers, count: 0, ports: [6379], disk: {path: /data, sizeGb: 1}}]"))
	db := w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE"})
	inCloud := controltest.ClusterSpec("demo", 1)
	inCloud.SubnetID = w.cloudSubnet
	before := w.Dump()
	for want, request := range map[string]func() (*model.Task, error){
		"demo-master-0 needs floating addresses": func() (*model.Task, error) { return w.s.Clusters.CreateCluster(ctx, w.Project, inCloud) },
		"db-metal-0 needs disks": func() (*model.Task, error) {
			return w.addPool(db, model.PoolCreateSpec{Name: "metal", ZoneID: w.rackZone}, 1)
		},
		"data needs disks": func() (*model.Task, error) {
			return w.s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpecOn("rack", 1))
		},
		"on-rack needs standalone VMs": func() (*model.Task, error) {
			return w.s.VMs.CreateVM(ctx, w.Project, controltest.VMSpecOn(w.World, "rack"))
		},
		"cloud does not support suspending VMs; stop the VM": func() (*model.Task, error) { return w.s.VMs.SuspendVM(ctx, vm) },
		"cloud does not support resizing": func() (*model.Task, error) {
			return w.s.VMs.ResizeVM(ctx, vm, model.VMResizeOperation{Flavor: "cluster-master-vm"})
		},
		"cloud does not support images": func() (*model.Task, error) {
			return w.s.VMs.ImageOfVM(ctx, vm, model.ImageCreateSpec{Name: "copy", ReplicationType: "EAGER"})
		},
		"cloud does not support moving disks": func() (*model.Task, error) { return w.s.VMs.AttachDisk(ctx, vm, model.VMDiskOperation{DiskID: disk}) },
		"cannot be overcommitted": func() (*model.Task, error) {
			return w.s.Hosts.UpdateHost(ctx, controltest.GetVM(w.World, vm).HostID, model.HostUpdateSpec{CPUOvercommit: new(2.0)})
		},
	} {
		_, err := request()
		checkRefusal(t, err, want)
		if code := model.AsError(err).Code; code != model.CodeUnsupported {
			t.Errorf("%s: got the code %s, want Unsupported", want, code)
		}
	}
	controltest.Same(t, before, w.Dump())
}

// The cloud's subnet has a range of two addresses, and its quota four CPUs.
func TestQuotaOfHostIsNotOvercommitted(t *testing.T) {
	w := newMixedWorld(t)
	for i := range 4 {
		v := controltest.GetVM(w.World, w.Done(w.cloudVM(fmt.Sprint("box", i))))
		if v.Size != "small" || v.Reserved.Memory != 2*controltest.GiB || v.Networks[0].IPAddress != fmt.Sprint("100.65.0.", 100+i) {
			t.Errorf("got %+v, want a small machine with the host's next address", v)
		}
	}
	_, err := w.cloudVM("one-more")
	_ = controltest.Refused(t, err, model.CodeInsufficientCapacity)
	w.AuditHosts()
}

func TestWrongAssignedAddressesAreNamed(t *testing.T) {
	w := newMixedWorld(t)
	box := w.Done(w.s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w.World, "box")))
	taken := controltest.GetVM(w.World, box).Networks[0].IPAddress
	id := w.create(controltest.ClusterSpec("demo", 1))
	for first, want := range map[string]string{"192.0.2.7": "which is not in subnet net", taken: "which Pleiad has already given out"} {
		w.Fleet.Host("rack").AssignFrom("vmnet", first)
		task := w.Finished(w.addPool(id, model.PoolCreateSpec{Name: "metal", ZoneID: w.rackZone}, 1))
		if got := controltest.Describe(task); task.State != model.TaskError || !strings.Contains(got, want) {
			t.Errorf("got\n%s\nwant an error with %q", got, want)
		}
		w.Done(w.s.Pools.DeletePool(t.Context(), id, "metal", false))
		w.AuditHosts()
	}
}

func TestSparesOnFixedSizes(t *testing.T) {
	t.Parallel()
	w := spareWorld{World: controltest.New(t, nil)}
	w.Fleet.AddHost("rack", sim.RackFacts(3, 0)).AssignFrom("vmnet", "100.64.60.1")
	w.s = w.Start()
	w.SetUp(w.s, controltest.Memory(100), "rack")
	_, spares := w.keep(spareSpec("worker", 3))
	w.checkTaken(w.create(controltest.ClusterSpec("demo", 0)), spares, 0) // a spare gives way to the master
	id := inProject(w.World, store.Clusters, w.Project)[0].ID
	w.Done(w.s.Clusters.ResizeCluster(t.Context(), id, controltest.Workers(2)))
	w.checkTaken(id, spares, 2)
	w.AuditHosts()
}

func TestUnfitPoolSubnetsAreRefused(t *testing.T) {
	w := newMixedWorld(t)
	w.Done(w.upload("CACHE", "v1.0.0", cache, "cache ping", "cache ping $PLEIAD_SUBNET", "}}]", "}}, {name: copy, group: workers, count: 0, ports: [6379]}]"))
	db, id := w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE"}), w.create(controltest.ClusterSpec("demo", 1))
	_, err := w.addPool(db, model.PoolCreateSpec{Name: "far", SubnetID: w.cloudSubnet}, 0)
	checkRefusal(t, err, "do not support a pool in another subnet")

	other := w.Done(w.s.Tenancy.CreateTenant(t.Context(), model.TenantCreateSpec{Name: "other"}))
	for want, subnet := range map[string]string{
		"has no subnet":  w.subnet("theirs", "100.66.0.0/24", func(s *model.SubnetCreateSpec) { s.TenantID = other }),
		"has no gateway": w.subnet("island", "100.67.0.0/24", func(s *model.SubnetCreateSpec) { s.Gateway = "" }),
		"MTUs differ":    w.subnet("narrow", "100.68.0.0/24", func(s *model.SubnetCreateSpec) { s.MTU = 1400 }),
		"of subnet net":  w.subnet("twin", "100.64.1.0/24", func(*model.SubnetCreateSpec) {}),
		"podCidr":        w.subnet("pods", strings.Split(controltest.GetCluster(w.World, id).PodCIDR, "/")[0]+"/24", func(*model.SubnetCreateSpec) {}),
	} {
		_, err := w.addPool(id, model.PoolCreateSpec{Name: "far", SubnetID: subnet}, 0)
		checkRefusal(t, err, want)
	}
}

func TestHostAssignsOnlyMACs(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	facts := sim.RackFacts(4, 0)
	facts.AssignsAddresses, facts.AssignsMACs = false, true
	rack := w.Fleet.AddHost("rack", facts)
	s := w.Start()
	w.SetUp(s, controltest.Memory(100), "rack")
	id := w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, controltest.ClusterSpec("demo", 2)))
	subnet := controltest.Fetch(w, store.Subnets, w.Subnet)
	for _, spec := range rack.Specs() {
		n := spec.Networks[0]
		told, err := bootstrap.ParseUserData(spec.UserData)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(n.MACAddress, "0e:") || !ledger.InRange(subnet, n.IPAddress) || told.Network[0].MACAddress != n.MACAddress {
			t.Errorf("got %+v, want the host's MAC address, also in the user data, and an IP address of the subnet's range", n)
		}
	}
	w.AuditHosts()
	w.Done(s.Clusters.DeleteCluster(t.Context(), id))
	w.AuditHosts()
}

// Without a hint from the scheduler, a volume must not end up where only the control plane can use it.
func TestVolumeIsCreatedForTheWorkers(t *testing.T) {
	for name, change := range map[string]func(*model.HostFacts){
		"another hypervisor": func(f *model.HostFacts) { f.Isolation = model.IsolationVM },
		"disks that stay":    func(f *model.HostFacts) { f.Unsupported = []model.Capability{model.CapabilityDiskMoves} },
	} {
		t.Run(name, func(t *testing.T) {
			w := mixedWorld{kindWorld: newKindWorld(t)}
			id := w.create(controltest.ClusterSpec("demo", 0))
			checkHost := func(name, want string) {
				t.Helper()
				volume, err := w.s.Volumes.Create(t.Context(), controltest.Fetch(w.World, store.Clusters, id),
					model.VolumeCreateSpec{Name: name, CapacityGB: 1})
				if err != nil {
					t.Fatal(err)
				}
				if got := controltest.Fetch(w.World, store.Disks, volume.ID).Host; got != want {
					t.Errorf("got volume %s on %s, want it on %s", name, got, want)
				}
			}
			checkHost("alone", "h1")

			facts := sim.DefaultFacts(4, 16*controltest.GiB, 100*controltest.GiB)
			change(&facts)
			w.Fleet.AddHost("annex", facts)
			annex := controltest.HostSpec("annex")
			annex.AvailabilityZone = w.Done(w.s.Hosts.CreateZone(t.Context(), model.ZoneCreateSpec{Name: "annex"}))
			w.Done(w.s.Hosts.CreateHost(t.Context(), annex))
			w.Done(w.addPool(id, model.PoolCreateSpec{Name: "far", ZoneID: annex.AvailabilityZone}, 1))
			for _, name := range []string{"a", "b", "c"} {
				checkHost(name, "annex")
			}
		})
	}
}
