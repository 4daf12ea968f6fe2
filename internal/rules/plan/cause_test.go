package plan

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestCause(t *testing.T) {
	for _, tt := range []struct{ name, output, want string }{
		{"kubeadm: one check fails", `[init] Using Kubernetes version: v1.30.12
[preflight] Running pre-flight checks
error execution phase preflight: [preflight] Some fatal errors occurred:
	[ERROR FileExisting-conntrack]: conntrack not found in system path
[preflight] If you know what you are doing, you can make a check non-fatal with ` + "`--ignore-preflight-errors=...`" + `
To see the stack trace of this error execute with --v=5 or higher
`, "[ERROR FileExisting-conntrack]: conntrack not found in system path"},
		{"kubeadm: checks are summarised at the end", `[preflight] Running pre-flight checks
[preflight] Some fatal errors occurred:
	[ERROR Port-6443]: Port 6443 is in use
	[ERROR NumCPU]: the number of available CPUs 1 is less than the required 2
[preflight] If you know what you are doing, you can make a check non-fatal with ` + "`--ignore-preflight-errors=...`" + `
error: error execution phase preflight: preflight checks failed
To see the stack trace of this error execute with --v=5 or higher
`, "[ERROR Port-6443]: Port 6443 is in use"},
		{"kubeadm: ended while it waits", `[control-plane-check] Checking kube-apiserver at https://10.0.0.2:6443/livez
[control-plane-check] Checking kube-scheduler at https://127.0.0.1:10259/livez
[control-plane-check] kube-scheduler is healthy after 2.1s
`, "kube-apiserver has not become healthy"},
		{"kubeadm: the control plane does not start", `[kubelet-check] Initial timeout of 40s passed.

Unfortunately, an error has occurred:
	timed out waiting for the condition

This error is likely caused by:
	- The kubelet is not running

If you are on a systemd-powered system, you can try to troubleshoot the error with the following commands:
	- 'systemctl status kubelet'
	- 'journalctl -xeu kubelet'
error execution phase wait-control-plane: couldn't initialize a Kubernetes cluster
To see the stack trace of this error execute with --v=5 or higher
`, "error execution phase wait-control-plane: couldn't initialize a Kubernetes cluster"},
		{"kubectl: no connection", `E1224 18:00:00.000000    1234 memcache.go:265] "Unhandled Error" err="couldn't get current server API group list"
The connection to the server 10.0.0.9:6443 was refused - did you specify the right host or port?
`, "The connection to the server 10.0.0.9:6443 was refused - did you specify the right host or port?"},
		{"kubectl: drain", `node/demo-worker-1 cordoned
error when evicting pods/"web-0" -n "default" (will retry after 5s): Cannot evict pod as it would violate the pod's disruption budget.
error: unable to drain node "demo-worker-1" due to error: global timeout reached: 20s, continuing command...
There are pending nodes to be drained:
 demo-worker-1
error when evicting pods/"web-0" -n "default": global timeout reached: 20s
`, `error when evicting pods/"web-0" -n "default": global timeout reached: 20s`},
		{"kubectl: usage", "error: unknown flag: --x\nSee 'kubectl apply --help' for usage.\n", "error: unknown flag: --x"},
		{"docker: run", `docker: Error response from daemon: Conflict. The container name "/web" is already in use by container "4f5e".
See 'docker run --help'.
`, `docker: Error response from daemon: Conflict. The container name "/web" is already in use by container "4f5e".`},
		{"docker: run, recent versions", `docker: Error response from daemon: No such image: pleiad.local/web:1

Run 'docker run --help' for more information
`, "docker: Error response from daemon: No such image: pleiad.local/web:1"},
		{"apt: unknown package", `Reading package lists...
Building dependency tree...
E: Unable to locate package keepalived2
`, "E: Unable to locate package keepalived2"},
		{"apt: download fails", `Err:1 http://mirror.example/debian bookworm/main amd64 keepalived amd64 1:2.2.7-1
  404  Not Found [IP: 10.0.0.1 80]
E: Failed to fetch http://mirror.example/debian/pool/main/k/keepalived.deb  404  Not Found [IP: 10.0.0.1 80]
E: Unable to fetch some archives, maybe run apt-get update or try with --fix-missing?
`, "E: Failed to fetch http://mirror.example/debian/pool/main/k/keepalived.deb  404  Not Found [IP: 10.0.0.1 80]"},
		{"apt: a package's script fails", `dpkg: error processing package debconf (--configure):
 installed debconf package post-installation script subprocess returned error exit status 127
Errors were encountered while processing:
 debconf
E: Sub-process /usr/bin/dpkg returned an error code (1)
`, "installed debconf package post-installation script subprocess returned error exit status 127"},
		{"systemctl: the service fails", `Job for keepalived.service failed because the control process exited with error code.
See "systemctl status keepalived.service" and "journalctl -xeu keepalived.service" for details.
`, "Job for keepalived.service failed because the control process exited with error code."},
		{"systemctl: unknown unit", "Failed to start nothing.service: Unit nothing.service not found.\n", "Failed to start nothing.service: Unit nothing.service not found."},
		{"only a hint", "See 'docker run --help'.", "See 'docker run --help'."},
		{"no output", " \n\n", ""},
	} {
		if got := Cause(tt.output); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
	if got := Cause(strings.Repeat("ü", causeLimit)); len(got) > causeLimit+len("…") || !utf8.ValidString(got) {
		t.Errorf("a long line was cut to %d bytes %q, want at most %d bytes of valid UTF-8", len(got), got, causeLimit)
	}
}
