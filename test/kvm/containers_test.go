package kvm

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pleiad/pleiad/test/noderoot"
)

// TestContainers covers what containers on LXD do not need: a machine with its own kernel, and a volume
// that is formatted, and that moves between machines as a block device.
func TestContainers(t *testing.T) {
	in := install(t, 226)
	address := in.host.Trust(t, in.shell(t, "pleiad host credentials ca"))
	in.register(t, "--address", address, "--fingerprint", in.host.Fingerprint, "--metadata", "accelerator=emulation")
	swarm, err := noderoot.Unpack(t.Context(), env(t, "PLEIAD_SWARM_IMAGE"), filepath.Join(in.dir, "swarm"))
	if err != nil {
		t.Fatal(err)
	}
	layer, err := swarm.Layer(t.Context(), "/usr/bin/busybox")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(in.dir, "app.tar"), layer, 0o600); err != nil {
		t.Fatal(err)
	}
	in.shell(t, `pleiad image create "$PLEIAD_SWARM_IMAGE" -n swarm -i EAGER
		pleiad deployment enable-cluster-type -k SWARM -i swarm
		pleiad flavor create -n micro -k vm -c 'vm.cpu 1 COUNT, vm.memory 768 MB'`)
	prints := func(script, want string) {
		t.Helper()
		began := time.Now()
		got := in.shell(t, `eval "$(pleiad project docker-env --shell sh)"; export DOCKER_CONFIG=$PWD/docker; program=$1; docker() { "$program" "$@"; }; `+script, swarm.Docker())
		if got != want {
			t.Fatalf("%s: got %q, want %q", script, got, want)
		}
		t.Logf("got %q after %s", got, time.Since(began).Round(time.Second))
	}
	prints(`docker import app.tar app >&2
		docker volume create --opt size=1 files >&2
		docker run -d --name web --init -p 8080:80 -v files:/www --restart unless-stopped app sh -c 'echo started >>/www/log; exec httpd -f -h /www' >&2
		docker exec web awk '$2 == "/www" { print $3 }' /proc/mounts`, "ext4")
	const readLog = `curl --silent --retry 300 --retry-all-errors --retry-delay 1 --max-time 5 "http://$published/log"`
	prints(`published=$(docker port web 80); pleiad vm restart web >&2; `+readLog, "started\nstarted")
	prints(`docker stop web >&2
		docker run --rm -v files:/files app sh -c 'echo visited >>/files/log'
		docker start web >&2
		published=$(docker port web 80); `+readLog, "started\nstarted\nvisited\nstarted")
	prints("docker rm --force web; docker volume rm files", "web\nfiles")
	in.checkEmpty(t)
}
