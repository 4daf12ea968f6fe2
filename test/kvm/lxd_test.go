package kvm

import (
	"bytes"
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// TestLXD runs virtual machines on a real LXD daemon.
func TestLXD(t *testing.T) {
	image := env(t, "PLEIAD_MACHINE_IMAGE")
	host := lxdtest.StartEmulatedHost(t, "100.64.41.1/24")
	d, _, err := lxd.Connector{}.Connect(t.Context(), hypervisor.Target{
		Address: "unix:" + host.Socket, Metadata: map[string]string{"isolation": "vm", "console-log": "true"}})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if facts, err := d.Facts(t.Context()); err != nil || facts.Isolation != model.IsolationVM || !slices.Equal(facts.ImageFormats, []string{"qcow2"}) {
		t.Fatalf("got facts %+v, %v, want those of a host for virtual machines", facts, err)
	}
	t.Run("root disks grow and are exported", func(t *testing.T) { lxdTest{t, d, t.Context()}.rootDisks() })
	t.Run("a copy has the root disk", func(t *testing.T) { lxdTest{t, d, t.Context()}.copied() })
	t.Run("a node boots", func(t *testing.T) { lxdTest{t, d, t.Context()}.node(host, image) })
}

type lxdTest struct {
	*testing.T
	d   hypervisor.Driver
	ctx context.Context
}

func (t lxdTest) ok(err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// create uploads a qcow2 disk, creates a VM from it, and returns the VM's ID.
func (t lxdTest) create(disk []byte, spec hypervisor.VMSpec) string {
	t.Helper()
	spec.ID, spec.ImageID, spec.Name, spec.Owner = uuid.NewString(), uuid.NewString(), "machine", "test"
	t.ok(t.d.EnsureImage(t.ctx, hypervisor.Image{ID: spec.ImageID}, func() (hypervisor.Payload, error) {
		return hypervisor.Payload{Parts: map[string]hypervisor.Part{"qcow2": {Reader: bytes.NewReader(disk), Size: int64(len(disk))}}}, nil
	}))
	_, err := t.d.CreateVM(t.ctx, spec)
	t.ok(err)
	return spec.ID
}

// rootDisks creates each VM from the export of the previous one.
func (t lxdTest) rootDisks() {
	file := filepath.Join(t.TempDir(), "disk")
	t.ok(exec.CommandContext(t.ctx, "qemu-img", "create", "-f", "qcow2", file, "16M").Run())
	disk, err := os.ReadFile(file)
	t.ok(err)
	for _, size := range []int64{64 << 20, 8 << 20} {
		id := t.create(disk, hypervisor.VMSpec{Resources: model.Capacity{Disk: size}})
		var exported bytes.Buffer
		t.ok(t.d.ExportVM(t.ctx, id, &exported))
		disk = exported.Bytes()
		if got, err := imagefile.QCOW2Size(disk); err != nil || got != 64<<20 {
			t.Errorf("requested %d bytes: got a disk of %d, %v, want 64 MiB", size, got, err)
		}
		t.ok(t.d.DeleteVM(t.ctx, id))
	}
}

func (t lxdTest) copied() {
	before, after := filepath.Join(t.TempDir(), "before"), filepath.Join(t.TempDir(), "after")
	disk, err := exec.CommandContext(t.ctx, "sh", "-ec", `qemu-img create -qf qcow2 "$0" 16M; qemu-io -c 'write -qP 7 1M 1M' "$0"; cat "$0"`, before).Output()
	t.ok(err)
	from := hypervisor.Instance{Host: t.d, Spec: hypervisor.VMSpec{Disks: []hypervisor.DiskAt{newLXDDisk()}}}
	from.Spec.ID = t.create(disk, from.Spec)
	to := hypervisor.Instance{Host: t.d, Spec: hypervisor.VMSpec{ID: uuid.NewString(), Name: "copy", Owner: "test", Disks: []hypervisor.DiskAt{newLXDDisk()}}}
	export := func(vm hypervisor.Instance, file string) {
		var exported bytes.Buffer
		t.ok(t.d.ExportVM(t.ctx, vm.Spec.ID, &exported))
		t.ok(os.WriteFile(file, exported.Bytes(), 0o600))
	}
	export(from, before) // LXD has added a partition table
	t.ok(lxd.Connector{}.CopyVM(t.ctx, from, to))
	t.ok(lxd.Connector{}.PurgeVM(t.ctx, from))
	export(to, after)
	t.ok(exec.CommandContext(t.ctx, "qemu-io", "-c", "read -P 7 1M 1M", after).Run())
	t.ok(exec.CommandContext(t.ctx, "qemu-img", "compare", before, after).Run())
	t.ok(t.d.StartVM(t.ctx, to.Spec.ID))
	t.ok(lxd.Connector{}.PurgeVM(t.ctx, to))
}

func (t lxdTest) node(host lxdtest.Host, image string) {
	controller, err := net.ListenTCP("tcp", &net.TCPAddr{IP: host.Config.Address.Addr().AsSlice()})
	t.ok(err)
	defer controller.Close()
	networks := []model.VMNetwork{{Network: host.Config.Bridge, MACAddress: "02:00:64:40:29:14", IPAddress: "100.64.41.20", Prefix: 24}}
	userData, err := bootstrap.UserData(bootstrap.Bootstrap{NodeID: uuid.NewString(), Hostname: "machine", Token: "a.b.c", Network: networks,
		ControllerURLs: []string{"https://" + controller.Addr().String()}, CAFingerprint: strings.Repeat("ab", 32)})
	t.ok(err)
	disk, err := exec.CommandContext(t.ctx, "tar", "-xOf", image, "qcow2/node.qcow2").Output()
	t.ok(err)
	id := t.create(disk, hypervisor.VMSpec{Node: true, Networks: networks, UserData: userData,
		Resources: model.Capacity{Disk: 11 << 30}, Disks: []hypervisor.DiskAt{newLXDDisk()}})
	t.ok(t.d.ResizeVM(t.ctx, id, model.Capacity{MilliCPU: 500, Memory: 768 << 20}))
	t.ok(t.d.StartVM(t.ctx, id))

	// Only the seed tells the agent where to connect.
	t.ok(controller.SetDeadline(time.Now().Add(10 * time.Minute)))
	agent, acceptErr := controller.Accept()
	console, err := t.d.ConsoleTail(t.ctx, id, 64<<10)
	t.ok(err)
	if acceptErr != nil || !strings.Contains(console, "starting the agent") {
		t.Fatalf("got %v and console output\n%s\nwant the agent to start and connect", acceptErr, console)
	}
	t.ok(agent.Close())

	first, moved := newLXDDisk(), newLXDDisk()
	t.ok(t.d.CreateDisk(t.ctx, first.DiskSpec))
	t.ok(t.d.AttachDisk(t.ctx, id, first))
	t.ok(t.d.DetachDisk(t.ctx, id, first.ID))
	var content bytes.Buffer
	t.ok(t.d.ExportDisk(t.ctx, first.ID, &content))
	t.ok(t.d.ImportDisk(t.ctx, moved.DiskSpec, &content))
	t.ok(t.d.DeleteDisk(t.ctx, first.ID))
	t.ok(t.d.AttachDisk(t.ctx, id, moved))

	t.ok(t.d.SuspendVM(t.ctx, id))
	t.expectPower(id, hypervisor.Suspended)
	t.ok(t.d.StartVM(t.ctx, id))
	t.expectPower(id, hypervisor.Running)
	t.ok(t.d.StopVM(t.ctx, id, 30))
	t.expectPower(id, hypervisor.Stopped)
	t.ok(t.d.DeleteVM(t.ctx, id))
	if disks, err := t.d.Disks(t.ctx); err != nil || len(disks) != 1 || disks[0].ID != moved.ID {
		t.Errorf("got disks %+v, %v, want only the persistent disk %s", disks, err, moved.ID)
	}
}

func (t lxdTest) expectPower(id string, want hypervisor.PowerState) {
	t.Helper()
	if vm, err := t.d.VM(t.ctx, id); err != nil || vm.Power != want {
		t.Fatalf("got VM %+v, %v, want it %s", vm, err, want)
	}
}

func newLXDDisk() hypervisor.DiskAt {
	return hypervisor.DiskAt{Path: "/mnt/data", DiskSpec: hypervisor.DiskSpec{ID: uuid.NewString(), Name: "data", Size: 16 << 20, Owner: "test"}}
}
