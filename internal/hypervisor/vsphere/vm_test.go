package vsphere

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
)

func TestVMs(t *testing.T) {
	onBoth(t, vspheretest.Options{Machines: 1, Datastores: 2}, func(l *lab, vCenter bool) {
		l.run("clones are linked by default", func(l *lab) {
			d, copies := l.ready(), l.count("CopyVirtualDisk_Task")
			var vms []vspheretest.VM
			for _, datastore := range []string{"LocalDS_0", "LocalDS_0", "LocalDS_1"} {
				spec := l.spec("linked")
				spec.Datastore = datastore
				vm := l.create(d, spec)
				vms = append(vms, vm)
				l.equal("linked, on its datastore", vm.Disks[0].Parent != "" && strings.Contains(vm.Disks[0].File, datastore), true)
				l.equal("CPUs and memory", []any{vm.CPUs, vm.Memory}, []any{2, 1 << 30})
			}
			if !vCenter {
				l.equal("copies of the image's disk", copies(), 2)
			}
			l.ok(d.DeleteVM(l.ctx, vms[0].ID))
			l.refused(d.DeleteImage(l.ctx, l.image.ID), model.CodeHypervisorError, "linked clone")
			l.ok(d.StartVM(l.ctx, vms[1].ID)) // needs the parent
			l.equal("parent of a full clone", l.create(l.connect("clone=full"), l.spec("full")).Disks[0].Parent, "")
		})

		l.run("disks survive their VM wherever they are", func(l *lab) {
			d := l.ready()
			disk, files := l.createDisk(d), files{d.host}
			vm := l.create(d, l.spec("doomed"))
			l.ok(d.AttachDisk(l.ctx, vm.ID, disk))
			v := must(d.find(l.ctx, vm.ID, withConfig))
			// Storage vMotion moves our disk into the VM's directory, and CSI adds a volume.
			ours, volume := disksOf(v.devices())[1], "[LocalDS_0] fcd/pvc.vmdk"
			l.ok(files.moveDisk(l.ctx, fileOf(ours), v.file("doomed_1.vmdk")))
			ours.Backing.(*types.VirtualDiskFlatVer2BackingInfo).FileName = v.file("doomed_1.vmdk")
			l.ok(files.createDisk(l.ctx, volume, 1<<20))
			hw := hardware{devices: v.devices()}
			l.ok(hw.addDisk(thinDisk(volume), 0))
			l.ok(v.save(l.ctx, append(hw.changes, edit(ours))...))
			must(v.api.CreateSnapshot(l.ctx, "backup", "", false, false))
			disks := must(d.Disks(l.ctx))
			l.equal("disks", disks, []hypervisor.Disk{{ID: disk.ID, Owner: "us", VMs: []string{vm.ID}, Serial: disks[0].Serial}})
			l.equal("digits of the serial number", len(disks[0].Serial), 32)

			l.Inject("MoveVirtualDisk_Task", vspheretest.Fault{Error: &types.FileLocked{}})
			l.refused(d.DeleteVM(l.ctx, vm.ID), model.CodeHypervisorError)
			l.ok(d.DeleteVM(l.ctx, vm.ID))
			l.equal("disks", must(d.Disks(l.ctx)), []hypervisor.Disk{{ID: disk.ID, Owner: "us"}})
			l.equal("files of the volume", len(l.having("pvc")), 2)
			l.ok(files.remove(l.ctx, path.Dir(volume)))
		})

		l.run("discs and screens", func(l *lab) {
			d := l.ready()
			id := l.create(d, l.spec("desktop")).ID
			l.ok(d.StartVM(l.ctx, id))
			ticket := must(d.ConsoleTicket(l.ctx, id))
			l.equal("ticket is complete", ticket.Host != "" && ticket.Port == 443 && ticket.Ticket != "", true)
			for _, content := range []string{"first", "second"} {
				l.ok(d.AttachISO(l.ctx, id, model.ISO{}, strings.NewReader(content)))
				l.equal("disc", string(must(os.ReadFile(must(l.Describe(id)).Disc))), content)
			}
			for range 2 {
				l.ok(d.DetachISO(l.ctx, id))
				l.equal("disc and its file", []any{must(l.Describe(id)).Disc, l.having("iso$")}, "[ []]")
			}
			l.ok(d.AttachISO(l.ctx, id, model.ISO{}, strings.NewReader("deleted with the VM")))
		})

		l.run("UEFI survives import and export", func(l *lab) {
			d := l.connect()
			l.image.Node = false
			l.ok(d.EnsureImage(l.ctx, l.image, payload(partOVA, efiOVA())))
			l.Cleanup(func() { l.ok(d.DeleteImage(l.ctx, l.image.ID)) })
			var exported bytes.Buffer
			l.ok(d.ExportVM(l.ctx, l.create(d, l.spec("modern")).ID, &exported))
			l.equal("firmware", must(readOVA(&exported)).firmware, "efi")
		})
	})
}

func TestVCenter(t *testing.T) {
	l := startLab(t, vspheretest.Options{Guests: guests{}})
	master := func(l *lab) hypervisor.VMSpec {
		spec := l.spec("master")
		spec.Apart = "prod/master"
		return spec
	}

	l.run("vMotion and HA change nothing", func(l *lab) {
		d, spec := l.ready(), l.spec("nomad")
		spec.Networks = append(spec.Networks, network(1))
		spec.Networks[1].Network = vspheretest.PortGroup
		vm := l.create(d, spec)
		l.equal("NICs", vm.NICs, "[{VM Network 02:50:64:40:00:01} {DC0_DVPG0 02:50:64:40:00:02}]")
		l.ok(d.StartVM(l.ctx, vm.ID))
		before := must(d.VM(l.ctx, vm.ID))
		l.ok(l.MigrateVM(vm.ID))
		l.equal("moved", must(l.Describe(vm.ID)).Machine != vm.Machine, true)
		l.equal("after vMotion", must(d.VMs(l.ctx)), []hypervisor.VM{before})
		l.ok(l.RestartVM(vm.ID))
		after := must(d.VM(l.ctx, vm.ID))
		l.equal("running since the restart", after.Power == hypervisor.Running && !after.Booted.Equal(before.Booted), true)
	})

	l.run("a disconnected machine's VM stays, and its template is replaced", func(l *lab) {
		d := l.ready()
		id := l.create(d, l.spec("stranded")).ID
		machine := must(l.Describe(images{d.host}.templateIDs(l.image.ID)[0])).Machine
		for must(l.Describe(id)).Machine != machine {
			l.ok(l.MigrateVM(id))
		}
		l.SetConnected(machine, false)
		defer l.SetConnected(machine, true)
		l.Edit(func(objects *simulator.Registry) { // vCenter may not even know the configuration
			config := vspheretest.All[*simulator.VirtualMachine](objects)[1].Config
			known := config.ExtraConfig
			config.ExtraConfig = nil
			l.Cleanup(func() { l.Edit(func(*simulator.Registry) { config.ExtraConfig = known }) })
		})
		l.equal("VMs", must(d.VMs(l.ctx)), []hypervisor.VM{{ID: id, Name: "stranded", Power: hypervisor.Other, CPUs: 2, Memory: 1 << 30}})
		l.refused(d.StartVM(l.ctx, id), model.CodeHypervisorError, "disconnected")
		l.refused(d.DeleteVM(l.ctx, id), model.CodeHypervisorError, "disconnected")
		facts := must(d.Facts(l.ctx))
		l.equal("facts", []any{facts.Machines, facts.Notes}, "[2 [disconnected or in maintenance: "+machine+"]]")
		l.ok(d.EnsureImage(l.ctx, l.image, tinyOVA))
		l.create(d, l.spec("successor"))
	})

	l.run("an orphaned VM can be deleted", func(l *lab) {
		d := l.ready()
		vm := l.create(d, l.spec("orphan"))
		l.ok(os.RemoveAll(filepath.Dir(vm.Console)))
		l.Edit(func(objects *simulator.Registry) {
			vspheretest.All[*simulator.VirtualMachine](objects)[1].Runtime.ConnectionState = types.VirtualMachineConnectionStateOrphaned
		})
		l.ok(d.DeleteVM(l.ctx, vm.ID))
	})

	l.run("a rule keeps a group apart, and never keeps a VM from starting", func(l *lab) {
		d := l.ready()
		check := func(want int) {
			l.Helper()
			if all := l.having("^rule"); len(all) != min(want, 1) || want > 0 && !strings.HasSuffix(all[0], fmt.Sprintf(" %d VMs", want)) {
				l.Errorf("got %q, want %d VMs in a rule", all, want)
			}
		}
		var ids []string
		for i, want := range []int{0, 2, 3, 3} {
			ids = append(ids, l.create(d, master(l)).ID)
			l.ok(d.StartVM(l.ctx, ids[i]))
			check(want)
		}
		for i, want := range []int{3, 2, 0} {
			if want == 0 {
				l.ok(l.DestroyVM(ids[i]))
			}
			l.ok(d.DeleteVM(l.ctx, ids[i]))
			check(want)
		}
	})

	l.run("without DRS, the driver spreads a group", func(l *lab) {
		l.turnOffDRS()
		d, used := l.ready(), map[string]bool{}
		for range 3 {
			d.turn.Store(0) // as if other VMs were created in between
			used[l.create(d, master(l)).Machine] = true
		}
		l.equal("machines", len(used), 3)
	})

	l.run("folders and tags last as long as their VMs", func(l *lab) {
		d, prod, test := l.ready(), l.node("a"), l.node("b")
		test.Cluster = "test"
		l.Inject("REST", vspheretest.Fault{Error: &types.SystemError{}})
		l.ok(l.tryCreate(d, prod))
		l.equal("notes while tagging is down", len(must(d.Facts(l.ctx)).Notes), 1)
		l.Inject("REST", vspheretest.Fault{})
		l.create(d, prod)
		l.equal("notes", must(d.Facts(l.ctx)).Notes, "[]")
		l.create(newLab(l.TB, l.Server).connect(), test) // another replica
		l.equal("VMs in their folders", len(l.having("^vm /DC0/vm/pleiad/acme/shop/(prod/a|test/b)-")), 2)
		l.equal("tags of a VM", len(must(d.folders.tags.api.ListAttachedTags(l.ctx, must(d.find(l.ctx, test.ID, basic)).api))), 3)
		l.ok(l.DestroyVM(test.ID))
		l.ok(d.DeleteVM(l.ctx, test.ID))
		l.equal("remaining", l.having("^tag|^folder .*shop/"), "[folder /DC0/vm/pleiad/acme/shop/prod tag acme tag acme/shop tag acme/shop/prod]")
	})

	l.run("an existing template is copied and not changed", func(l *lab) {
		d := l.connect()
		template := func(name string, options ...types.BaseOptionValue) string {
			id := l.createForeign(d, d.folder.ref, name, options...)
			l.Cleanup(func() { l.ok(l.DestroyVM(id)) })
			l.refused(d.EnsureImage(l.ctx, l.image, payload(partTemplate, []byte(name))), model.CodeNoSuchResource) // still a VM
			l.ok(must(object.NewSearchIndex(d.vim).FindByUuid(l.ctx, nil, id, true, new(true))).(*object.VirtualMachine).MarkAsTemplate(l.ctx))
			return id
		}
		template("plain")
		id := template("golden", option(agentKey, "1"))
		before, inventory := must(l.Describe(id)), l.Leftovers()
		l.refused(d.EnsureImage(l.ctx, l.image, payload(partTemplate, []byte("plain"))), model.CodeUnsupported, agentKey)
		l.ok(d.EnsureImage(l.ctx, l.image, payload(partTemplate, []byte("/DC0/vm/golden\n"))))
		l.refused(d.EnsureImage(l.ctx, hypervisor.Image{ID: uuid.NewString()}, payload(partTemplate, []byte("x"))), model.CodeNoSuchResource, "are: golden, plain")
		vm := l.create(d, l.spec("custom"))
		l.equal("NICs", vm.NICs, "[{VM Network 02:50:64:40:00:01}]")
		l.ok(d.DeleteVM(l.ctx, vm.ID))
		l.ok(d.DeleteImage(l.ctx, l.image.ID))
		l.equal("template", must(l.Describe(id)), before)
		l.equal("inventory", l.Leftovers(), inventory)
	})

	l.run("a new VM that lost its mark gets it back", func(l *lab) {
		d := l.connect()
		found := must(object.NewSearchIndex(d.vim).FindByUuid(l.ctx, nil, l.createForeign(d, d.folder.ref, "new"), true, new(true)))
		m := mark{ID: uuid.NewString(), Host: d.key()}
		must(d.claim(l.ctx, found.Reference(), m))
		l.ok(d.DeleteVM(l.ctx, m.ID))
	})

	l.run("bad requests are refused", func(l *lab) {
		d, spec := l.connect(), l.spec("bad")
		l.refused(d.EnsureImage(l.ctx, l.image, payload(partOVA, vspheretest.OVA(false))), model.CodeUnsupported, agentKey)
		l.refused(d.EnsureImage(l.ctx, l.image, payload(partOVA, vspheretest.VMDK())), model.CodeUnsupported, "OVF descriptor")
		spec.Networks[0].Network = "x"
		l.refused(l.tryCreate(d, spec), model.CodeHypervisorError, "DC0_DVPG0, VM Network")
		spec.UserData = make([]byte, 50<<10)
		rand.Read(spec.UserData)
		l.refused(l.tryCreate(d, spec), model.CodeUnsupported, "limit is 65535")
	})
}

func TestSCSIUnits(t *testing.T) {
	var hw hardware
	hw.add(must(hw.devices.CreateSCSIController("pvscsi")))
	var got []int32
	for hw.addDisk(thinDisk(""), 1) == nil {
		got = append(got, *disksOf(hw.devices)[len(got)].UnitNumber)
	}
	if want := []int32{0, 1, 2, 3, 4, 5, 6, 8, 9, 10, 11, 12, 13, 14, 15}; !slices.Equal(got, want) {
		t.Errorf("got units %v, want %v", got, want)
	}
}
