package kvm

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor/libvirt/libvirttest"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

func mentions(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("got this, want %q in it:\n%s", want, got)
		}
	}
}

// TestDevices passes emulated cards through a real kernel's VFIO and a real libvirt to guests that use them.
func TestDevices(t *testing.T) {
	host := libvirttest.StartEmulatedHost(t,
		"edu,addr=10.0,multifunction=on", "pci-testdev,addr=10.1", // like a GPU with its audio function
		"edu,addr=11.0",
		"edu,addr=12.0",                                              // for a VM of the operator
		"edu,addr=13.0,multifunction=on", "virtio-rng-pci,addr=13.1", // in a group with a device that the host uses
		"edu,addr=14.0") // not offered
	bind := func(driver string, slots ...string) {
		host.Shell(t, `driver=$1; shift
			for slot; do
				cd /sys/bus/pci/devices/0000:00:$slot
				echo $driver >driver_override
				[ ! -e driver ] || echo 0000:00:$slot >driver/unbind
				echo 0000:00:$slot >/sys/bus/pci/drivers_probe
			done`, append([]string{driver}, slots...)...)
	}
	bind("vfio-pci", "10.0", "10.1", "11.0", "12.0", "13.0")
	host.Shell(t, `echo "<domain type='qemu'><name>own</name><memory>65536</memory><os><type arch='x86_64'>hvm</type></os><devices>
		<hostdev mode='subsystem' type='pci'><source><address bus='0' slot='0x12' function='0'/></source></hostdev>
		</devices></domain>" >/run/own.xml; virsh define /run/own.xml; chmod 666 /dev/vfio/vfio`)

	in := installFor(t, host, porttest.Loopback(t))
	if err := os.WriteFile(filepath.Join(in.dir, "guest.qcow2"), libvirttest.BuildGuest(t), 0o600); err != nil {
		t.Fatal(err)
	}
	address := host.Trust(t, in.shell(t, "pleiad host credentials ca"))
	report := in.shell(t, `pleiad host create --driver libvirt --name kvm1 --address $1 --fingerprint $2 --metadata accelerator=emulation
		"$PLEIAD" host check kvm1; "$PLEIAD" host show kvm1`, address, host.Fingerprint)
	t.Log(report)
	mentions(t, report, "2 x 1234:11e8", "0 in use", "0000:00:13.0 is not for VMs", "0000:00:13.1, which the host's driver virtio-pci uses")

	in.shell(t, `pleiad image create guest.qcow2 -n guest -i EAGER
		pleiad subnet create -n guests --portgroups default --cidr 192.0.2.0/24 --gateway 192.0.2.1 --range 192.0.2.10-192.0.2.99 --unfiltered
		pleiad flavor create -n gpu -k vm -c 'vm.cpu 1 COUNT, vm.memory 32 MB' --device $1
		pleiad flavor create -n root -k ephemeral-disk -c 'ephemeral-disk 1 COUNT'
		pleiad tenant create demo
		pleiad tenant set demo
		pleiad resource-ticket create -n gold -l 'vm.device 3'
		pleiad project create -n web -r gold -p 100
		pleiad project set web`, libvirttest.Device)
	const create = `pleiad vm create -f gpu -i guest -d 'root root 1 boot=true' -n `
	boot := func(name string) (console, cards string) {
		id := in.shell(t, "pleiad vm show $1 | cut -f1 | head -1", name)
		log := "/var/log/libvirt/qemu/pleiad/" + id + "/console.log"
		host.Shell(t, "rm -f $1", log)
		in.shell(t, "pleiad vm start $1", name)
		await(t, name+" has used its device", func() bool {
			console = host.Shell(t, "cat $1", log)
			return strings.Contains(console, "device computed")
		})
		return console, host.Shell(t, `virsh dumpxml $1 | sed -n "s/.*<address domain='0x0000' bus='0x00' slot='0x\(..\)' function='0x\(.\)'.*/\1.\2/p" | xargs`, id)
	}
	in.shell(t, create+"a; "+create+"b")
	mentions(t, in.shell(t, "! "+create+"c 2>&1"), "too few free PCI devices")
	for _, vm := range []struct{ name, prints, cards string }{{"a", "second function", "10.0 10.1"}, {"b", "", "11.0"}} {
		console, cards := boot(vm.name)
		if mentions(t, console, "device computed 5040", vm.prints); cards != vm.cards {
			t.Errorf("VM %s: got the cards %q, want %q", vm.name, cards, vm.cards)
		}
	}

	t.Log("a card fails, and its replacement has another address")
	in.shell(t, "pleiad vm stop b")
	bind("none", "11.0")
	mentions(t, in.shell(t, `! pleiad vm start b 2>&1; "$PLEIAD" host check kvm1`), "is missing 1 x 1234:11e8 for VM b", "not all of them can start")
	bind("vfio-pci", "14.0")
	if _, cards := boot("b"); cards != "14.0" {
		t.Errorf("got the cards %q, want 14.0", cards)
	}

	in.shell(t, "for vm in a b; do pleiad vm stop $vm; pleiad vm delete $vm; done")
	host.Shell(t, "virsh undefine own")
	mentions(t, in.shell(t, `"$PLEIAD" host check kvm1`), "3 x 1234:11e8", "0 in use")
	in.checkEmpty(t)
}
