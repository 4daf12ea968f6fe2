package vspheretest

import (
	"cmp"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/google/uuid"
	pbmsim "github.com/vmware/govmomi/pbm/simulator"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vapi/rest"
	vapisim "github.com/vmware/govmomi/vapi/simulator"
	"github.com/vmware/govmomi/vapi/tags"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"
)

// The size of each machine and datastore.
const (
	cores, mhz    = 8, 2000
	memory        = 64 << 30
	datastoreSize = 2 << 40
)

// tagging is the state of the simulator's tagging service.
type tagging struct {
	categories map[string]*tags.Category
	tags       map[string]*tags.Tag
	sessions   map[string]*rest.Session
}

func createInventory(s *Server) error {
	o := s.options
	if s.model = simulator.ESX(); !o.ESXi {
		s.model = simulator.VPX()
		s.model.Host, s.model.Cluster, s.model.ClusterHost = 0, cmp.Or(o.Clusters, 1), cmp.Or(o.Machines, 3)
		s.model.ServiceContent.About.InstanceUuid = uuid.NewString()
	}
	s.model.Machine, s.model.Datastore = 0, cmp.Or(o.Datastores, 1)
	s.model.ServiceContent.About.Version = "8.0.3"
	if err := s.model.Create(); err != nil {
		return err
	}
	s.objects = s.model.Map()
	s.datastores = All[*simulator.Datastore](s.objects)
	service := s.model.Service
	service.Listen = &url.URL{User: url.UserPassword(Username, o.Password)}
	service.NewServer().Close() // registers the handlers
	s.objects.SessionManager().ValidLogin = func(login *types.Login) bool {
		return (login.UserName == Username || login.UserName == ReadOnlyUsername) && login.Password == s.options.Password
	}
	if !o.ESXi {
		addServices(s)
	}
	addOverrides(s)
	resize(s)
	return nil
}

func addServices(s *Server) {
	policies := pbmsim.New()
	policies.Handler = func(ctx *simulator.Context, method *simulator.Method) (mo.Reference, types.BaseMethodFault) {
		if method.Name == "PbmCheckRequirements" {
			return s.overrides["AuthorizationManager"], nil
		}
		return nil, nil
	}
	s.model.Service.RegisterSDK(policies)
	patterns, handler := vapisim.New(s.model.Service.Listen, s.objects)
	for _, pattern := range patterns {
		s.model.Service.Handle(pattern, handler)
	}
	// The handler's type is not exported, but its fields are.
	field := func(name string) any { return reflect.ValueOf(handler).Elem().FieldByName(name).Interface() }
	s.tagging = tagging{field("Category").(map[string]*tags.Category), field("Tag").(map[string]*tags.Tag), field("Session").(map[string]*rest.Session)}
}

// resize replaces the simulator's figures, which are tiny and contradict each other.
func resize(s *Server) {
	for _, m := range All[*simulator.HostSystem](s.objects) {
		h := m.Summary.Hardware
		h.NumCpuCores, h.NumCpuThreads, h.CpuMhz, h.MemorySize, h.Uuid = cores, 2*cores, mhz, memory, uuid.NewString()
		m.Summary.ManagementServerIp = ""
		// Since version 7, ESXi rejects forged transmits by default. Machines share the original.
		config := *m.Config
		config.Network = &types.HostNetworkInfo{Vnic: config.Network.Vnic, DnsConfig: config.Network.DnsConfig, Portgroup: []types.HostPortGroup{{Spec: types.HostPortGroupSpec{Name: Network}}}}
		m.Config = &config
		m.Network, m.Datastore = slices.Clone(m.Network), slices.Clone(m.Datastore)
		m.ConfigManager.DateTimeSystem = new(s.objects.Put(&mo.HostDateTimeSystem{}).Reference())
	}
	machines := int64(max(s.model.ClusterHost, 1))
	for _, pool := range All[*simulator.ResourcePool](s.objects) {
		pool.Runtime.Cpu.MaxUsage, pool.Runtime.Memory.MaxUsage = machines*cores*mhz, machines*memory
	}
	for _, cluster := range All[*simulator.ClusterComputeResource](s.objects) {
		cluster.ConfigurationEx.(*types.ClusterConfigInfoEx).DasConfig.Enabled = new(true)
	}
	for _, compute := range All[*mo.ComputeResource](s.objects) {
		compute.Network = s.objects.Get(compute.Host[0]).(*simulator.HostSystem).Network
	}
	for _, ds := range s.datastores {
		ds.Summary.Type, ds.Summary.Capacity, ds.Summary.FreeSpace, s.free[ds.Name] = "VMFS", datastoreSize, datastoreSize, datastoreSize
	}
	for _, group := range All[*simulator.DistributedVirtualPortgroup](s.objects) {
		if strings.Contains(group.Name, "DVUplinks") {
			group.Tag = []types.Tag{{Key: "SYSTEM/DVS.UPLINKPG"}}
		}
	}
}

// All returns the simulator's objects of a type, oldest first.
func All[T mo.Reference](objects *simulator.Registry) (all []T) {
	for _, o := range objects.AllReference(reflect.TypeFor[T]().Elem().Name()) {
		if t, ok := o.(T); ok {
			all = append(all, t)
		}
	}
	slices.SortFunc(all, func(a, b T) int {
		x, y := a.Reference().Value, b.Reference().Value
		return cmp.Or(len(x)-len(y), cmp.Compare(x, y))
	})
	return all
}

func rulesOf(cluster *simulator.ClusterComputeResource) (rules []*types.ClusterAntiAffinityRuleSpec) {
	for _, info := range cluster.ConfigurationEx.(*types.ClusterConfigInfoEx).Rule {
		if rule, ok := info.(*types.ClusterAntiAffinityRuleSpec); ok {
			rules = append(rules, rule)
		}
	}
	return rules
}

// contents describes everything that a driver could leave behind.
func contents(s *Server) (all []string) {
	pathOf := func(e mo.Entity) (full string) {
		for ; e.Entity().Parent != nil; e = s.objects.Get(*e.Entity().Parent).(mo.Entity) {
			full = "/" + e.Entity().Name + full
		}
		return full
	}
	for _, vm := range s.objects.All("VirtualMachine") {
		all = append(all, "vm "+pathOf(vm))
	}
	for _, folder := range s.objects.All("Folder") {
		all = append(all, "folder "+pathOf(folder))
	}
	for _, cluster := range All[*simulator.ClusterComputeResource](s.objects) {
		for _, rule := range rulesOf(cluster) {
			all = append(all, fmt.Sprintf("rule %s with %d VMs", rule.Name, len(rule.Vm)))
		}
	}
	for _, category := range s.tagging.categories {
		all = append(all, "category "+category.Name)
	}
	for _, tag := range s.tagging.tags {
		all = append(all, "tag "+tag.Name)
	}
	for id := range s.leases {
		all = append(all, "lease "+id)
	}
	for _, ds := range s.datastores {
		_ = fs.WalkDir(os.DirFS(ds.Summary.Url), ".", func(name string, _ fs.DirEntry, _ error) error {
			if name != "pleiad-disks" { // the driver keeps this directory on purpose
				all = append(all, fmt.Sprintf("file [%s] %s", ds.Name, name))
			}
			return nil
		})
	}
	slices.Sort(all)
	return all
}
