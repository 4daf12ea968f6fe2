package kvm

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/base/process"
	"github.com/pleiad/pleiad/internal/hypervisor/libvirt/libvirttest"
)

// patience limits every step. Emulation on a busy machine is very slow.
const patience = time.Hour

// installation is a server with one libvirt host, the node image, a subnet and a project.
type installation struct {
	dir  string
	host *libvirttest.Host
}

func env(t *testing.T, name string) string {
	t.Helper()
	v := os.Getenv(name)
	if v == "" {
		t.Fatalf("%s is not set: run these tests with `make test-kvm`", name)
	}
	return v
}

// install starts a server and a host, which the caller must register.
func install(t *testing.T, number int) *installation {
	t.Helper()
	host := libvirttest.StartHost(t, number)
	return installFor(t, host, host.Address+":16543")
}

func installFor(t *testing.T, host *libvirttest.Host, listen string) *installation {
	t.Helper()
	in := &installation{dir: t.TempDir(), host: host}
	server, err := process.Start(filepath.Join(in.dir, "server.log"), []string{"PLEIAD_SERVER_CONFIG=" + os.DevNull}, env(t, "PLEIAD"), "server",
		"--data-dir", filepath.Join(in.dir, "server"), "--listen", listen, "--advertise", in.host.Address,
		"--ready-file", filepath.Join(in.dir, "ready"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Stop(context.Background(), syscall.SIGTERM, time.Minute); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("the server's log:\n%s", in.shell(t, "tail -c 4000 server.log"))
			t.Logf("consoles:\n%s", in.host.Shell(t, "tail -c 2000 /var/log/libvirt/qemu/pleiad/*/* || true"))
		}
	})
	in.shell(t, `timeout 120 sh -c 'until [ -s ready ]; do sleep 0.1; done'
		pleiad target set https://$1 --fingerprint $(cat ready)
		pleiad target login --token-file server/admin.token`, listen)
	return in
}

// register adds the host, and everything else that a cluster needs.
func (in *installation) register(t *testing.T, flags ...string) {
	t.Helper()
	t.Log(in.shell(t, `pleiad host check --driver libvirt "$@"
		pleiad host create --driver libvirt --name kvm1 "$@"
		"$PLEIAD" host show kvm1`, flags...))
	in.shell(t, `pleiad image create "$1" -n kubernetes -i EAGER
		pleiad deployment enable-cluster-type -k KUBERNETES -i kubernetes
		pleiad subnet create -n nodes --portgroups default --cidr $2.0/24 --gateway $2.1 --dns $2.1 --range $2.10-$2.99
		pleiad flavor create -n small -k vm -c 'vm.cpu 2 COUNT, vm.memory 2 GB'
		pleiad tenant create demo
		pleiad tenant set demo
		pleiad resource-ticket create -n gold -l 'vm.cpu 16 COUNT, vm.memory 32 GB'
		pleiad project create -n web -r gold -p 100
		pleiad project set web`, env(t, "PLEIAD_MACHINE_IMAGE"), strings.TrimSuffix(in.host.Address, ".1"))
}

// shell runs a script as a user of the installation, and returns its output.
func (in *installation) shell(t *testing.T, script string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	const prelude = `pleiad() { "$PLEIAD" -n "$@"; }; `
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-exc", prelude + script, "sh"}, args...)...)
	cmd.Env = append(os.Environ(), "PLEIAD_CONFIG="+filepath.Join(in.dir, "config.json"),
		"PATH="+filepath.Dir(env(t, "PLEIAD"))+":"+os.Getenv("PATH"))
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = in.dir, &stderr, time.Minute
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s%s", err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// checkEmpty expects the host to have nothing but the image.
func (in *installation) checkEmpty(t *testing.T) {
	t.Helper()
	in.shell(t, `for id in $(pleiad deleted list | cut -f 1); do pleiad deleted purge "$id" --yes; done`)
	left := in.host.Shell(t, `virsh list --all --name
		find /var/lib/libvirt/images /var/log/libvirt/qemu/pleiad -type f ! -name 'pleiad-image-*'`)
	if left != "" {
		t.Errorf("got these domains and files, want none:\n%s", left)
	}
}

// await polls slowly, to leave the CPUs to the guest.
func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	const limit = 10 * time.Minute
	start, timeout := time.Now(), time.After(limit)
	for !done() {
		select {
		case <-time.After(time.Second):
		case <-timeout:
			t.Fatalf("timed out after %s waiting until %s", limit, what)
		}
	}
	t.Logf("%s after %s", what, time.Since(start).Round(time.Second))
}
