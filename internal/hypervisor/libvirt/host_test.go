package libvirt

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// TestHost runs its cases on one daemon, which takes seconds to start.
func TestHost(t *testing.T) {
	t.Parallel()
	l := newLab(t, 221)
	for _, c := range []struct {
		name string
		test func(*testing.T, *lab)
	}{
		{"inspection", testInspect},
		{"test VM of the inspection", testTrial},
		{"TLS", testTLS},
		{"SSH", testSSH},
		{"what the operator sees", testOperatorView},
		{"the daemon hangs and restarts", testRestart},
		{"discs and many disks", testDevices},
		{"images that refer to other files", testBadImages},
		{"files that would stop a pool", testMalformedFiles},
		{"interrupted transfers", testInterrupted},
		{"forged addresses", testFilter},
		{"full pool", testFullPool},
		{"stopped pool", testStoppedPool},
		{"shared pool", testSharedPool},
		{"probe of KVM", testProbe},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Cleanup(func() { equal(t, "files left behind", l.files(t), "") })
			c.test(t, l)
		})
	}
}

func newDisk() hypervisor.DiskSpec {
	return hypervisor.DiskSpec{ID: uuid.NewString(), Size: 1 << 20, Owner: "here"}
}

func inspect(t *testing.T, target hypervisor.Target) (report model.HostReport, problems string) {
	t.Helper()
	report, err := Connector{}.Inspect(t.Context(), target)
	must(t, err)
	for _, f := range report.Findings {
		if f.Severity == model.SeverityError {
			problems += f.Message + "\n"
		}
	}
	return report, problems
}

func testInspect(t *testing.T, l *lab) {
	report, problems := inspect(t, l.target())
	equal(t, "problems", problems, "")
	contains(t, fmt.Sprint(report.Findings), "WARNING VMs run in software emulation", "WARNING neither AppArmor nor SELinux")
	contains(t, fmt.Sprint(report.Choices), l.Bridge, "[default] false")
	if got := time.UnixMilli(report.Time); time.Since(got).Abs() > time.Hour {
		t.Errorf("got the time %s, want the current one", got)
	}
	l.Shell(t, `virsh 'pool-define-as off dir --target /var/off; pool-define-as lvm logical'
		echo '<network><name>off</name></network>' | virsh net-define /dev/stdin`)
	_, problems = inspect(t, l.target("pools=typo;off;lvm", "networks=typo;off", "accelerator=turbo"))
	contains(t, problems, "no storage pool typo (available: default)", "not started storage pool off", "lvm of type logical",
		"no network or bridge typo", "not started network off", `unknown accelerator "turbo"`)
	refused(t, l.target("shared-pools=typo"), model.CodeHostDriver, "shared pool typo")
	readOnly := l.target()
	readOnly.Address += "-ro"
	_, problems = inspect(t, readOnly)
	contains(t, problems, "does not allow Pleiad to write to storage pool default")
}

func testOperatorView(t *testing.T, l *lab) {
	d, ctx := open(t, l.target("networks="+l.Bridge)), t.Context()
	spec := l.spec(t, d)
	spec.Tenant, spec.Project, spec.Tags = "acme", "shop", map[string]string{"role": "<worker>"}
	spec.Networks = []model.VMNetwork{l.network(0)}
	_, err := d.CreateVM(ctx, spec)
	fails(t, err, model.CodeHypervisorError, "no network or bridge default")
	spec.Networks[0].Network = l.Bridge
	id := create(t, d, spec)
	l.Shell(t, "virsh domrename $1 renamed", id)
	must(t, d.ResizeVM(ctx, id, model.Capacity{MilliCPU: 1500, Memory: 48 << 20}))
	boot(t, d, id)
	contains(t, l.Shell(t, "virsh dumpxml renamed"), "<title>acme/shop/vm<", "role: &lt;worker&gt;", "'static'>2</vcpu>", "49152</currentMemory>")
	contains(t, l.Shell(t, "ip link show master $1", l.Bridge), "vnet")
	equal(t, "QEMU's user", l.Shell(t, "ps -o user:20= -p $(cat /run/libvirt/qemu/renamed.pid)"), "libvirt-qemu")
	fails(t, d.DeleteImage(ctx, spec.ImageID), model.CodeHypervisorError, "for VM "+id)
	fails(t, d.ExportVM(ctx, id, io.Discard), model.CodeHypervisorError, "stop the VM")

	must(t, d.SuspendVM(ctx, id))
	must(t, d.StopVM(ctx, id, 120))
	// Rotate the log like virtlogd, once that has written all of it.
	l.Shell(t, `until grep -q 'powering off' $1; do sleep 0.1; done; sed -n '$p' $1 >$1.0; rm $1; echo more >$1`, consoleFile(id))
	console, err := d.ConsoleTail(ctx, id, 12)
	must(t, err)
	contains(t, strings.ReplaceAll(console, "\n", ""), "offmore")
}

func testRestart(t *testing.T, l *lab) {
	d := open(t, l.target())
	id := create(t, d, l.spec(t, d))
	boot(t, d, id)
	l.Shell(t, "kill -STOP $(cat /run/libvirtd.pid)")
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := d.VMs(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got error %v from a daemon that hangs, want the caller's deadline", err)
	}
	l.Shell(t, "kill -CONT $(cat /run/libvirtd.pid)")
	_, err := d.VMs(t.Context()) // leaves an idle connection for the restart to break
	must(t, err)
	l.Restart(t)
	vm, err := d.VM(t.Context(), id)
	must(t, err)
	equal(t, "power", vm.Power, hypervisor.Running)
	equal(t, "boots", strings.Count(boot(t, d, id), "# booted"), 1)
}

func testDevices(t *testing.T, l *lab) {
	d, ctx := open(t, l.target()), t.Context()
	spec := l.spec(t, d)
	for range 8 { // more than libvirt puts on one controller by default
		spec.Disks = append(spec.Disks, hypervisor.DiskAt{DiskSpec: newDisk()})
	}
	id := create(t, d, spec)
	insert := func(text string) {
		must(t, d.AttachISO(ctx, id, model.ISO{}, strings.NewReader(text+strings.Repeat("\x00", 0x8001-len(text))+"CD001")))
	}
	drive := func() string { return l.Shell(t, `virsh "domblklist $1; domblklist $1 --inactive"`, id) }
	insert("first")
	insert("second")
	contains(t, boot(t, d, id), "disc second", "disk "+spec.Disks[7].ID)
	insert("third")
	equal(t, "definitions with the disc", strings.Count(drive(), partDisc), 2)
	must(t, d.DetachISO(ctx, id))
	must(t, d.DetachISO(ctx, id))
	equal(t, "traces of the disc", strings.Count(drive()+l.files(t), partDisc), 0)
}

func testBadImages(t *testing.T, l *lab) {
	d := open(t, l.target())
	for options, want := range map[string]string{
		"-f qcow2 -F raw -b /etc/passwd":  "backing file",
		"-f qcow2 -o data_file=/run/data": "external data file",
		"-f vmdk":                         "qemu-img convert",
	} {
		file := []byte(l.Shell(t, "qemu-img create -q $1 /run/bad 1M; cat /run/bad", options))
		fails(t, d.EnsureImage(t.Context(), hypervisor.Image{ID: uuid.NewString()}, payload(file)), model.CodeUnsupported, want)
		fails(t, d.ImportDisk(t.Context(), newDisk(), bytes.NewReader(file)), model.CodeUnsupported, want)
	}
}

func testMalformedFiles(t *testing.T, l *lab) {
	d, ctx := open(t, l.target()), t.Context()
	hostile, other := create(t, d, l.spec(t, d)), create(t, d, l.spec(t, d))
	const truncated = 80 // bytes of a qcow2 header
	fails(t, d.AttachISO(ctx, hostile, model.ISO{}, bytes.NewReader(l.guest[:truncated])), model.CodeUnsupported, "ISO 9660")
	l.Shell(t, "cat /var/lib/libvirt/images/pleiad-image-* | head -c $1 | install -D /dev/stdin $2", fmt.Sprint(truncated), consoleFile(hostile))
	boot(t, d, other)
	must(t, d.DeleteVM(ctx, hostile))
	l.Shell(t, "rm -f $1", consoleFile(hostile))
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func testInterrupted(t *testing.T, l *lab) {
	d, disk := open(t, l.target()), newDisk()
	content := append(bytes.Clone(l.guest), make([]byte, 8<<20)...)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	half := io.MultiReader(bytes.NewReader(content[:len(content)/2]), readerFunc(func([]byte) (int, error) {
		l.Restart(t) // so that the driver cannot clean up
		cancel()
		return 0, ctx.Err()
	}))
	if err := d.ImportDisk(ctx, disk, half); !errors.Is(err, context.Canceled) {
		t.Fatalf("got error %v, want context.Canceled", err)
	}
	contains(t, l.files(t), disk.ID)
	must(t, d.ImportDisk(t.Context(), disk, bytes.NewReader(content)))

	r, w := io.Pipe()
	r.Close()
	if err := d.ExportDisk(t.Context(), disk.ID, w); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got error %v, want the writer's", err)
	}
	var got bytes.Buffer
	must(t, d.ExportDisk(t.Context(), disk.ID, &got))
	equal(t, "the disk has the whole content", bytes.Equal(got.Bytes(), content), true)
	must(t, d.DeleteDisk(t.Context(), disk.ID))
}

func testFullPool(t *testing.T, l *lab) {
	l.Shell(t, "mkdir /var/small; mount -t tmpfs -o size=2m small /var/small; virsh pool-create-as small dir --target /var/small")
	d, ctx := open(t, l.target("pools=small")), t.Context()
	large := append(bytes.Clone(l.guest), make([]byte, 16<<20)...)
	fails(t, d.EnsureImage(ctx, hypervisor.Image{ID: uuid.NewString()}, payload(large)), model.CodeInsufficientCapacity, "bytes needed")
	fails(t, d.ImportDisk(ctx, newDisk(), bytes.NewReader(large)), model.CodeInsufficientCapacity, "no room")
	equal(t, "files", l.Shell(t, "ls /var/small"), "")
	_, problems := inspect(t, l.target("pools=small"))
	contains(t, problems, "too little")

	l.Shell(t, "mount -o remount,size=8m /var/small")
	spec := l.spec(t, d)
	l.Shell(t, "! cat /dev/zero >/var/small/filler")
	_, err := d.CreateVM(ctx, spec)
	fails(t, err, model.CodeInsufficientCapacity, "no room")
	l.Shell(t, "rm /var/small/filler")
	create(t, d, spec)
}

func testStoppedPool(t *testing.T, l *lab) {
	l.Shell(t, "mkdir /var/spare; virsh 'pool-define-as spare dir --target /var/spare; pool-start spare'")
	d, ctx := open(t, l.target("pools=default;spare")), t.Context()
	hidden, other := newDisk(), newDisk()
	hidden.Datastore = "spare"
	must(t, d.CreateDisk(ctx, hidden))
	l.Shell(t, "virsh pool-destroy spare")

	facts, err := d.Facts(ctx)
	must(t, err)
	equal(t, "spare", facts.Datastores[1], model.HostDatastore{Name: "spare", Type: "dir", Unavailable: true})
	contains(t, facts.Notes[0], "virsh pool-start spare")
	fails(t, d.DeleteDisk(ctx, hidden.ID), model.CodeHypervisorError, "not started storage pool spare")
	fails(t, d.CreateDisk(ctx, hidden), model.CodeHypervisorError, "not started storage pool spare")
	must(t, d.CreateDisk(ctx, other))
	disks, err := d.Disks(ctx)
	must(t, err)
	equal(t, "disks", len(disks), 1)
	must(t, d.DeleteDisk(ctx, other.ID))
	must(t, d.DeleteVM(ctx, create(t, d, l.spec(t, d))))

	l.Shell(t, "virsh pool-start spare")
	must(t, d.DeleteDisk(ctx, hidden.ID))
	equal(t, "files", l.Shell(t, "ls /var/spare"), "")
}

func testSharedPool(t *testing.T, l *lab) {
	dir, err := os.MkdirTemp("/tmp", "shared") // which both hosts and their QEMU can reach
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	var drivers []*Driver
	for _, h := range []*lab{l, newLab(t, 222)} {
		h.Shell(t, "chmod 711 $1; virsh pool-create-as nas dir --target $1", dir)
		t.Cleanup(func() { h.Shell(t, "virsh pool-destroy nas") })
		d := open(t, h.target("pools=nas;default", "shared-pools=nas"))
		facts, err := d.Facts(t.Context())
		must(t, err)
		equal(t, "shared IDs", facts.Datastores[0].SharedID+","+facts.Datastores[1].SharedID, "libvirt:nas,")
		drivers = append(drivers, d)
	}
	a, b, ctx := drivers[0], drivers[1], t.Context()
	disk := hypervisor.DiskAt{DiskSpec: newDisk()}
	must(t, a.CreateDisk(ctx, disk.DiskSpec))
	first := l.spec(t, a)
	must(t, a.AttachDisk(ctx, create(t, a, first), disk))
	disks, err := b.Disks(ctx)
	must(t, err)
	contains(t, fmt.Sprint(disks), disk.ID)
	// The other host must leave the files of this VM and its image alone.
	must(t, errors.Join(b.DeleteVM(ctx, first.ID), b.DeleteImage(ctx, first.ImageID)))
	contains(t, boot(t, a, first.ID), disk.ID+" seen 0 times")
	must(t, a.DetachDisk(ctx, first.ID, disk.ID))

	second := l.spec(t, b)
	second.Datastore = "default" // another pool than its image's
	must(t, b.AttachDisk(ctx, create(t, b, second), disk))
	contains(t, boot(t, b, second.ID), disk.ID+" seen 1 times")
}

func testProbe(t *testing.T, l *lab) {
	l.Shell(t, "virsh vol-create-as default pleiad-probe-01900000-0000-7000-8000-000000000000.interrupted.img 0")
	d := open(t, l.target("accelerator="))
	must(t, d.call(t.Context(), "test", changeTimeout, func(r *request) error { return runTestVM(r, typeEmulated) }))

	// Whether KVM works depends on this machine, but the facts and the VMs must agree.
	id := create(t, d, l.spec(t, d))
	facts, err := d.Facts(t.Context())
	must(t, err)
	t.Logf("notes: %q", facts.Notes)
	want := typeKVM
	if len(facts.Notes) > 0 {
		contains(t, facts.Notes[0], "software emulation")
		want = typeEmulated
	}
	contains(t, l.Shell(t, "virsh dumpxml $1", id), "<domain type='"+want+"'")
	equal(t, "domains", l.Shell(t, "virsh list --all --uuid"), id)
}
