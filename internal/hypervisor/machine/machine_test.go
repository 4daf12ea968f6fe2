package machine_test

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/conformance"
	"github.com/pleiad/pleiad/internal/hypervisor/machine"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/machined/boot"
	"github.com/pleiad/pleiad/internal/node/machined/host"
	"github.com/pleiad/pleiad/internal/node/machined/machinetest"
	"github.com/pleiad/pleiad/internal/testutil/programtest"
)

func TestMain(m *testing.M) {
	boot.Continue()
	m.Run()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// rig is a machine whose node runs in real namespaces, with real mounts. Its reboots are simulated.
type rig struct {
	*host.Host
	system    *machinetest.System
	connector machine.Connector
}

var record = &model.Machine{Meta: model.Meta{ID: "id", Name: "rack-1"}, Fingerprint: strings.Repeat("ab", 32)}

// call connects a machine to a connector until ctx ends.
func call(ctx context.Context, t *testing.T, c *machine.Connector, handlers link.Handlers) {
	listener, err := new(net.ListenConfig).Listen(context.WithoutCancel(ctx), "tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close()
	near, err := new(net.Dialer).DialContext(context.WithoutCancel(ctx), "tcp", listener.Addr().String())
	check(t, err)
	far, err := listener.Accept()
	check(t, err)
	var server sync.WaitGroup
	server.Go(func() { _ = c.Answer(ctx, record, far) })
	handlers.Serve(ctx, near)
	server.Wait()
}

// inBackground runs f until all later cleanups of the test have ended.
func inBackground(t *testing.T, f func(context.Context)) {
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	t.Cleanup(func() { stop(); running.Wait() })
}

func newRig(t *testing.T) *rig {
	if testing.Short() {
		t.Skip("needs root")
	}
	r := &rig{system: machinetest.New(7)}
	r.Host = &host.Host{Dir: filepath.Join(t.TempDir(), "state"), System: r.system}
	r.system.Node = func(ctx context.Context) {
		first, hold, err := boot.Start(ctx, r.Root())
		if err == nil {
			err = hold.Close()
			<-ctx.Done()
			err = errors.Join(err, first.Process.Kill())
			_ = first.Wait()
		}
		if err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(func() { check(t, r.Erase(context.Background())) })
	inBackground(t, func(ctx context.Context) {
		r.system.Run(ctx, func(ctx context.Context) {
			if err := r.Resume(ctx); err != nil {
				t.Error(err)
			}
			call(ctx, t, &r.connector, r.Handlers())
		})
	})
	return r
}

func connect(t *testing.T, c *machine.Connector) hypervisor.Driver {
	d, _, err := c.Connect(t.Context(), hypervisor.Target{Address: "Rack-1"})
	check(t, err)
	return d
}

func (r *rig) console(string) string {
	text, _ := os.ReadFile(filepath.Join(r.Root(), "console"))
	return string(text)
}

//go:embed testdata/init
var initSource embed.FS

func buildImage(t *testing.T) func() (hypervisor.Payload, error) {
	dir := t.TempDir()
	root := filepath.Join(dir, "root")
	programtest.Build(t, initSource, "testdata/init", filepath.Join(root, "sbin", "init"))
	if out, err := exec.CommandContext(t.Context(), "mksquashfs", root, filepath.Join(dir, "image"), "-quiet", "-no-progress").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	image, err := os.ReadFile(filepath.Join(dir, "image"))
	check(t, err)
	return func() (hypervisor.Payload, error) {
		return hypervisor.Payload{Parts: map[string]hypervisor.Part{"lxd-squashfs": {Reader: bytes.NewReader(image), Size: int64(len(image))}}}, nil
	}
}

func TestConformance(t *testing.T) {
	conformance.Run(t, func(t *testing.T) conformance.Fixture {
		r := newRig(t)
		return conformance.Fixture{
			Driver: connect(t, &r.connector), Other: connect(t, &r.connector), Datastore: link.Datastore, Open: buildImage(t), Output: r.console,
			Network: func(int) model.VMNetwork { return model.VMNetwork{Network: machinetest.Network} },
			Images: func(*testing.T) int {
				images, _ := os.ReadDir(filepath.Join(r.Dir, "images"))
				return len(images)
			},
			Foreign: func(t *testing.T) func(*testing.T) {
				neighbor := filepath.Join(r.Dir, "../etc")
				check(t, os.WriteFile(neighbor, nil, 0o600))
				return func(t *testing.T) {
					_, err := os.Stat(neighbor)
					check(t, err)
				}
			},
		}
	})
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.After(time.Minute); !done(); {
		select {
		case <-deadline:
			t.Fatalf("timed out waiting until %s", what)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func TestNodeOutlastsRebootAndLeavesNothing(t *testing.T) {
	r, ctx := newRig(t), t.Context()
	d := connect(t, &r.connector)
	spec := hypervisor.VMSpec{
		ID: uuid.NewString(), Name: "node", ImageID: uuid.NewString(), Node: true, Size: link.SizeName, Datastore: link.Datastore,
		Networks: []model.VMNetwork{{Network: machinetest.Network}},
	}
	data, late := hypervisor.DiskSpec{ID: uuid.NewString(), Datastore: link.Datastore}, hypervisor.DiskSpec{ID: uuid.NewString(), Datastore: link.Datastore}
	check(t, d.EnsureImage(ctx, hypervisor.Image{ID: spec.ImageID}, buildImage(t)))
	_, err := d.CreateVM(ctx, spec)
	check(t, errors.Join(err, d.CreateDisk(ctx, data), d.CreateDisk(ctx, late), d.AttachDisk(ctx, spec.ID, hypervisor.DiskAt{DiskSpec: data, Path: "/mnt/data"})))
	check(t, d.StartVM(ctx, spec.ID))
	boots := func(n int) {
		t.Helper()
		await(t, "the node has booted", func() bool { return strings.Contains(r.console(""), fmt.Sprint("process 1\ndisk /mnt/data seen ", n)) })
	}
	boots(0)
	check(t, r.system.Reboot(ctx))
	boots(1)

	// The running node sees a new disk, but cannot have one where a link leads out of its root.
	check(t, os.Symlink(t.TempDir(), filepath.Join(r.Root(), "outside")))
	await(t, "the machine has called again", func() bool { _, err := d.VMs(ctx); return err == nil })
	if err := d.AttachDisk(ctx, spec.ID, hypervisor.DiskAt{DiskSpec: late, Path: "/outside/late"}); err == nil {
		t.Error("got a disk outside the node, want an error")
	}
	check(t, d.AttachDisk(ctx, spec.ID, hypervisor.DiskAt{DiskSpec: late, Path: "/late"}))
	if out, err := exec.CommandContext(ctx, "sh", "-c", `grep -l "$1/data /late " /proc/[0-9]*/mountinfo; true`, "sh", late.ID).Output(); len(out) == 0 {
		t.Errorf("got no process with the disk at /late (%v), want the node's", err)
	}

	r.system.Change(func(m *model.MachineInventory) { m.Runtimes = []string{"dockerd"} })
	if err := d.DeleteVM(ctx, spec.ID); err == nil || !strings.Contains(err.Error(), "has dockerd") || r.system.Reboots() != 2 {
		t.Errorf("got %v after %d reboots, want the second reboot and a failed check", err, r.system.Reboots())
	}
	next := spec
	next.ID = uuid.NewString()
	if _, err := d.CreateVM(ctx, next); err == nil {
		t.Error("got a node on a machine that has failed its check, want an error")
	}
	r.system.Change(func(m *model.MachineInventory) { m.Runtimes = nil })
	check(t, d.DeleteVM(ctx, spec.ID))
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	check(t, err)
	if _, err := os.Stat(filepath.Dir(r.Root())); err == nil || strings.Contains(string(mounts), r.Dir) {
		t.Errorf("got the node's directory (%v) or its mounts, want none", err)
	}
	if visits, err := os.ReadFile(filepath.Join(r.Dir, "disks", data.ID, "data/visits")); len(visits) != 2 {
		t.Errorf("got %q and %v on the disk, want its data", visits, err)
	}
}

// A tenant can make its machine answer anything.
func TestAnswersAreChecked(t *testing.T) {
	answer := func(result any, err error) link.Handler {
		return func(context.Context, link.Request) (any, error) { return result, err }
	}
	var c machine.Connector
	inBackground(t, func(ctx context.Context) {
		call(ctx, t, &c, link.Handlers{
			link.OpStatus:  answer(link.Status{}, nil),
			link.OpVMs:     answer([]hypervisor.VM{{ID: "../other"}}, nil),
			link.OpDisks:   answer(make([]hypervisor.Disk, 1<<16), nil),
			link.OpStartVM: answer(nil, model.Errorf(model.CodeHostCertificate, "first\nsecond").With("fingerprint", "mine")),
		})
	})
	d, ctx := connect(t, &c), t.Context()
	_, facts := d.Facts(ctx)
	_, vms := d.VMs(ctx)
	_, disks := d.Disks(ctx)
	_, _, other := c.Connect(ctx, hypervisor.Target{Address: "rack-1", Fingerprint: strings.Repeat("cd", 32)})
	for want, err := range map[string]error{
		"no network interface": facts, "invalid id": vms, "did not list its disks": disks, "has the fingerprint abab": other,
		"HypervisorError: host Rack-1 could not start its node: first second": d.StartVM(ctx, "id"),
		"upgrade the package": d.StopVM(ctx, "id", 0),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
