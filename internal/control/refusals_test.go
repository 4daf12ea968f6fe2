package control_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// An invalid or unsatisfiable cluster request is rejected immediately and changes nothing.
func TestClusterRefusals(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.Host("h2", 64*controltest.GiB, map[string]int64{ledger.InotifyLimit: 2 * ledger.InotifyPerNode})
	w.SetUp(s, []model.QuotaLineItem{
		{Key: "vm.memory", Value: 4095, Unit: model.UnitMB}, {Key: "vm", Value: 200, Unit: model.UnitCount}, {Key: "vm.cpu", Value: 700, Unit: model.UnitCount},
	}, "h1", "h2")
	ctx := tasks.ForStaff(t.Context())
	w.Done(s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor("tiny", 1.0/1024)))
	w.Done(s.Tenancy.CreateFlavor(ctx, model.FlavorCreateSpec{Name: "monster", Kind: model.FlavorVM, Cost: []model.QuotaLineItem{
		{Key: "vm.cpu", Value: 600, Unit: model.UnitCount}, {Key: "vm.memory", Value: 1, Unit: model.UnitMB}}}))
	w.Done(s.Tenancy.CreateFlavor(ctx, model.FlavorCreateSpec{Name: "many-cpus", Kind: model.FlavorVM, Cost: []model.QuotaLineItem{
		{Key: "vm.cpu", Value: 701, Unit: model.UnitCount}, {Key: "vm.memory", Value: 5, Unit: model.UnitGB}}}))
	small := w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "small", PortGroups: model.PortGroups{Names: []string{"vmnet"}},
		CIDR: "100.65.0.0/29", Gateway: "100.65.0.1", RangeStart: "100.65.0.1", RangeEnd: "100.65.0.3"}))
	dhcp := w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "dhcp", PortGroups: model.PortGroups{Names: []string{"vmnet"}}}))
	elsewhere := w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "elsewhere", PortGroups: model.PortGroups{Names: []string{"other"}}, CIDR: "100.66.0.0/24"}))
	w.Done(s.Clusters.CreateCluster(ctx, w.Project, func() model.ClusterCreateSpec {
		c := controltest.ClusterSpec("taken", 0)
		c.VMFlavor = "tiny"
		return c
	}()))
	before, tasks := w.Dump(), controltest.CountTasks(w)

	count := func(n int) *int { return &n }
	for name, c := range map[string]struct {
		change   func(*model.ClusterCreateSpec)
		code     model.Code
		wantText []string // parts of the message
		data     map[string]string
	}{
		"quota exceeded by one MB": {
			func(c *model.ClusterCreateSpec) { c.WorkerCount = count(2) }, // 2 GB + 2 × 1 GB, and 1 MB is in use
			model.CodeQuotaError,
			[]string{"vm.memory needs 4097 MB", "limit is 4095 MB", "1 MB in use", "4 GB requested"},
			map[string]string{"key": "vm.memory", "limit": "4095 MB", "usage": "1 MB", "newUsage": "4097 MB"},
		},
		"several quota keys exceeded": {
			func(c *model.ClusterCreateSpec) { c.VMFlavor, c.WorkerCount = "many-cpus", count(0) },
			model.CodeQuotaError, []string{"vm.cpu needs 702", "vm.memory needs"}, map[string]string{"keys": "vm.cpu,vm.memory"},
		},
		"invalid gateway": {
			func(c *model.ClusterCreateSpec) {
				c.ExtendedProperties = map[string]string{"gateway": "router.example"}
			},
			model.CodeInvalidEntity, []string{"extendedProperties.gateway must be an IPv4 address"}, nil,
		},
		"flavor that fits no host": {
			func(c *model.ClusterCreateSpec) { c.VMFlavor, c.WorkerCount = "monster", count(0) },
			model.CodeNotEnoughCPU, []string{"none of 2 hosts can take", "600 vCPU"}, nil,
		},
		"subnet without free addresses": {
			func(c *model.ClusterCreateSpec) { c.SubnetID, c.VMFlavor, c.WorkerCount = small, "tiny", count(2) },
			model.CodeInsufficientCapacity, []string{"subnet small has 2 free addresses of 2", "and 4 are needed"},
			map[string]string{"free": "2", "needed": "4"},
		},
		"subnet without addresses": {
			func(c *model.ClusterCreateSpec) { c.SubnetID = dhcp },
			model.CodeInvalidNetworkConfig, []string{"subnet dhcp has no range"}, nil,
		},
		"subnet on no host": {
			func(c *model.ClusterCreateSpec) { c.SubnetID, c.VMFlavor = elsewhere, "tiny" },
			model.CodeNoSuchResource, []string{"no network other"}, nil,
		},
		"pod range overlaps subnet": {
			func(c *model.ClusterCreateSpec) { c.PodCIDR = "100.64.0.0/16" },
			model.CodeInvalidNetworkConfig, []string{"100.64.0.0/18", "100.64.0.0/16", "overlap"}, nil,
		},
		"service range overlaps subnet": {
			func(c *model.ClusterCreateSpec) { c.ServiceCIDR = "100.64.0.0/20" },
			model.CodeInvalidNetworkConfig, []string{"100.64.0.0/18", "serviceCidr", "100.64.0.0/20", "overlap"}, nil,
		},
		"service range overlaps pod range": {
			func(c *model.ClusterCreateSpec) { c.PodCIDR, c.ServiceCIDR = "10.0.0.0/8", "10.96.0.0/12" },
			model.CodeInvalidNetworkConfig, []string{"podCidr 10.0.0.0/8", "serviceCidr 10.96.0.0/12", "overlap"}, nil,
		},
		"control plane of 0": {
			func(c *model.ClusterCreateSpec) { c.ControlPlaneCount = count(0) }, model.CodeInvalidEntity, []string{"1 or more", "was 0"}, nil,
		},
		"control plane of 2": {
			func(c *model.ClusterCreateSpec) { c.ControlPlaneCount = count(2) }, model.CodeInvalidEntity, []string{"1, 3 or 5 nodes (was 2)"}, nil,
		},
		"control plane of 4": {
			func(c *model.ClusterCreateSpec) { c.ControlPlaneCount = count(4) }, model.CodeInvalidEntity, []string{"1, 3 or 5 nodes (was 4)"}, nil,
		},
		"1001 workers": {
			func(c *model.ClusterCreateSpec) { c.WorkerCount = count(1001) }, model.CodeInvalidEntity, []string{"0 to 1000 (was 1001)"}, nil,
		},
		"-1 workers": {
			func(c *model.ClusterCreateSpec) { c.WorkerCount = count(-1) }, model.CodeInvalidEntity, []string{"0 to 1000 (was -1)"}, nil,
		},
		"unknown type": {
			func(c *model.ClusterCreateSpec) { c.Type = "BEOWULF" }, model.CodeInvalidEntity, []string{"KUBERNETES", `"BEOWULF"`}, nil,
		},
		"unknown version": {
			func(c *model.ClusterCreateSpec) { c.Version = "v0.0.1" }, model.CodeInvalidEntity, []string{`"v0.0.1"`, controltest.Version}, nil,
		},
		"unknown flavor": {
			func(c *model.ClusterCreateSpec) { c.VMFlavor = "nothing" }, model.CodeFlavorNotFound, []string{`"nothing"`, "master"}, nil,
		},
		"unknown subnet": {
			func(c *model.ClusterCreateSpec) { c.SubnetID = "nowhere" }, model.CodeNetworkNotFound, []string{`"nowhere"`}, nil,
		},
		"unknown image": {
			func(c *model.ClusterCreateSpec) { c.ImageID = "nothing" }, model.CodeImageNotFound, []string{`"nothing"`}, nil,
		},
		"bad name":   {func(c *model.ClusterCreateSpec) { c.Name = "1" }, model.CodeInvalidEntity, []string{"name must"}, nil},
		"taken name": {func(c *model.ClusterCreateSpec) { c.Name, c.VMFlavor = "taken", "tiny" }, model.CodeNameTaken, []string{"the name is taken"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			spec := controltest.ClusterSpec("demo", 1)
			c.change(&spec)
			_, err := s.Clusters.CreateCluster(ctx, w.Project, spec)
			e := controltest.Refused(t, err, c.code)
			for _, part := range c.wantText {
				if !strings.Contains(e.Message, part) {
					t.Errorf("got message %q, want it to contain %q", e.Message, part)
				}
			}
			for k, v := range c.data {
				if e.Data[k] != v {
					t.Errorf("error data %s: got %q, want %q", k, e.Data[k], v)
				}
			}
			controltest.Same(t, before, w.Dump())
			if n := controltest.CountTasks(w); n != tasks {
				t.Errorf("got %d new tasks, want 0", n-tasks)
			}
		})
	}

	t.Run("unknown project", func(t *testing.T) {
		_, err := s.Clusters.CreateCluster(ctx, "nothing", controltest.ClusterSpec("demo", 1))
		controltest.Refused(t, err, model.CodeProjectNotFound)
		controltest.Same(t, before, w.Dump())
	})
	t.Run("type not enabled", func(t *testing.T) {
		w.Done(s.Clusters.DisableClusterType(ctx, model.ClusterConfigurationSpec{Type: "kubernetes"}))
		_, err := s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1))
		controltest.Refused(t, err, model.CodeClusterTypeNotConfigured)
		_, err = s.Clusters.DisableClusterType(ctx, model.ClusterConfigurationSpec{Type: "kubernetes"})
		controltest.Refused(t, err, model.CodeClusterTypeNotConfigured)
	})
}

// A host's kernel limits cap its node count, even if it has free memory.
func TestHostLimitsBoundNodes(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.Host("h1", 64*controltest.GiB, map[string]int64{ledger.InotifyLimit: 2*ledger.InotifyPerNode + 5})
	w.SetUp(s, controltest.Memory(100), "h1")
	_, err := s.Clusters.CreateCluster(tasks.ForStaff(t.Context()), w.Project, controltest.ClusterSpec("demo", 2))
	if e := controltest.Refused(t, err, model.CodeHostLimits); !strings.Contains(e.Message, ledger.InotifyLimit) || e.Action == "" {
		t.Errorf("got %v, want it to name %s and an action", e, ledger.InotifyLimit)
	}
	w.AuditHosts()
	w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1)))
	_, err = s.Clusters.CreateCluster(tasks.ForStaff(t.Context()), w.Project, controltest.ClusterSpec("more", 0))
	controltest.Refused(t, err, model.CodeHostLimits)
}

// Exactly one of several concurrent requests for a cluster name succeeds and is charged.
func TestConcurrentClustersWithSameName(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(100), "h1", "h2")
	var wg sync.WaitGroup
	var won atomic.Pointer[model.Task]
	for range 32 {
		wg.Go(func() {
			task, err := s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1))
			switch {
			case err == nil && !won.CompareAndSwap(nil, task):
				t.Error("more than one request succeeded, want exactly one")
			case err != nil && !errors.Is(err, model.ErrorOf(model.CodeNameTaken)):
				t.Errorf("got %v, want NameTaken", err)
			}
		})
	}
	wg.Wait()
	if won.Load() == nil {
		t.Fatal("no request succeeded, want exactly one")
	}
	w.Done(won.Load(), nil)
	w.AuditHosts()
}

// An object cannot be deleted while it has children or is in use.
func TestDeletionRefusals(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	ctx := tasks.ForStaff(t.Context())
	zone := w.Done(s.Hosts.CreateZone(ctx, model.ZoneCreateSpec{Name: "zone"}))
	w.Host("h1", 64*controltest.GiB, nil)
	spec := controltest.HostSpec("h1")
	spec.AvailabilityZone = zone
	host := w.Done(s.Hosts.CreateHost(ctx, spec))
	w.SetUp(s, controltest.Memory(10))
	cluster := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	disk, err := store.Flavors.Find(w.Store, "name", store.Key(model.FlavorEphemeralDisk, nodespec.DefaultDiskFlavor))
	if err != nil {
		t.Fatal(err)
	}
	before, tasks := w.Dump(), controltest.CountTasks(w)

	type deletion func(context.Context, string) (*model.Task, error)
	for name, c := range map[string]struct {
		del  deletion
		id   string
		code model.Code
	}{
		"tenant with a project":  {s.Tenancy.DeleteTenant, w.Tenant, model.CodeContainerNotEmpty},
		"ticket with a project":  {s.Tenancy.DeleteResourceTicket, w.Ticket, model.CodeContainerNotEmpty},
		"project with a cluster": {s.Tenancy.DeleteProject, w.Project, model.CodeContainerNotEmpty},
		"enabled image":          {s.Images.DeleteImage, w.Image, model.CodeInvalidImageState},
		"flavor of a VM":         {s.Tenancy.DeleteFlavor, w.Master, model.CodeFlavorInUse},
		"flavor of a disk":       {s.Tenancy.DeleteFlavor, disk.ID, model.CodeFlavorInUse},
		"subnet with nodes":      {s.Subnets.DeleteSubnet, w.Subnet, model.CodeContainerNotEmpty},
		"zone with a host":       {s.Hosts.DeleteZone, zone, model.CodeContainerNotEmpty},
		"host with VMs":          {s.Hosts.DeleteHost, host, model.CodeHostHasVMs},
		"unknown tenant":         {s.Tenancy.DeleteTenant, "x", model.CodeTenantNotFound},
		"unknown ticket":         {s.Tenancy.DeleteResourceTicket, "x", model.CodeResourceTicketNotFound},
		"unknown project":        {s.Tenancy.DeleteProject, "x", model.CodeProjectNotFound},
		"unknown image":          {s.Images.DeleteImage, "x", model.CodeImageNotFound},
		"unknown flavor":         {s.Tenancy.DeleteFlavor, "x", model.CodeFlavorNotFound},
		"unknown subnet":         {s.Subnets.DeleteSubnet, "x", model.CodeNetworkNotFound},
		"unknown zone":           {s.Hosts.DeleteZone, "x", model.CodeAvailabilityZoneNotFound},
		"unknown host":           {s.Hosts.DeleteHost, "x", model.CodeHostNotFound},
		"unknown cluster":        {s.Clusters.DeleteCluster, "x", model.CodeClusterNotFound},
		"very long ID":           {s.Clusters.DeleteCluster, strings.Repeat("x", 10_000), model.CodeClusterNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := c.del(ctx, c.id)
			e := controltest.Refused(t, err, c.code)
			if len(e.Message) > 300 {
				t.Errorf("got a message of %d bytes, want at most 300", len(e.Message))
			}
			if c.code == model.CodeContainerNotEmpty && strings.Contains(e.Message, c.id) {
				t.Errorf("got %q, want the object's name instead of its id", e.Message)
			}
			controltest.Same(t, before, w.Dump())
			if n := controltest.CountTasks(w); n != tasks {
				t.Errorf("got %d new tasks, want 0", n-tasks)
			}
		})
	}

	w.Done(s.Clusters.DisableClusterType(ctx, model.ClusterConfigurationSpec{Type: "KUBERNETES"}))
	_, err = s.Images.DeleteImage(ctx, w.Image)
	controltest.Refused(t, err, model.CodeContainerNotEmpty)

	// Deleting in dependency order succeeds.
	for _, c := range []struct {
		del deletion
		id  string
	}{
		{s.Clusters.DeleteCluster, cluster}, {s.Tenancy.DeleteProject, w.Project}, {s.Tenancy.DeleteResourceTicket, w.Ticket}, {s.Tenancy.DeleteTenant, w.Tenant},
		{s.Images.DeleteImage, w.Image}, {s.Tenancy.DeleteFlavor, w.Master}, {s.Tenancy.DeleteFlavor, w.Worker}, {s.Tenancy.DeleteFlavor, disk.ID},
		{s.Subnets.DeleteSubnet, w.Subnet}, {s.Hosts.DeleteHost, host}, {s.Hosts.DeleteZone, zone},
	} {
		w.Done(c.del(ctx, c.id))
	}
	for key := range w.Dump() {
		if !strings.HasPrefix(key, "deployments/") {
			t.Errorf("%s was not deleted", key)
		}
	}
	if left := w.Fleet.Host("h1").Images(); len(left) > 0 {
		t.Errorf("got images %v on the host, want none", left)
	}
	if open := w.Unfinished(); open != "" {
		t.Errorf("got unfinished tasks %s, want none", open)
	}
}

// An invalid upload is rejected and changes nothing.
func TestImageRefusals(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	ctx := tasks.ForStaff(t.Context())
	before, image := w.Dump(), controltest.NodeImage(t)
	for name, c := range map[string]struct {
		name, replication string
		body              []byte
		code              model.Code
	}{
		"not an image": {"image", "EAGER", []byte("hello"), model.CodeUnsupportedImageFileType},
		"truncated":    {"image", "EAGER", image[:len(image)/2], model.CodeImageUploadError},
		"bad name":     {"../image", "EAGER", image, model.CodeInvalidEntity},
		"bad setting":  {"image", "SOON", image, model.CodeInvalidEntity},
	} {
		_, err := s.Images.CreateImage(ctx, c.name, c.replication, bytes.NewReader(c.body))
		if e := model.AsError(err); e.Code != c.code {
			t.Errorf("%s: got %v, want %s", name, err, c.code)
		}
		controltest.Same(t, before, w.Dump())
	}
	for range 2 { // image names need not be unique
		id := w.Done(s.Images.CreateImage(ctx, "image", "ON_DEMAND", bytes.NewReader(image)))
		if _, err := w.Files.Describe(id); err != nil {
			t.Errorf("reading the image file: %v", err)
		}
	}
}

func TestRefusalListsAllUnmetRequirements(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(6), "h1")
	ctx := tasks.ForStaff(t.Context())
	small := w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "small", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.64.200.0/29"}))
	spec := controltest.ClusterSpec("demo", 100)
	spec.SubnetID = small
	_, err := s.Clusters.CreateCluster(ctx, w.Project, spec)
	e := controltest.Refused(t, err, model.CodeQuotaError)
	for _, wantText := range []string{"3 requirements are not met: (1)", "vm.memory", "(2) ", "not have enough memory", "(3) subnet small has 6 free addresses of 6"} {
		if !strings.Contains(e.Message, wantText) {
			t.Errorf("got message %q, want it to contain %q", e.Message, wantText)
		}
	}
	if e.Data["lacks"] != "QuotaError,NotEnoughMemoryResource,InsufficientCapacity" || e.Data["newUsage"] == "" || e.Data["needed"] != "102" {
		t.Errorf("got error data %v, want quota, memory and address shortages with their amounts", e.Data)
	}
	spec.WorkerFlavor, spec.ControlPlaneFlavor = "giant", "dwarf"
	_, err = s.Clusters.CreateCluster(ctx, w.Project, spec)
	if e := controltest.Refused(t, err, model.CodeFlavorNotFound); e.Data["lacks"] != "FlavorNotFound,FlavorNotFound,InsufficientCapacity" {
		t.Errorf("got %q with data %v, want two missing flavors and an address shortage", e.Message, e.Data)
	}
	spec = controltest.ClusterSpec("demo", 1)
	spec.SubnetID = small
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, spec))
	_, err = s.Clusters.ResizeCluster(ctx, id, controltest.Workers(100))
	if e := controltest.Refused(t, err, model.CodeQuotaError); e.Data["lacks"] != "QuotaError,NotEnoughMemoryResource,InsufficientCapacity" {
		t.Errorf("got %q with data %v, want quota, memory and address shortages", e.Message, e.Data)
	}
}

// Strict anti-affinity places the nodes of a role on separate hosts, and rejects the request if there
// are too few hosts.
func TestStrictAntiAffinity(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1", "h2")
	ctx := tasks.ForStaff(t.Context())
	spec := controltest.ClusterSpec("demo", 3)
	spec.AntiAffinity = model.StrictAntiAffinity
	_, err := s.Clusters.CreateCluster(ctx, w.Project, spec)
	controltest.Refused(t, err, model.CodeUnfulfillableAffinities)
	*spec.WorkerCount = 2
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, spec))
	hosts := map[string]int{}
	for _, v := range controltest.ListNodes(w, id) {
		if v.Role == "worker" {
			hosts[v.Host]++
		}
	}
	if len(hosts) != 2 {
		t.Errorf("got workers by host %v, want 2 hosts", hosts)
	}
	_, err = s.Clusters.ResizeCluster(ctx, id, controltest.Workers(3))
	controltest.Refused(t, err, model.CodeUnfulfillableAffinities)
}
