package vsphere

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/vmware/govmomi/pbm"
	pbmtypes "github.com/vmware/govmomi/pbm/types"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/model"
)

// resourcesMaxAge limits how stale the resources can be when many VMs are created at once.
const resourcesMaxAge = 5 * time.Second

// resources is what a host can use at one time. It is read-only.
type resources struct {
	read       time.Time
	machines   []mo.HostSystem // those that can run VMs
	down       []string        // the names of the others
	datastores []mo.Datastore  // accessible or not
	networks   entities
	cluster    types.ClusterConfigInfoEx
	selection  selection
	// hasDevices is set only for the check of privileges.
	hasDevices bool
}

// recent returns resources that may be a few seconds old.
func (h *host) recent(ctx context.Context) (r *resources, err error) {
	err = h.locked(ctx, "resources "+h.key(), func() error {
		if r = h.cached.Load(); r == nil || time.Since(r.read) > resourcesMaxAge {
			r, err = h.refresh(ctx)
		}
		return err
	})
	return r, err
}

func (h *host) refresh(ctx context.Context) (*resources, error) {
	r := &resources{selection: selection{values: h.settings}}
	var compute mo.ComputeResource
	if err := h.get(ctx, h.compute.ref, &compute, "host", "datastore", "network", "configurationEx"); err != nil {
		return nil, err
	}
	if config, ok := compute.ConfigurationEx.(*types.ClusterConfigInfoEx); ok {
		r.cluster = *config
	}
	var machines []mo.HostSystem
	err := h.collect(ctx, compute.Host, nil, "HostSystem", &machines, "name", "datastore", "network", "summary.hardware",
		"summary.managementServerIp", "runtime.connectionState", "runtime.inMaintenanceMode", "configManager.dateTimeSystem")
	if err != nil {
		return nil, err
	}
	for _, m := range machines {
		if m.Runtime.ConnectionState == types.HostSystemConnectionStateConnected && !m.Runtime.InMaintenanceMode && m.Summary.Hardware != nil {
			r.machines = append(r.machines, m)
		} else {
			r.down = append(r.down, m.Name)
		}
	}
	if r.datastores, err = h.selectDatastores(ctx, &r.selection, compute.Datastore, machines); err != nil {
		return nil, err
	}
	if r.networks, err = h.selectNetworks(ctx, &r.selection, compute.Network); err != nil {
		return nil, err
	}
	r.read = time.Now()
	h.cached.Store(r)
	return r, nil
}

// selectDatastores returns the datastores that satisfy all storage settings.
func (h *host) selectDatastores(ctx context.Context, s *selection, refs []reference, machines []mo.HostSystem) ([]mo.Datastore, error) {
	var all []mo.Datastore
	if err := h.collect(ctx, refs, nil, "Datastore", &all, "name", "parent", "summary", "browser", "host"); err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b mo.Datastore) int { return cmp.Compare(a.Name, b.Name) })
	picked := s.pick(settingDatastore, datastoreEntities(all))
	all = slices.DeleteFunc(all, func(ds mo.Datastore) bool {
		switch {
		case h.pod != (entity{}) && (ds.Parent == nil || *ds.Parent != h.pod.ref):
			return true
		case h.settings[settingDatastore.Key] != "":
			return !slices.Contains(picked, entity{ds.Self, ds.Name})
		}
		// A machine's local datastore would keep DRS and HA from moving VMs.
		return len(having(machines, ds.Self)) < min(2, len(machines)) || isReadOnly(ds)
	})
	if h.policy == "" || len(all) == 0 {
		return all, nil
	}
	client, err := pbm.NewClient(ctx, h.vim)
	if err != nil {
		return nil, err
	}
	var hubs []pbmtypes.PbmPlacementHub
	for _, ds := range all {
		hubs = append(hubs, pbmtypes.PbmPlacementHub{HubType: ds.Self.Type, HubId: ds.Self.Value})
	}
	result, err := client.CheckRequirements(ctx, hubs, nil, []pbmtypes.BasePbmPlacementRequirement{
		&pbmtypes.PbmPlacementCapabilityProfileRequirement{ProfileId: pbmtypes.PbmProfileId{UniqueId: h.policy}},
	})
	return slices.DeleteFunc(all, func(ds mo.Datastore) bool {
		return !slices.ContainsFunc(result.CompatibleDatastores(), func(hub pbmtypes.PbmPlacementHub) bool { return hub.HubId == ds.Self.Value })
	}), err
}

func (h *host) selectNetworks(ctx context.Context, s *selection, refs []reference) (entities, error) {
	var networks []mo.Network
	if err := h.collect(ctx, refs, nil, "Network", &networks, "name", "tag"); err != nil {
		return nil, err
	}
	var all entities
	for _, n := range networks {
		if !slices.Contains(n.Tag, types.Tag{Key: "SYSTEM/DVS.UPLINKPG"}) {
			all = append(all, entity{n.Self, n.Name})
		}
	}
	if picked := s.pick(settingNetworks, all); h.settings[settingNetworks.Key] != "" {
		return picked, nil
	}
	return all, nil
}

func datastoreEntities(datastores []mo.Datastore) (all entities) {
	for _, ds := range datastores {
		all = append(all, entity{ds.Self, ds.Name})
	}
	return all
}

// having returns the machines that have all these datastores and networks.
func having(machines []mo.HostSystem, needs ...reference) []mo.HostSystem {
	return slices.DeleteFunc(slices.Clone(machines), func(m mo.HostSystem) bool {
		return slices.ContainsFunc(needs, func(ref reference) bool {
			return !slices.Contains(m.Datastore, ref) && !slices.Contains(m.Network, ref)
		})
	})
}

func isReadOnly(ds mo.Datastore) bool {
	return !slices.ContainsFunc(ds.Host, func(m types.DatastoreHostMount) bool {
		return m.MountInfo.AccessMode == string(types.HostMountModeReadWrite)
	})
}

// hasPlainFiles is false for vSAN and vVols, whose disks and top-level directories are objects.
func hasPlainFiles(ds mo.Datastore) bool {
	return slices.Contains([]string{"VMFS", "NFS", "NFS41"}, ds.Summary.Type)
}

// free returns the space that is available for new files.
func free(ds mo.Datastore) int64 {
	if mode := ds.Summary.MaintenanceMode; !ds.Summary.Accessible || mode != "" && mode != string(types.DatastoreSummaryMaintenanceModeStateNormal) {
		return 0
	}
	return ds.Summary.FreeSpace
}

// datastore returns the datastore with a name. Without a name, it prefers one that has room
// and that the most machines share.
func (r *resources) datastore(name string) (mo.Datastore, error) {
	if name == "" && len(r.datastores) > 0 {
		return slices.MaxFunc(r.datastores, func(a, b mo.Datastore) int {
			return cmp.Or(cmp.Compare(min(free(a), minFree), min(free(b), minFree)),
				cmp.Compare(len(having(r.machines, a.Self)), len(having(r.machines, b.Self))), cmp.Compare(free(a), free(b)))
		}), nil
	}
	e, problem := datastoreEntities(r.datastores).one("datastore", name)
	if problem != nil {
		return mo.Datastore{}, problem
	}
	return r.datastores[slices.IndexFunc(r.datastores, func(ds mo.Datastore) bool { return ds.Self == e.ref })], nil
}

func (r *resources) hasDRS() bool { return isTrue(r.cluster.DrsConfig.Enabled) }

// placesVMs reports whether DRS chooses the machine when a VM starts. In manual mode it only recommends one.
func (r *resources) placesVMs() bool {
	return r.hasDRS() && r.cluster.DrsConfig.DefaultVmBehavior != types.DrsBehaviorManual
}

// chooseMachine returns a machine that has the datastores and networks, and the fewest peers.
// Where DRS places VMs, it chooses again when the VM starts.
func (h *host) chooseMachine(r *resources, peers map[reference]int, needs ...reference) (reference, error) {
	candidates := having(r.machines, needs...)
	if len(candidates) == 0 {
		return reference{}, h.Errorf(model.CodeHypervisorError, "has no available machine with the required datastore and networks").
			WithAction("run 'pleiad host check HOST' to see what each machine is missing")
	}
	first := h.turn.Add(1) % uint32(len(candidates))
	return slices.MinFunc(slices.Concat(candidates[first:], candidates[:first]), func(a, b mo.HostSystem) int {
		return cmp.Compare(peers[a.Self], peers[b.Self])
	}).Self, nil
}

// Facts implements hypervisor.Driver.
func (d *Driver) Facts(ctx context.Context) (facts model.HostFacts, err error) {
	err = d.call(ctx, "report its resources", queryTimeout, func(ctx context.Context) error {
		r, err := d.refresh(ctx)
		if err != nil {
			return err
		}
		var pool mo.ResourcePool
		if err := d.get(ctx, d.pool.ref, &pool, "runtime"); err != nil {
			return err
		}
		devices, err := takeStock(ctx, d.host, r)
		if err != nil {
			return err
		}
		facts = r.facts(pool.Runtime)
		facts.Devices = devices.facts()
		about := d.vim.ServiceContent.About
		facts.Hypervisor, facts.Identity = about.Name+" "+about.Version, d.identity
		if d.firstIdentity != d.identity {
			facts.FirstIdentity = d.firstIdentity
			facts.Notes = append(facts.Notes, "the resource pool is not the one that was registered; the host keeps its earlier VMs if they are in "+d.compute.path)
		}
		if !d.vim.IsVC() {
			facts.ImageFormats = []string{partOVA, partVMDK}
		}
		for _, failure := range []*string{d.folders.tags.failure.Load(), d.forkFailure.Load()} {
			if failure != nil {
				facts.Notes = append(facts.Notes, *failure)
			}
		}
		return nil
	})
	return facts, err
}

func (r *resources) facts(pool types.ResourcePoolRuntimeInfo) model.HostFacts {
	f := model.HostFacts{
		Architecture: "x86_64", Isolation: model.IsolationVM, Networks: r.networks.names(),
		Machines: len(r.machines), RestartsVMs: isTrue(r.cluster.DasConfig.Enabled),
	}
	var mhz int64
	for _, m := range r.machines {
		hardware := m.Summary.Hardware
		size := model.Capacity{MilliCPU: 1000 * int64(hardware.NumCpuThreads), Memory: hardware.MemorySize}
		f.Capacity = f.Capacity.Add(size)
		mhz += int64(hardware.CpuMhz) * int64(hardware.NumCpuCores)
		f.LargestVM = model.Capacity{MilliCPU: max(f.LargestVM.MilliCPU, size.MilliCPU), Memory: max(f.LargestVM.Memory, size.Memory)}
	}
	// MaxUsage includes the limits of the pool's parents.
	if limit := pool.Cpu.MaxUsage; limit > 0 && limit < mhz {
		f.Capacity.MilliCPU = f.Capacity.MilliCPU * limit / mhz
	}
	if limit := pool.Memory.MaxUsage; limit > 0 {
		f.Capacity.Memory = min(f.Capacity.Memory, limit)
	}
	for _, ds := range r.datastores {
		f.Capacity.Disk += ds.Summary.Capacity
		f.Datastores = append(f.Datastores, model.HostDatastore{
			Name: unescape(ds.Name), Type: ds.Summary.Type, Capacity: ds.Summary.Capacity, Free: free(ds), Unavailable: !ds.Summary.Accessible,
			// Even a local datastore is shared by the resource pools of its machine. vCenter and
			// ESXi spell the URL differently.
			SharedID: strings.Trim(strings.TrimPrefix(ds.Summary.Url, "ds:"), "/"),
		})
	}
	for _, finding := range slices.Concat(settingFindings(&r.selection), r.checkMachines()) {
		f.Notes = append(f.Notes, finding.Message)
	}
	return f
}
