package ledger

import (
	"context"
	"slices"
	"sync"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// InotifyLimit is the kernel limit that bounds how many cluster nodes a host can run.
	InotifyLimit = "fs.inotify.max_user_instances"
	// InotifyPerNode is how many inotify instances a cluster node takes: measured on system
	// containers with systemd, containerd and kubelet, where the sixth node on a host with
	// the default limit of 128 fails.
	InotifyPerNode = 24
)

// Run keeps the placement fleet in line with the store until ctx ends.
func (l *Ledger) Run(ctx context.Context) {
	present := store.WatchOptions{Present: true}
	hosts := store.Hosts.Watch(ctx, l.Store, present)
	usages := HostUsages.Watch(ctx, l.Store, present)
	images := store.Images.Watch(ctx, l.Store, present)
	replicas := store.Replicas.Watch(ctx, l.Store, store.WatchOptions{})
	deployments := store.Deployments.Watch(ctx, l.Store, store.WatchOptions{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for e := range deployments {
			if model.OvercommitOf(e.Old, nil) == model.OvercommitOf(e.New, nil) {
				continue
			}
			if err := l.Refresh(); err != nil {
				l.Log.Error("cannot list hosts", "error", err)
			}
		}
	})
	wg.Go(func() {
		for e := range replicas {
			if e.Old != nil && e.New != nil && e.Old.State == e.New.State && slices.Equal(e.Old.MachineIDs, e.New.MachineIDs) {
				continue
			}
			if err := l.Refresh(); err != nil {
				l.Log.Error("cannot list hosts", "error", err)
			}
		}
	})
	wg.Go(func() {
		for e := range hosts {
			l.readHost(e.ID)
		}
	})
	wg.Go(func() {
		for e := range usages {
			l.readHost(e.ID)
		}
	})
	wg.Go(func() {
		for e := range images {
			for _, img := range []*model.Image{e.Old, e.New} {
				if img == nil {
					continue
				}
				for id := range img.Hosts {
					if !e.Old.IsOn(id) || !e.New.IsOn(id) { // otherwise nothing changed on that host
						l.readHost(id)
					}
				}
			}
		}
	})
	wg.Wait()
}

// Refresh reads all hosts from the store at once.
func (l *Ledger) Refresh() error {
	hosts, _, err := store.Hosts.List(l.Store, store.Query{})
	if err != nil {
		return err
	}
	for _, h := range hosts {
		l.readHost(h.ID)
	}
	return nil
}

// readHost updates a host in the fleet, or removes it if it is gone.
func (l *Ledger) readHost(id string) {
	l.fleetMu.Lock() // older data must not replace newer data
	defer l.fleetMu.Unlock()
	h, err := store.Hosts.Get(l.Store, id)
	if err != nil {
		l.fleet.Remove(id)
		return
	}
	u, err := HostUsages.Get(l.Store, id)
	if err != nil {
		return // not registered yet
	}
	p := placement.Host{
		ID: id, Zone: h.AvailabilityZone, Tags: append(model.HostLabelTexts(h.Labels), h.UsageTags...), State: h.State,
		Architecture: h.Facts.Architecture, Networks: h.Facts.Networks,
		Capacity: h.Facts.Capacity, Used: u.Used, VMs: u.Nodes, CPUOvercommit: l.overcommit(id),
		Silent: h.Unreachable() != nil, Formats: ImageFormats(l.drivers, h), Datastores: l.Datastores(h),
		Machines: h.Facts.Machines, LargestVM: h.Facts.LargestVM, DedicatedTo: u.DedicatedTo, Occupant: u.Occupant,
		SharedKernel: h.Facts.Isolation != model.IsolationVM, RunsServer: CheckServers(l.Store, h) != nil,
		Sizes: h.Facts.Sizes, SizesUsed: u.Sizes, Quota: h.Facts.CapacityIsQuota, MaxVMs: h.Facts.MaxVMs, Unsupported: h.Facts.Missing(),
		TenantIsRoot: h.Facts.TenantIsRoot, UsedBy: h.UsedBy, Devices: h.Facts.Devices, DevicesUsed: u.Devices,
	}
	if limit, ok := h.Facts.Limits[InotifyLimit]; ok {
		p.MaxVMs, p.Limit = max(1, int(limit/InotifyPerNode)), InotifyLimit
	}
	images, _, err := store.Images.List(l.Store, store.Query{})
	if err == nil {
		for _, img := range images {
			if img.IsOn(id) {
				p.Images = append(p.Images, img.ID)
			}
		}
	}
	slices.Sort(p.Images)
	l.fleet.Set(p)
}

// Datastores returns the capacity and the reserved space of a host's datastores.
func (l *Ledger) Datastores(h *model.Host) []placement.Datastore {
	var all []placement.Datastore
	for _, d := range h.Facts.Datastores {
		var used int64
		if d.SharedID != "" {
			used = sharedUsage(l.Store, d.SharedID)
		} else if u, err := HostUsages.Get(l.Store, h.ID); err == nil {
			used = u.Datastores[d.Name]
		}
		// Other data also fills a datastore, so reservations are capped by its free space. Space that
		// our disks already occupy counts twice, which errs on the safe side.
		if d.Unavailable {
			d.Capacity = used // it may report none, and must not make the whole host look overfull
		}
		all = append(all, placement.Datastore{Name: d.Name, SharedID: d.SharedID, Capacity: min(d.Capacity, used+d.Free), Used: used})
	}
	return all
}

// ImageFormats returns the payload formats that a host accepts. Nil means any format.
func ImageFormats(drivers hypervisor.Connectors, h *model.Host) []string {
	if d := drivers[h.Driver]; d != nil && len(h.Facts.ImageFormats) == 0 {
		return d.Describe().ImageFormats
	}
	return h.Facts.ImageFormats
}

// Runs reports whether a host supports an image's architecture and one of its formats.
func Runs(drivers hypervisor.Connectors, h *model.Host, img *model.Image) bool {
	needs := placement.Image{Formats: img.Formats}
	if img.Node != nil {
		needs.Architecture = img.Node.Architecture
	} else if !h.Facts.Supports(model.CapabilityStandaloneVMs) {
		return false
	}
	return needs.RunsOn(h.Facts.Architecture, ImageFormats(drivers, h))
}

// Runs is the function Runs with the ledger's drivers.
func (l *Ledger) Runs(h *model.Host, img *model.Image) bool { return Runs(l.drivers, h, img) }

// overcommit returns the current CPU overcommitment of a host.
func (l *Ledger) overcommit(hostID string) float64 {
	h, _ := store.Hosts.Get(l.Store, hostID) // nil stands for no setting
	deployments, _, _ := store.Deployments.List(l.Store, store.Query{Limit: 1})
	if len(deployments) == 0 {
		return model.OvercommitOf(nil, h)
	}
	return model.OvercommitOf(deployments[0], h)
}
