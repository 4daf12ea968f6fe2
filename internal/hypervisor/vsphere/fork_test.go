package vsphere

import (
	"context"
	"strings"
	"testing"

	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
)

func (l *lab) forkable(name string, i int) hypervisor.VMSpec {
	spec := l.node(name)
	spec.Node, spec.Networks, spec.UserData = true, []model.VMNetwork{network(i)}, []byte("#cloud-config\n# "+name)
	return spec
}

// withParent returns a driver that has a node, and a frozen parent for more of them.
func (l *lab) withParent() *Driver {
	d := l.ready("clone=instant")
	l.create(d, l.forkable("first", 0))
	l.equal("parents", l.FreezeParents(), 1)
	return d
}

func (l *lab) isFork(vm vspheretest.VM) bool { return strings.Contains(vm.Disks[0].Parent, "parent-") }

func TestInstantClone(t *testing.T) {
	l := startLab(t, vspheretest.Options{Machines: 1, Guests: guests{}})
	l.run("forks are unique", func(l *lab) {
		d := l.withParent()
		clones := l.count("CloneVM_Task")
		second := l.forkable("second", 2)
		second.Networks[0].Network = vspheretest.PortGroup
		seeds := map[string]bool{isParent: true, "": true}
		for _, spec := range []hypervisor.VMSpec{l.forkable("other", 1), second} {
			vm := l.create(d, spec)
			l.equal("fork", l.isFork(vm), true)
			l.equal("cards", vm.NICs, []vspheretest.NIC{{Network: spec.Networks[0].Network, MAC: spec.Networks[0].MACAddress}})
			l.equal("repeated seed", seeds[vm.GuestInfo[forkVariable]], false)
			seeds[vm.GuestInfo[forkVariable]] = true
			l.ok(l.tryCreate(d, spec))
			l.ok(d.StartVM(l.ctx, spec.ID))
			l.equal("addresses", must(d.VM(l.ctx, spec.ID)).Addresses, []string{spec.Networks[0].IPAddress})
			l.equal("own console", strings.Contains(must(d.ConsoleTail(l.ctx, spec.ID, 1000)), string(spec.UserData)), true)
		}
		l.equal("clones", clones(), 0)
		l.equal("VMs without the parent", len(must(d.VMs(l.ctx))), 3)
		l.ok(d.AttachDisk(l.ctx, second.ID, l.createDisk(d)))
		l.ok(d.DeleteVM(l.ctx, second.ID))
	})
	l.run("a parent has nothing of the first node", func(l *lab) {
		parent := must(l.Describe(l.parentID(l.withParent())))
		l.equal("guestinfo", parent.GuestInfo, map[string]string{forkVariable: isParent})
		l.equal("same MAC address", parent.NICs[0].MAC == network(0).MACAddress, false)
	})
	l.run("others are not forked", func(l *lab) {
		d := l.withParent()
		for name, change := range map[string]func(*hypervisor.VMSpec){
			"standalone": func(s *hypervisor.VMSpec) { s.Node = false },
			"memory":     func(s *hypervisor.VMSpec) { s.Resources.Memory *= 2 },
			"disk":       func(s *hypervisor.VMSpec) { s.Resources.Disk = 2 * vspheretest.ImageDisk },
			"cards":      func(s *hypervisor.VMSpec) { s.Networks = append(s.Networks, network(2)) },
		} {
			spec := l.forkable(name, 1)
			change(&spec)
			l.equal(name+" is a fork", l.isFork(l.create(d, spec)), false)
			l.ok(d.DeleteVM(l.ctx, spec.ID))
			l.equal("parents", len(l.having("^vm .*/parent-")), 1)
		}
	})
	l.run("a parent that is booting or off", func(l *lab) {
		d := l.ready("clone=instant")
		l.create(d, l.forkable("first", 0))
		l.equal("fork of a booting parent", l.isFork(l.create(d, l.forkable("early", 1))), false)
		l.FreezeParents()
		fork := l.create(d, l.forkable("fork", 2))
		parent := must(d.find(l.ctx, l.parentID(d), basic))
		l.ok(parent.setPower(l.ctx, hypervisor.Stopped, parent.api.PowerOff))
		l.equal("fork of a stopped parent", l.isFork(l.create(d, l.forkable("late", 3))), false)
		l.equal("parents", l.FreezeParents(), 1)
		l.ok(l.RestartVM(fork.ID)) // it still has its disks
	})
	l.run("a refusal", func(l *lab) {
		d := l.withParent()
		l.Revoke("VirtualMachine.Provisioning.Clone")
		l.equal("fork", l.isFork(l.create(d, l.forkable("refused", 1))), false)
		notes := func() string { return strings.Join(must(d.Facts(l.ctx)).Notes, "\n") }
		l.equal("note", strings.Contains(notes(), "needs the privilege VirtualMachine.Provisioning.Clone"), true)
		l.Revoke()
		l.equal("fork", l.isFork(l.create(d, l.forkable("granted", 2))), true)
		l.equal("notes", notes(), "")
	})
	for name, resume := range map[string]bool{"an interrupted fork is resumed": true, "an interrupted fork is deleted": false} {
		l.run(name, func(l *lab) {
			d, spec := l.withParent(), l.forkable("fork", 1)
			forks := l.count("InstantClone_Task")
			l.Inject("ReconfigVM_Task", vspheretest.Fault{Error: &types.SystemError{Reason: "busy"}})
			l.equal("failed", l.tryCreate(d, spec) != nil, true)
			if resume {
				l.equal("fork", l.isFork(l.create(d, spec)), true)
			}
			l.ok(d.DeleteVM(l.ctx, spec.ID))
			l.equal("forks", forks(), 1)
			l.equal("leftovers", l.having("fork-"), []string{})
		})
	}
	l.run("a restarted server waits for its fork", func(l *lab) {
		d, spec := l.withParent(), l.forkable("fork", 1)
		ctx, cancel := context.WithCancel(l.ctx)
		release := make(chan struct{})
		l.Inject("InstantClone_Task", vspheretest.Fault{Hold: release})
		first := spec
		first.RecordTask = func(_ context.Context, ref string) error { spec.Task = ref; cancel(); return nil }
		_, err := d.CreateVM(ctx, first)
		l.equal("failed", err != nil, true)
		close(release)
		l.equal("fork", l.isFork(l.create(d, spec)), true)
		l.equal("VMs", len(l.having("^vm .*/fork-")), 1)
	})
}

func (l *lab) parentID(d *Driver) string {
	for _, v := range must(listAll(l.ctx, d.host, basic)) {
		if v.mark.ParentIn != "" {
			return v.mark.ID
		}
	}
	l.Fatal("there is no parent")
	return ""
}

func TestEachMachineHasAParent(t *testing.T) {
	l := startLab(t, vspheretest.Options{Machines: 3})
	d := l.ready("clone=instant")
	for i := range 3 {
		l.create(d, l.forkable("first", i))
	}
	l.equal("parents", l.FreezeParents(), 3)
	machines := map[string]bool{}
	for i := range 3 {
		spec := l.forkable("master", 3+i)
		spec.Apart = "masters"
		vm := l.create(d, spec)
		machines[vm.Machine] = l.isFork(vm)
		l.create(d, l.forkable("worker", 6+i))
		l.create(d, l.forkable("worker", 9+i))
	}
	l.equal("machines with a forked master", machines, map[string]bool{"DC0_C0_H0": true, "DC0_C0_H1": true, "DC0_C0_H2": true})
}

func TestESXiLinksInstead(t *testing.T) {
	l := startLab(t, vspheretest.Options{ESXi: true})
	vm := l.create(l.ready("clone=instant"), l.forkable("node", 0))
	l.equal("linked", vm.Disks[0].Parent != "", true)
	l.equal("parents", l.FreezeParents(), 0)
}
