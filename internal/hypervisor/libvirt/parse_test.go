package libvirt

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"

	rpc "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"
)

var addresses = map[string]string{
	"qemu+tls://kvm1":                    "qemu+tls kvm1:16514",
	"qemu+tls://[fd00::1]:7/system":      "qemu+tls [fd00::1]:7",
	"qemu+ssh://ops@kvm1/system":         "qemu+ssh kvm1:22 ops",
	"qemu:///system":                     "qemu+unix   [/run/libvirt/libvirt-sock /run/libvirt/virtqemud-sock]",
	"qemu+unix:///system?socket=/s":      "qemu+unix   [/s]",
	"unix:/s":                            "qemu+unix   [/s]",
	"kvm1":                               "must be qemu+tls://HOST",
	"qemu+tcp://kvm1":                    "must be qemu+tls://HOST",
	"qemu://kvm1/system":                 "must be qemu+tls://HOST",
	"qemu:///session":                    "must have the path /system",
	"qemu+ssh://ops:secret@kvm1":         "must not contain a password",
	"qemu+tls://kvm1/system?no_verify=1": "must have no parameter",
}

func TestParseAddress(t *testing.T) {
	for text, want := range addresses {
		contains(t, fmt.Sprint(parseAddress(text)), want)
	}
}

func FuzzAddress(f *testing.F) {
	for text := range addresses {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		a, err := parseAddress(text)
		if err == nil && ((a.transport == overSocket) != (a.hostPort == "") || !path.IsAbs(a.sockets[0])) {
			t.Errorf("got %+v, want a host for a remote transport and an absolute path", a)
		}
	})
}

func FuzzVolumeName(f *testing.F) {
	f.Add("pleiad-vm-01900000-0000-7000-8000-000000000000.host.root.qcow2")
	f.Fuzz(func(t *testing.T, text string) {
		if name, ok := parseVolumeName(text); ok && (name.String() != text || strings.Contains(text, "/")) {
			t.Errorf("got %q, want the plain file name %q", name, text)
		}
	})
}

func TestSharedID(t *testing.T) {
	for doc, want := range map[string]string{
		`<pool type="dir"><name>local</name></pool>`:                                       "",
		`<pool type="dir"><name>ceph</name></pool>`:                                        "libvirt:ceph",
		`<pool type="netfs"><source><host name="NAS"/><dir path="/vms/"/></source></pool>`: "netfs://nas/vms",
	} {
		p, err := parse[libvirtxml.StoragePool](doc, nil)
		must(t, err)
		equal(t, doc, sharedID(p, []string{"ceph"}), want)
	}
}

func TestSCSIDevice(t *testing.T) {
	for unit, want := range map[uint]string{0: "sda", 25: "sdz", 26: "sdaa", 52: "sdba"} {
		equal(t, fmt.Sprint("unit ", unit), scsiDevice(unit), want)
	}
}

func TestAcceleratorFinding(t *testing.T) {
	for _, c := range []struct{ setting, offered, want string }{
		{"", typeKVM, "OK libvirt offers KVM; Pleiad tests it"},
		{"", typeEmulated, "WARNING VMs run in software emulation"},
		{"", "xen", "ERROR libvirt cannot run x86-64 VMs"},
		{"kvm", typeKVM, "OK libvirt offers KVM }"},
		{"kvm", typeEmulated, "ERROR the host has the setting accelerator=kvm"},
	} {
		caps, err := parse[libvirtxml.Caps](`<capabilities><guest><arch name="x86_64"><domain type="`+c.offered+`"/></arch></guest></capabilities>`, nil)
		must(t, err)
		contains(t, fmt.Sprint(acceleratorFinding(c.setting, caps)), c.want)
	}
}

func TestProberRemembersOnlyResults(t *testing.T) {
	var p prober
	defer p.stop()
	runs := 0
	for _, want := range []string{"", typeKVM, typeKVM} {
		got, _ := p.await(t.Context(), func(context.Context) (acceleration, error) {
			if runs++; runs == 1 {
				return acceleration{}, errors.New("the pool is full")
			}
			return acceleration{domainType: typeKVM}, nil
		})
		equal(t, "type", got.domainType, want)
	}
	equal(t, "runs", runs, 2)
}

func TestPausedByIOError(t *testing.T) {
	vm := (&domain{state: rpc.DomainPaused, reason: int32(rpc.DomainPausedIoerror)}).view()
	contains(t, vm.Stalled, "I/O error")
}
