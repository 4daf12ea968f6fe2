package vsphere

import (
	"net/url"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/vmware/govmomi"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vapi/rest"
	"github.com/vmware/govmomi/vapi/tags"
	"github.com/vmware/govmomi/vim25"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
)

// BenchmarkCreate creates and starts VMs with the driver and with plain govmomi. The two take
// turns, because the simulator slows down as its inventory grows.
func BenchmarkCreate(b *testing.B) {
	l := startLab(b, vspheretest.Options{})
	d := l.connect()
	l.ok(d.EnsureImage(l.ctx, l.image, tinyOVA))
	driver := func(spec hypervisor.VMSpec) {
		l.ok(l.tryCreate(d, spec))
		l.ok(d.StartVM(l.ctx, spec.ID))
	}
	driver(l.node("first")) // creates the folders and tags
	sides := []*struct {
		prefix string
		create func(hypervisor.VMSpec)
		time   time.Duration
		calls  int
	}{{create: driver}, {prefix: "plain-", create: plainLoop(l, d)}}
	const batch = 100
	for b.Loop() {
		for range batch {
			slices.Reverse(sides)
			for _, side := range sides {
				spec, calls, start := l.node("node"), l.count(""), time.Now()
				side.create(spec)
				side.time += time.Since(start)
				side.calls += calls()
			}
		}
	}
	for _, side := range sides {
		b.ReportMetric(float64(batch*b.N)/side.time.Seconds(), side.prefix+"VMs/s")
		b.ReportMetric(float64(side.calls)/float64(batch*b.N), side.prefix+"calls/VM")
	}
}

// plainLoop makes the driver's calls with the same arguments on a stock govmomi client, without
// locks, retries, checks or decisions.
func plainLoop(l *lab, d *Driver) func(hypervisor.VMSpec) {
	ctx, user := l.ctx, url.UserPassword(vspheretest.Username, vspheretest.Password)
	client := must(govmomi.NewClient(ctx, &url.URL{Scheme: "https", Host: l.Address(), Path: vim25.Path, User: user}, true))
	index, tagging := object.NewSearchIndex(client.Client), tags.NewManager(rest.NewClient(client.Client))
	l.ok(tagging.Login(ctx, user))
	tagIDs, r := must(tagging.ListTags(ctx)), must(d.recent(ctx))
	templateID, portGroup := images{d.host}.templateIDs(l.image.ID)[0], object.NewNetwork(client.Client, r.networks.named(vspheretest.Network)[0].ref)
	lookUp := func(id string) *object.VirtualMachine {
		vm, _ := must(index.FindByUuid(ctx, nil, id, true, new(true))).(*object.VirtualMachine)
		return vm
	}
	read := func(vm *object.VirtualMachine, properties []string) (state mo.VirtualMachine) {
		l.ok(client.RetrieveOne(ctx, vm.Reference(), properties, &state))
		return state
	}
	wait := func(started *object.Task, err error) types.AnyType {
		var t mo.Task
		l.ok(client.RetrieveOne(ctx, must(started, err).Reference(), []string{"info"}, &t))
		l.equal("task", t.Info.State, types.TaskInfoStateSuccess) // the simulator needs no time
		return t.Info.Result
	}
	return func(spec hypervisor.VMSpec) {
		m := mark{ID: spec.ID, Name: spec.Name, Folders: folderNames(spec)}
		lookUp(spec.ID)
		template := lookUp(templateID)
		clone := d.fullClone(m, nil, r.machines[0].Self, r.datastores[0])
		clone.Snapshot = read(template, withConfig).Snapshot.CurrentSnapshot
		clone.Location.DiskMoveType = string(types.VirtualMachineRelocateDiskMoveOptionsCreateNewChildDiskBacking)
		folder := must(index.FindByInventoryPath(ctx, folderPath(d.folder, m.Folders))).(*object.Folder)
		vm := object.NewVirtualMachine(client.Client, wait(template.Clone(ctx, folder, spec.ID, clone)).(reference))

		cloned := read(vm, withConfig).Config
		hw := hardware{devices: cloned.Hardware.Device}
		hw.addNIC(must(portGroup.EthernetCardBackingInfo(ctx)), spec.Networks[0].MACAddress)
		hw.addConsole(path.Dir(cloned.Files.VmPathName) + "/" + consoleFile)
		l.ok(hw.addDrive())
		config := sized(spec.Resources)
		config.DeviceChange, config.ExtraConfig = hw.changes, append(m.options(), must(guestOptions(spec))...)
		wait(vm.Reconfigure(ctx, config))
		l.ok(tagging.AttachMultipleTagsToObject(ctx, tagIDs, vm))

		read(lookUp(spec.ID), basic)
		wait(vm.PowerOn(ctx))
	}
}
