//go:build linux

package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/machine"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/machined"
	"github.com/pleiad/pleiad/internal/node/machined/machinetest"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// rack is a server for the real program of machines, whose systems and nodes are simulated.
type rack struct {
	*running
	t     *testing.T
	admin *person
	nodes simnode.Nodes
}

type ownMachine struct {
	*machined.Machine
	*machinetest.System
	dir string
}

func newRack(t *testing.T, rootfs []byte) *rack {
	t.Parallel()
	r := &rack{t: t}
	var controller atomic.Pointer[control.Controller]
	r.nodes.Dial = func(context.Context) (simnode.Controller, error) { return controller.Load().Nodes, nil }
	r.running = serve(t, Options{
		Advertise: []string{"127.0.0.1"}, Started: controller.Store,
		Kinds: kind.NewRegistry(kubernetes.Kind{}), Connectors: hypervisor.Connectors{model.MachineDriver: &machine.Connector{}},
	})
	r.admin = r.person(t)
	r.admin.does("target login --token-file "+filepath.Join(r.dir, "admin.token"), "")
	r.admin.does("-n image create "+saveFile(t, "node", archivetest.Kubernetes(t, rootfs)), "")
	return r
}

func (r *rack) token(flags string) string {
	return strings.Fields(r.admin.does("-n machine token"+flags, `^echo \S+ \| sudo pleiad-machine join `+r.url+"\n$"))[1]
}

func (r *rack) machine(number int) ownMachine {
	m := ownMachine{System: machinetest.New(number), dir: r.t.TempDir()}
	m.Machine = machined.New(m.dir, m.System)
	m.Node = func(ctx context.Context) {
		userData, _ := os.ReadFile(filepath.Join(m.dir, "node/root/etc/pleiad/user-data"))
		r.nodes.Run(ctx, "", hypervisor.VMSpec{UserData: userData})
	}
	return m
}

// join starts the machine's service, too.
func (r *rack) join(m ownMachine, token, name string) {
	r.t.Helper()
	joined, err := m.Join(r.t.Context(), r.url, token, name)
	check(r.t, err)
	r.admin.does("machine show "+name, "(?s)PENDING.*nvme0n1 Simulated SSD.*"+joined.Fingerprint)
	var running sync.WaitGroup
	running.Go(func() {
		m.System.Run(r.t.Context(), func(ctx context.Context) {
			if err := m.Machine.Run(ctx, slog.New(slog.DiscardHandler)); err != nil {
				r.t.Error(err)
			}
		})
	})
	r.t.Cleanup(running.Wait)
}

func (r *rack) refuses(m ownMachine, token, name, want string) {
	r.t.Helper()
	_, err := m.Join(r.t.Context(), r.url, token, name)
	if known, ok := errors.AsType[*model.Error](err); !ok || !strings.Contains(known.Error(), want) || known.Action == "" || strings.Contains(known.Error(), token) {
		r.t.Errorf("%s: got %v, want %q with a next action and without the token", name, err, want)
	}
}

func TestMachinesJoin(t *testing.T) {
	r := newRack(t, []byte("root"))
	brief, token, first := r.token(" --valid-for 1s"), r.token(""), r.machine(11)
	with := func(change func(*model.MachineInventory)) ownMachine {
		m := r.machine(12)
		m.Change(change)
		return m
	}
	r.refuses(with(func(m *model.MachineInventory) { m.Architecture = "aarch64" }), token, "arm", "architecture is aarch64")
	r.refuses(with(func(m *model.MachineInventory) { m.Runtimes = []string{"podman"} }), token, "busy", "has podman")
	r.refuses(first, token, "no name", "--name")
	r.refuses(first, token[:len(token)-1], "cut", "not a whole join token")
	r.refuses(first, strings.Replace(token, ".", ".A", 1), "unknown", "does not know the token")
	r.refuses(first, token[:len(token)-64]+strings.Repeat("0", 64), "elsewhere", "no certificate from the CA")
	r.join(first, token, "first")
	r.refuses(r.machine(12), token, "second", "already been used by 1 machine")
	if again, err := first.Join(t.Context(), r.url, token, "other"); err != nil || again.Name != "first" {
		t.Errorf("got %+v and %v when repeating the command, want the same machine", again, err)
	}

	token = r.token(" --machines 5")
	r.refuses(r.machine(12), token, "FIRST", "named first has already joined")
	r.refuses(r.machine(11), token, "keyless", "pleiad machine delete first")
	r.refuses(with(func(m *model.MachineInventory) { m.MachineID = "id-11" }), token, "clone", "is a copy of machine first")
	clone := r.machine(12)
	check(t, os.CopyFS(clone.dir, os.DirFS(first.dir)))
	r.refuses(clone, token, "clone-with-key", "is a copy of machine first")
	<-time.After(time.Second) // the server's clock has no event
	r.refuses(r.machine(12), brief, "late", "the token expired at")

	r.admin.does("host check --driver machine --address first", "no container runtime")
	r.admin.does("host list", "Total: 0")
	if files, _ := os.ReadDir(first.dir); len(files) != 1 {
		t.Errorf("got %v on a machine that waits for approval, want only its identity", files)
	}
	r.admin.cannot("-n machine approve first --fingerprint "+strings.Repeat("0", 64), "has the fingerprint")
	r.admin.does("-n machine approve first --label gpu=a100", "")
	r.admin.cannot("-n machine approve first", "already been approved")
	r.admin.does("-n host update first --label rack=7 --remove-label gpu", "")
	r.admin.does("host show first", `(?s)READY.*Labels: +rack.7\n.*16 CPUs`)
	r.admin.does("-n machine delete first", "")
	r.admin.does("machine list", "Total: 0")
	r.join(r.machine(11), token, "first")

	file := saveFile(t, "host.yaml", []byte("kind: Host\nname: first\ndriver: machine\naddress: first\nlabels: {gpu: a100}\n"))
	r.admin.does("-n apply -f "+file, "")
	r.admin.does("machine show first", "APPROVED")
	r.admin.does("host show first", "Labels: +gpu.a100")
}

func TestClustersOnMachines(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("a machine needs root to mount its node")
	}
	image := filepath.Join(t.TempDir(), "image")
	check(t, exec.CommandContext(t.Context(), "mksquashfs", "settings", image, "-quiet", "-no-progress").Run())
	rootfs, err := os.ReadFile(image)
	check(t, err)
	r := newRack(t, rootfs)
	admin, token, all := r.admin, r.token(" --machines 3"), map[string]ownMachine{}
	for i, flags := range []string{"", " --label gpu=a100", ""} {
		name := fmt.Sprint("m", i)
		all[name] = r.machine(100 + i)
		all[name].Change(func(m *model.MachineInventory) { m.Resources.Memory <<= i })
		t.Cleanup(func() { _ = unix.Unmount(filepath.Join(all[name].dir, "node/root"), unix.MNT_DETACH) }) // after a failure
		r.join(all[name], token, name)
		admin.does("-n machine approve "+name+flags, "")
	}
	admin.does("-n subnet create -n rack -p "+machinetest.Network+" --cidr "+machinetest.Network+" --range 100.64.70.2-100.64.70.9", "")
	become := func(tenant string) {
		for _, line := range []string{"tenant set " + tenant, "project set web"} {
			admin.does("-n "+line, "")
		}
	}
	for _, tenant := range []string{"rival", "acme"} {
		for _, line := range []string{"tenant create " + tenant + " -l vm=2", "tenant set " + tenant, "project create web -p 100", "project set web"} {
			admin.does("-n "+line, "")
		}
	}

	admin.does(createSmallCluster+"demo", "")
	admin.cannot("-n cluster pool create demo ml --host-label gpu=h100", "gpu=h100")
	admin.does("-n cluster pool create demo ml --host-label gpu=a100", "")
	admin.does("host list-vms m0", "demo-master-0")
	admin.does("host list-vms m1", "demo-ml-0")
	admin.does("node list demo", "100.64.70.101")
	admin.cannot("-n cluster pool create demo more", "uota")
	admin.cannot("-n host release m1", "still has its tenant's node")
	admin.cannot("-n machine delete m1", "VM")
	if document, err := os.ReadFile(filepath.Join(all["m0"].dir, "node/root/etc/pleiad/node.json")); err != nil || strings.Contains(string(document), "network") {
		t.Errorf("got the node's document %s and %v, want one that leaves the machine's network alone", document, err)
	}
	if err := all["m0"].CheckUnused(); err == nil || !strings.Contains(err.Error(), "the node demo-master-0") {
		t.Errorf("got %v, want a refusal to leave", err)
	}
	admin.does("-n cluster delete demo", "")
	for _, name := range []string{"m0", "m1"} {
		if err := all[name].CheckUnused(); err != nil || all[name].Reboots() != 1 {
			t.Errorf("%s: got %v after %d reboots, want it clean after one", name, err, all[name].Reboots())
		}
	}

	// The rival gets the largest machine, because acme has been root on the others.
	become("rival")
	admin.does(createSmallCluster+"theirs", "")
	admin.does("host list-vms m2", "theirs-master-0")
	admin.cannot("-n cluster pool create theirs ml", "tenant")
	admin.does("host check m1", "tenant acme has been root")
	admin.does("-n host release m1", "")
	admin.does("-n cluster pool create theirs ml", "")
	admin.does("-n cluster delete theirs", "")
	become("acme")
	admin.does(createSmallCluster+"again", "")
	admin.does("host list-vms m0", "again-master-0")
	admin.does("-n cluster delete again", "")
}
