package vsphere

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"testing"

	"github.com/google/uuid"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/types"
	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
)

func TestFaults(t *testing.T) {
	onBoth(t, vspheretest.Options{Machines: 1}, func(l *lab, vCenter bool) {
		create, destroy := "CreateVM_Task", "UnregisterVM"
		if vCenter {
			create, destroy = "CloneVM_Task", "Destroy_Task"
		}
		d, image := l.ready(), l.image
		l.create(d, l.spec("bystander"))
		run := func(name string, test func(*lab)) {
			l.run(name, func(l *lab) { l.image = image; test(l) })
		}

		run("session lost", func(l *lab) {
			logins := l.count("Login")
			l.ExpireSessions()
			var wg sync.WaitGroup
			for range 8 {
				wg.Go(func() { l.equal("VMs", len(must(d.VMs(l.ctx))), 1) })
			}
			wg.Wait()
			l.equal("logins", logins(), 1)
			spec := l.node("midway")
			spec.RecordTask = func(context.Context, string) error { l.ExpireSessions(); return nil }
			l.create(d, spec)
			l.ExpireSessions() // deleting the VM needs both sessions again
		})

		run("task failed", func(l *lab) {
			spec, before := l.node("unlucky"), l.Leftovers()
			spec.RecordTask = func(_ context.Context, ref string) error { spec.Task = ref; return nil }
			for _, method := range []string{create, "ReconfigVM_Task"} {
				l.Inject(method, vspheretest.Fault{Error: &types.SystemError{Reason: "cosmic ray"}})
				l.refused(l.tryCreate(d, spec), model.CodeHypervisorError, "cosmic ray")
				l.equal("inventory", l.Leftovers(), before)
			}
			spec.Task = "task-forgotten"
			l.create(d, spec)
			l.Inject("PowerOnVM_Task", vspheretest.Fault{Error: &types.InsufficientFailoverResourcesFault{}})
			l.refused(d.StartVM(l.ctx, spec.ID), model.CodeInsufficientCapacity)
			l.Inject("PowerOnVM_Task", vspheretest.Fault{Error: &types.RestrictedVersion{}})
			l.refused(d.StartVM(l.ctx, spec.ID), model.CodeUnsupported, "license")
			l.Inject("PowerOnVM_Task", vspheretest.Fault{Error: &types.TaskInProgress{}})
			l.ok(d.StartVM(l.ctx, spec.ID))
			l.Inject("ShutdownGuest", vspheretest.Fault{Error: &types.ToolsUnavailable{}})
			l.ok(d.StopVM(l.ctx, spec.ID, 3600))
			l.equal("power", must(d.VM(l.ctx, spec.ID)).Power, hypervisor.Stopped)
		})

		run("answer lost after the effect", func(l *lab) {
			converge := func(call func() error, lost ...string) {
				l.Helper()
				for _, method := range lost {
					l.Inject(method, vspheretest.Fault{LoseAnswer: true})
					l.refused(call(), model.CodeHostUnreachable)
				}
				l.ok(call())
			}
			l.image.ID = uuid.NewString()
			spec, disk, imported := l.node("patient"), newDisk(), newDisk()
			converge(func() error { return d.EnsureImage(l.ctx, l.image, tinyOVA) }, "HttpNfcLeaseComplete")
			converge(func() error { return l.tryCreate(d, spec) }, create, "ReconfigVM_Task")
			converge(func() error { return d.StartVM(l.ctx, spec.ID) }, "PowerOnVM_Task")
			converge(func() error { return d.CreateDisk(l.ctx, disk) }, "CreateVirtualDisk_Task")
			converge(func() error { return d.ExportDisk(l.ctx, disk.ID, io.Discard) }, "ReconfigVM_Task")
			l.Inject("MoveVirtualDisk_Task", vspheretest.Fault{LoseAnswer: true})
			converge(func() error { return d.ImportDisk(l.ctx, imported, bytes.NewReader(vspheretest.VMDK())) }, "HttpNfcLeaseComplete")
			converge(func() error { return d.AttachDisk(l.ctx, spec.ID, hypervisor.DiskAt{DiskSpec: disk}) }, "ReconfigVM_Task")
			vm := must(l.Describe(spec.ID))
			l.equal("NICs and disks", []int{len(vm.NICs), len(vm.Disks)}, []int{1, 2})
			converge(func() error { return d.DeleteVM(l.ctx, spec.ID) }, "PowerOffVM_Task", "ReconfigVM_Task", destroy)
			for _, id := range []string{disk.ID, imported.ID} {
				converge(func() error { return d.DeleteDisk(l.ctx, id) }, "DeleteVirtualDisk_Task")
			}
			converge(func() error { return d.DeleteImage(l.ctx, l.image.ID) }, "Destroy_Task")
		})

		run("datastore full", func(l *lab) {
			defer l.fill(vspheretest.Datastore)()
			for _, err := range []error{
				l.tryCreate(d, l.node("big")), d.CreateDisk(l.ctx, newDisk()), d.EnsureImage(l.ctx, hypervisor.Image{ID: uuid.NewString()}, tinyOVA),
			} {
				l.refused(err, model.CodeInsufficientCapacity, "LocalDS_0 is full")
			}
		})

		run("datastore inaccessible", func(l *lab) {
			set(l, func(ds *simulator.Datastore) *bool { return &ds.Summary.Accessible }, false)
			l.refused(l.connect().DeleteDisk(l.ctx, uuid.NewString()), model.CodeHypervisorError, "inaccessible")
		})

		run("name taken", func(l *lab) {
			spec, folder := l.spec("wanted"), d.folder.ref
			if vCenter {
				folder = must(d.folders.find(l.ctx, d.folder, nil)).Reference()
			}
			name := uniqueName(spec.Name, spec.ID)
			foreign := l.createForeign(d, folder, name)
			before := l.Leftovers()
			l.refused(l.tryCreate(d, spec), model.CodeHypervisorError, name+" is taken")
			l.ok(d.DeleteVM(l.ctx, spec.ID))
			l.equal("inventory", l.Leftovers(), before)
			l.ok(l.DestroyVM(foreign))
		})

		run("template gone", func(l *lab) {
			l.ok(l.DestroyVM(images{d.host}.templateIDs(image.ID)[0]))
			spec := l.spec("late")
			l.refused(l.tryCreate(d, spec), model.CodeHypervisorError, "template was deleted")
			l.ok(d.EnsureImage(l.ctx, image, tinyOVA))
			l.create(d, spec)
		})
	})
}

func TestLongTasks(t *testing.T) {
	l := startLab(t, vspheretest.Options{Machines: 1})
	d := l.ready()
	// finishAfter creates a VM, and lets a held task end when the condition is true.
	finishAfter := func(l *lab, d *Driver, spec hypervisor.VMSpec, hold chan struct{}, condition func() bool) {
		var creating errgroup.Group
		creating.Go(func() error { return l.tryCreate(d, spec) })
		l.waitFor("the second attempt", condition)
		close(hold)
		l.ok(creating.Wait())
		l.equal("NICs", len(l.create(d, spec).NICs), 1)
	}
	spec := l.spec("slow")

	l.run("a recorded task is found after a restart", func(l *lab) {
		hold, clones, spec := make(chan struct{}), l.count("CloneVM_Task"), spec
		l.Inject("CloneVM_Task", vspheretest.Fault{Hold: hold})
		ctx, crash := context.WithCancel(l.ctx)
		defer crash()
		spec.RecordTask = func(_ context.Context, ref string) error { spec.Task = ref; crash(); return nil }
		_, err := d.CreateVM(ctx, spec)
		l.equal("canceled", errors.Is(err, context.Canceled), true)
		restarted := l.connect()
		polls, lookups := l.count("RetrievePropertiesEx"), l.count("FindByUuid")
		finishAfter(l, restarted, spec, hold, func() bool {
			l.equal("lookups while the task runs", lookups(), 0)
			return polls() > 2
		})
		l.equal("clones", clones(), 1)
	})

	l.run("a clone whose answer was lost is awaited", func(l *lab) {
		hold, clones := make(chan struct{}), l.count("CloneVM_Task")
		l.Inject("CloneVM_Task", vspheretest.Fault{Hold: hold, LoseAnswer: true})
		l.refused(l.tryCreate(d, spec), model.CodeHostUnreachable)
		finishAfter(l, d, spec, hold, func() bool { return clones() == 2 })
	})

	l.run("two attempts add the devices once", func(l *lab) {
		hold, changes := make(chan struct{}), l.count("ReconfigVM_Task")
		l.Inject("ReconfigVM_Task", vspheretest.Fault{Hold: hold})
		finishAfter(l, d, spec, hold, func() bool {
			if changes() == 0 {
				return false
			}
			other := l.connect()
			l.refused(other.StartVM(l.ctx, spec.ID), model.CodeHypervisorError, "not complete")
			l.ok(l.tryCreate(other, spec))
			return true
		})
	})
}

func TestInterruptedCopies(t *testing.T) {
	onBoth(t, vspheretest.Options{Machines: 1}, func(l *lab, vCenter bool) {
		d := l.ready()
		disk := newDisk()
		disk.Source = l.createDisk(d).ID
		l.ok(files{d.host}.createDisk(l.ctx, "[LocalDS_0] "+disksDir+"/"+partialName(disk.ID), 1<<20))
		l.ok(d.CreateDisk(l.ctx, disk))
		if vCenter {
			return
		}
		for _, d := range []*Driver{d, l.connect("clone=full")} {
			spec := l.spec("patient")
			l.Inject("CopyVirtualDisk_Task", vspheretest.Fault{LoseAnswer: true})
			l.refused(l.tryCreate(d, spec), model.CodeHostUnreachable)
			l.create(d, spec)
		}
	})
}

// moveDisk is like Storage vMotion for the first persistent disk of a VM.
func (l *lab) moveDisk(d *Driver, vmID, to string) {
	l.Helper()
	v := must(d.find(l.ctx, vmID, withConfig))
	disk := disksOf(v.devices())[1]
	l.ok(files{d.host}.moveDisk(l.ctx, fileOf(disk), to))
	disk.Backing.(*types.VirtualDiskFlatVer2BackingInfo).FileName = to
	l.ok(v.save(l.ctx, edit(disk)))
}

func TestRetriesAwaitRunningTasks(t *testing.T) {
	l := startLab(t, vspheretest.Options{Machines: 1})
	d := l.ready()
	// converge loses the answer to a long task, and ends the task once the retry has run into it.
	converge := func(method string, call func() error) {
		l.Helper()
		hold, calls := make(chan struct{}), l.count(method)
		l.Inject(method, vspheretest.Fault{Hold: hold, LoseAnswer: true})
		l.refused(call(), model.CodeHostUnreachable)
		retried := make(chan error, 1)
		go func() { retried <- call() }()
		l.waitFor("the retry", func() bool { return calls() == 2 || len(retried) > 0 })
		polls := l.count("RetrievePropertiesEx")
		l.waitFor("the retry to wait", func() bool { return polls() > 3 || len(retried) > 0 })
		close(hold)
		l.ok(<-retried)
	}

	golden := l.createForeign(d, d.folder.ref, "golden")
	l.ok(must(object.NewSearchIndex(d.vim).FindByUuid(l.ctx, nil, golden, true, new(true))).(*object.VirtualMachine).MarkAsTemplate(l.ctx))
	image := hypervisor.Image{ID: uuid.NewString()}
	converge("CloneVM_Task", func() error { return d.EnsureImage(l.ctx, image, payload(partTemplate, []byte("golden"))) })

	disk, copied := l.createDisk(d), newDisk()
	copied.Source = disk.ID
	converge("CopyVirtualDisk_Task", func() error { return d.CreateDisk(l.ctx, copied) })

	id := l.create(d, l.spec("user")).ID
	l.ok(d.AttachDisk(l.ctx, id, disk))
	l.moveDisk(d, id, "[LocalDS_0] elsewhere/moved.vmdk")
	converge("MoveVirtualDisk_Task", func() error { return d.DetachDisk(l.ctx, id, disk.ID) })
	l.equal("disks", len(must(d.Disks(l.ctx))), 2)
}

func TestRecreatedPool(t *testing.T) {
	l := startLab(t, vspheretest.Options{Machines: 1})
	admin := l.connect()
	createPool := func() *object.ResourcePool {
		return must(object.NewResourcePool(admin.vim, admin.pool.ref).Create(l.ctx, "k8s", types.DefaultResourceConfigSpec()))
	}
	pool, d := createPool(), l.ready("resource-pool=k8s")
	id := l.create(d, l.spec("survivor")).ID
	target := l.target("resource-pool=k8s")
	target.Identity = must(d.Facts(l.ctx)).Identity
	l.ok(admin.run(l.ctx, pool.Destroy))
	createPool()

	d = must(l.tryConnect(target))
	facts := must(d.Facts(l.ctx))
	l.equal("first identity", facts.FirstIdentity, target.Identity)
	l.equal("identity has changed", facts.Identity != target.Identity, true)
	l.equal("VMs", len(must(d.VMs(l.ctx))), 1)
	l.create(d, l.spec("newcomer")) // needs the template
	l.ok(d.DeleteVM(l.ctx, id))
	l.equal("remains of the VM", l.having("^vm .*survivor"), "[]")
}

func TestDiskOutlivesItsDatastore(t *testing.T) {
	l := startLab(t, vspheretest.Options{Machines: 1, Datastores: 2})
	d, remaining := l.ready(), l.connect("datastore=LocalDS_1")
	spec := l.spec("user")
	spec.Datastore = "LocalDS_1"
	l.create(d, spec)
	for _, renamed := range []bool{true, false} {
		disk, file := l.createDisk(d), "[LocalDS_1] elsewhere/moved.vmdk"
		if renamed {
			file = "[LocalDS_1] " + disksDir + "/us_" + disk.ID + ".vmdk"
		}
		l.ok(d.AttachDisk(l.ctx, spec.ID, disk))
		l.moveDisk(d, spec.ID, file)
		l.ok(remaining.DetachDisk(l.ctx, spec.ID, disk.ID))
		l.equal("disks", must(remaining.Disks(l.ctx)), []hypervisor.Disk{{ID: disk.ID, Owner: "us"}})
		l.ok(remaining.DeleteDisk(l.ctx, disk.ID))
	}
}
