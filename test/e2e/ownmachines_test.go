package e2e

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// yard has plain Debian machines that Pleiad has not created, in the subnet "yard".
type yard struct {
	*box
	gateway netip.Prefix
	// system has the results of testdata/plain-debian.
	system string
}

func newYard(t *testing.T, suite string) yard {
	t.Helper()
	deb := os.Getenv("PLEIAD_MACHINE_PACKAGE")
	if deb == "" {
		t.Skip("installs Debian, which takes minutes: run it with `make test-machines`")
	}
	y := yard{system: t.TempDir()}
	build := exec.CommandContext(t.Context(), must(filepath.Abs("testdata/plain-debian")), deb, suite)
	build.Dir = y.system
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("install Debian: %v\n%s", err, tail(out, 4000))
	}

	// The server offers what its package has.
	wiretest.Host.Shell(t, `dpkg-deb --extract "${1%/*}"/pleiad_*.deb "$2/server"`, deb, y.system)
	y.box = newBox(t, "--downloads", y.system+"/server/usr/share/pleiad/downloads")
	y.gateway = routeSecondSubnet(t, y.box)
	return y
}

// networkFile gives the machine with a number its fixed address.
func (y yard) networkFile(number int) string {
	address := y.gateway.Addr().As4()
	address[3] = byte(100 + number)
	return fmt.Sprintf("[Match]\nName=eth0 ens* enp*\n[Network]\nAddress=%s/24\nGateway=%s\nDNS=%s\n", netip.AddrFrom4(address), y.gateway.Addr(), y.address.Addr())
}

// startContainer starts a system container with what nested containers need.
func (y yard) startContainer(t *testing.T, number int) (name string) {
	t.Helper()
	name = fmt.Sprint("plain-", number)
	y.startMachine(t, name, y.networkFile(number), "parent="+y.bridge)

	return name
}

// startMachine takes the content of the container's network file, and the options of its card.
func (y yard) startMachine(t *testing.T, name, network string, card ...string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "own.network")
	check(t, os.WriteFile(file, []byte(network), 0o644))
	y.lxc(t, 0, "init", "plain", name, "--no-profiles", "--storage", y.pool(t), "--config", "security.nesting=true",
		"--config", "security.syscalls.deny=keyctl errno 38", "--config", "raw.lxc=lxc.mount.auto = cgroup:rw:force")
	y.lxc(t, 0, append([]string{"config", "device", "add", name, "eth0", "nic", "nictype=bridged", "name=eth0"}, card...)...)
	y.lxc(t, 0, "file", "push", file, name+"/etc/systemd/network/")
	y.lxc(t, 0, "start", name)
	y.shell(t, name, "until systemctl is-active --quiet systemd-networkd; do sleep 0.2; done; /lib/systemd/systemd-networkd-wait-online --ipv4")
}

func (y yard) pool(t *testing.T) string {
	t.Helper()
	name, _, _ := strings.Cut(y.lxc(t, 0, "storage", "list", "--format", "csv"), ",")
	return name
}

// shell runs a script on a container, and returns all its output.
func (y yard) shell(t *testing.T, name, script string) string {
	t.Helper()
	return strings.TrimSpace(y.lxc(t, 0, "exec", name, "--", "sh", "-c", "exec 2>&1; "+script))
}

// joinCommand is for root, because the machines have no sudo.
func (y yard) joinCommand(t *testing.T, flags ...string) string {
	t.Helper()
	return strings.Replace(strings.TrimSpace(y.run(t, time.Minute, append([]string{"machine", "token"}, flags...)...)), "sudo ", "", 1)
}

func (y yard) createSubnet(t *testing.T) {
	t.Helper()
	network, first, last := y.gateway.Masked().String(), y.gateway.Addr().Next(), y.gateway.Addr().As4()
	last[3] = 30
	y.run(t, time.Minute, "subnet", "create", "-n", "yard", "-p", network, "--cidr", network, "--gateway", y.gateway.Addr().String(),
		"--range", fmt.Sprint(first, "-", netip.AddrFrom4(last)))
}

func wantIn(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant %q in it", got, want)
	}
}

// awaitClean waits until a machine has no trace of a node.
func (y yard) awaitClean(t *testing.T, name string) {
	t.Helper()
	const traces = `ls /var/lib/pleiad-machine /run/pleiad-machine 2>/dev/null | grep -v 'identity\|images\|scratch\|disks\|:$'
ip -br -4 address | awk '$1 != "lo" && ($1 !~ /^eth0/ || NF != 3)'; grep pleiad-machine /proc/mounts; true`
	if got := y.shell(t, name, traces); got != "" {
		t.Errorf("got on %s:\n%s\nwant nothing", name, got)
	}
}

// TestOwnMachines takes system containers through the life of a machine.
func TestOwnMachines(t *testing.T) {
	y := newYard(t, "trixie")
	y.lxc(t, 0, "image", "import", filepath.Join(y.system, "plain.tar"), "--alias", "plain")
	var names []string
	for number := range 3 {
		names = append(names, y.startContainer(t, number))
	}
	for _, stage := range []struct {
		name string
		run  func(*testing.T, []string)
	}{{"join", y.join}, {"kubernetes", y.kubernetes}, {"reuse", y.reuse}, {"leave", y.leave}} {
		if !t.Run(stage.name, func(t *testing.T) { stage.run(t, names) }) {
			return
		}
	}
}

func (y yard) join(t *testing.T, names []string) {
	once := y.joinCommand(t)
	wantIn(t, y.shell(t, names[0], "touch /usr/bin/dockerd; "+once+"; rm /usr/bin/dockerd"), "the machine has dockerd")
	printed := y.shell(t, names[0], once)
	wantIn(t, printed, get[model.Machine](t, y.box, "machine", "show", names[0]).Fingerprint)
	wantIn(t, y.shell(t, names[1], once+"; true"), "already been used")

	twice := y.joinCommand(t, "--machines", "2")
	wantIn(t, y.shell(t, names[1], "echo "+y.shell(t, names[0], "cat /etc/machine-id")+" >/etc/machine-id; "+twice+"; true"), "is a copy of machine plain-0")
	y.shell(t, names[1], "pleiad-machine leave --force; umount /etc/machine-id; rm /etc/machine-id; systemd-machine-id-setup")
	for _, name := range names[1:] {
		y.shell(t, name, twice)
	}
	y.run(t, time.Minute, "host", "check", "--driver", "machine", "--address", names[0])
	if got := y.shell(t, names[0], "ls /var/lib/pleiad-machine; ss -Hltnp | grep pleiad; true"); got != "identity.json" {
		t.Errorf("got %q on a machine that waits for approval, want only its identity", got)
	}
	for _, name := range names {
		y.run(t, 2*time.Minute, "machine", "approve", name, "--label", "site=yard")
	}
	y.createSubnet(t)
}

func (y yard) kubernetes(t *testing.T, names []string) {
	y.run(t, 10*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "1", "-v", "small", "--subnet-id", "yard", "--converged", "--add-on", "none")
	y.startWeb(t)
	resolves := func() {
		t.Helper()
		eventually(t, "a pod resolves a service", 3*time.Minute, func() (bool, string) {
			out, err := y.tryKube(t, "demo", "", "exec", "deployment/web", "--", "nslookup", "kubernetes.default.svc.cluster.local")
			return err == nil, out
		})
	}
	resolves()

	t.Log("a machine reboots, and its package is upgraded")
	worker := y.node(t, "demo", "demo-worker-0")
	y.lxc(t, 0, "restart", worker.Host)
	y.shell(t, worker.Host, "timeout 100 sh -c 'until [ -s /run/pleiad-machine/node.pid ]; do sleep 0.2; done'") // the pod may be on the other node
	resolves()
	y.lxc(t, 0, "file", "push", os.Getenv("PLEIAD_MACHINE_PACKAGE"), worker.Host+"/root/package.deb")
	y.shell(t, worker.Host, `before=$(cat /run/pleiad-machine/node.pid) && dpkg --install /root/package.deb && [ "$before" = "$(cat /run/pleiad-machine/node.pid)" ]`)
	wantIn(t, y.shell(t, worker.Host, "dpkg --remove pleiad-machine; true"), "this machine has the node demo-worker-0")
	y.run(t, 5*time.Minute, "node", "restart", "demo-worker-0")
	y.awaitHealthy(t, "demo", 2)

	t.Log("the cluster is upgraded with one free machine")
	master := y.node(t, "demo", "demo-master-0")
	y.run(t, 10*time.Minute, "image", "create", y.image, "-n", "again", "-i", "ON_DEMAND")
	y.run(t, 20*time.Minute, "cluster", "upgrade", "demo", "-i", "again")
	y.awaitHealthy(t, "demo", 2, master.ID, worker.ID)
	resolves()

	y.run(t, 10*time.Minute, "cluster", "delete", "demo")
	for _, name := range names {
		y.awaitClean(t, name)
	}
}

// reuse runs a kind with data disks, and then gives a machine to another tenant.
func (y yard) reuse(t *testing.T, names []string) {
	k := newKindTrial(t, y.box, "../../kinds/postgresql")
	k.shape, k.options = map[string]int{}, append(k.options, "--subnet-id", "yard")
	for _, r := range k.roles() {
		k.shape[r.Name] = min(1, r.DefaultCount)
	}
	k.run(t, []kindStage{{"create", k.create}, {"replace", func(t *testing.T) { k.changeImage(t, k.upload(t), "replaced") }}, {"delete", k.delete}})

	y.run(t, 10*time.Minute, "image", "create", y.swarmImage, "-n", "swarm", "-i", "ON_DEMAND")
	y.run(t, time.Minute, "tenant", "create", "other", "-l", "vm=5")
	y.run(t, time.Minute, "tenant", "set", "other")
	y.run(t, time.Minute, "project", "create", "theirs", "-p", "100")
	y.run(t, time.Minute, "project", "set", "theirs")
	create := []string{"cluster", "create", "-n", "theirs", "-k", "SWARM", "-c", "0", "-v", "small", "--subnet-id", "yard"}
	y.refuse(t, "tenant", create...)
	y.run(t, time.Minute, "host", "release", names[2])
	y.run(t, 10*time.Minute, create...)
	if nodes := get[[]model.VM](t, y.box, "cluster", "list-vms", "theirs"); len(nodes) != 1 || nodes[0].Host != names[2] {
		t.Errorf("got the nodes %+v, want one on the released machine", nodes)
	}
	y.run(t, 10*time.Minute, "cluster", "delete", "theirs")
}

func (y yard) leave(t *testing.T, names []string) {
	y.run(t, time.Minute, "machine", "delete", names[0])
	y.shell(t, names[0], "dpkg --remove pleiad-machine && ! [ -e /var/lib/pleiad-machine ]")
	if left := get[[]model.Machine](t, y.box, "machine", "list"); slices.ContainsFunc(left, func(m model.Machine) bool { return m.Name == names[0] }) {
		t.Errorf("got the machines %+v, want %s deleted", left, names[0])
	}
}

// makeDisk packs the system in $1 as the disk $2, with the network file $3. It runs the command $4 at its first boot.
const makeDisk = `cp --archive "$1/rootfs" "$2.d"
printf %s "$3" >"$2.d/etc/systemd/network/own.network"
printf '#!/bin/sh\n[ -e /joined ] || { /lib/systemd/systemd-networkd-wait-online --ipv4; %s && touch /joined; }\n' "$4" >"$2.d/etc/rc.local"
chmod +x "$2.d/etc/rc.local"
mke2fs -q -t ext4 -d "$2.d" "$2" 12G
rm -r "$2.d"`

// startVM starts an emulated machine, which has its own kernel, udev, and control groups v2.
func (y yard) startVM(t *testing.T, name string) {
	t.Helper()
	tap := y.bridge + "t"
	dir := t.TempDir()
	disk, console := filepath.Join(dir, "disk"), filepath.Join(dir, "console")
	wiretest.Host.Shell(t, makeDisk, y.system, disk, y.networkFile(9), y.joinCommand(t)+" --name "+name)
	wiretest.Host.Shell(t, `ip tuntap add "$1" mode tap; ip link set "$1" master "$2" up`, tap, y.bridge)
	t.Cleanup(func() { wiretest.Host.Shell(t, `ip link delete "$1"`, tap) })
	qemu := exec.CommandContext(t.Context(), "qemu-system-x86_64", "-nodefaults", "-display", "none", "-cpu", "max", "-smp", "2", "-m", "3G",
		"-kernel", filepath.Join(y.system, "rootfs/vmlinuz"), "-initrd", filepath.Join(y.system, "rootfs/initrd.img"),
		"-append", "root=/dev/vda rw console=ttyS0 mitigations=off systemd.journald.forward_to_console=1", "-serial", "file:"+console,
		"-drive", "format=raw,if=virtio,cache=unsafe,file="+disk, "-nic", "tap,model=virtio-net-pci,script=no,downscript=no,ifname="+tap)
	check(t, qemu.Start())
	t.Cleanup(func() {
		_ = qemu.Wait() // the end of the test has killed it
		if text, _ := os.ReadFile(console); t.Failed() {
			t.Logf("end of the VM's console:\n%s", tail(text, 6000))
		}
	})
	eventually(t, "the VM has joined", 10*time.Minute, func() (bool, string) {
		_, stderr, err := y.try(t, time.Minute, "host", "check", "--driver", "machine", "--address", name)
		return err == nil, stderr
	})
}

// TestOwnVM gives a control plane that Pleiad has created a pool of one emulated machine.
func TestOwnVM(t *testing.T) {
	y := newYard(t, "bookworm")
	y.startVM(t, "emulated")
	y.run(t, 2*time.Minute, "machine", "approve", "emulated", "--label", "kernel=own")
	y.createSubnet(t)
	y.run(t, 10*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "0", "-v", "small", "--add-on", "none")
	y.run(t, 30*time.Minute, "cluster", "pool", "create", "demo", "metal", "--subnet", "yard", "--host-label", "kernel=own")
	serves := func() {
		t.Helper()
		y.kube(t, "demo", "run", "probe", "--image", y.busybox(t), "--restart=Never", "--overrides", `{"spec": {"nodeSelector": {"pleiad.local/pool": "metal"}}}`,
			"--", "sh", "-c", "until nslookup kubernetes.default.svc.cluster.local; do sleep 1; done; test -e /sys/fs/cgroup/memory.max")
		eventually(t, "a pod on the machine reaches the cluster's DNS", 10*time.Minute, func() (bool, string) {
			phase := y.kube(t, "demo", "get", "pod/probe", "-o", "jsonpath={.status.phase}")
			said, _ := y.tryKube(t, "demo", "", "logs", "--tail=5", "probe") // a pod that has not started has no log
			return phase == "Succeeded", phase + ": " + said
		})
		y.kube(t, "demo", "delete", "pod/probe", "--now")
	}
	serves()
	y.useClients(t)

	t.Log("the machine is returned, and used again with another image")
	y.run(t, 20*time.Minute, "cluster", "pool", "resize", "demo", "metal", "0")
	y.run(t, 10*time.Minute, "image", "create", y.image, "-n", "again", "-i", "ON_DEMAND")
	y.run(t, 20*time.Minute, "cluster", "upgrade", "demo", "-i", "again")
	y.run(t, 30*time.Minute, "cluster", "pool", "resize", "demo", "metal", "1")
	serves()
}
