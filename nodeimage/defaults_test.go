package nodeimage

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

const (
	defaultsScript = "common/files/usr/local/sbin/pleiad-node-defaults"
	shutdownScript = "kubernetes/files/usr/local/sbin/k8s-node-shutdown"

	kubeletDropIns = "run/pleiad-node/kubelet/"
	cgroupV1Limit  = "sys/fs/cgroup/memory/memory.limit_in_bytes"
	cgroupV2Limit  = "sys/fs/cgroup/memory.max"
	conntrackMax   = "proc/sys/net/netfilter/nf_conntrack_max"
	inotifyMax     = "proc/sys/fs/inotify/max_user_instances"
)

// fakeNode is a root directory for a node's scripts. Its programs in bin/ append their arguments
// to the file "calls".
type fakeNode string

func newFakeNode(t *testing.T, container bool, cpus, memoryMiB int, files map[string]string) fakeNode {
	t.Helper()
	all := map[string]string{
		"bin/systemd-detect-virt": "#!/bin/sh\n" + strconv.FormatBool(container),
		"bin/nproc":               "#!/bin/sh\necho " + strconv.Itoa(cpus),
		"bin/modprobe":            "#!/bin/sh\n",
		"bin/systemctl":           "#!/bin/sh\necho \"$@\" >>calls",
		"proc/meminfo":            "MemTotal:   " + strconv.Itoa(memoryMiB<<10) + " kB\nMemFree: 1 kB\n",
		conntrackMax:              "65536\n",
		inotifyMax:                "128\n",

		"proc/sys/net/netfilter/nf_conntrack_buckets": "65536\n",
		"proc/sys/fs/inotify/max_user_watches":        "8192\n",
	}
	maps.Copy(all, files)
	root := t.TempDir()
	if err := writeFiles(root, all); err != nil {
		t.Fatal(err)
	}
	return fakeNode(root)
}

func (n fakeNode) run(t *testing.T, script string, args ...string) {
	t.Helper()
	script, err := filepath.Abs(script)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{script}, args...)...)
	cmd.Dir, cmd.Env = string(n), append(os.Environ(), "PATH="+string(n)+"/bin:"+os.Getenv("PATH"))
	if out, err := cmd.CombinedOutput(); err != nil || len(out) > 0 {
		t.Fatalf("%s: got error %v and output %q, want neither", script, err, out)
	}
}

func (n fakeNode) prepare(t *testing.T, service string) {
	t.Helper()
	n.run(t, defaultsScript, service, string(n))
}

// read returns "" if the file does not exist.
func (n fakeNode) read(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(string(n), name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(data))
}

func (n fakeNode) expect(t *testing.T, files map[string]string) {
	t.Helper()
	for name, want := range files {
		if got := n.read(t, name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

// kubeletSettings are the fields of the drop-in files that the tests compare.
type kubeletSettings struct {
	SystemReserved              map[string]string `json:"systemReserved"`
	EvictionHard                map[string]string `json:"evictionHard"`
	CgroupDriver                string            `json:"cgroupDriver"`
	OOMScoreAdj                 int               `json:"oomScoreAdj"`
	ImageGCHighThresholdPercent int               `json:"imageGCHighThresholdPercent"`
	ShutdownGracePeriod         string            `json:"shutdownGracePeriod"`
}

// kubelet merges the drop-in files as the kubelet does: in order, and maps key by key.
func (n fakeNode) kubelet(t *testing.T) kubeletSettings {
	t.Helper()
	n.prepare(t, "kubelet")
	var s kubeletSettings
	for _, name := range []string{"10-node.conf", "20-vm.conf"} {
		if err := yaml.Unmarshal([]byte(n.read(t, kubeletDropIns+name)), &s); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func TestNodeDefaultsScaleTheReserve(t *testing.T) {
	for name, c := range map[string]struct {
		cpus, memoryMiB int
		files           map[string]string
		cpu, memory     string
	}{
		"tiny":                 {1, 512, nil, "25m", "128Mi"},
		"default flavor":       {2, 2048, nil, "50m", "358Mi"},
		"large":                {32, 65536, nil, "400m", "3532Mi"},
		"no limit, v1":         {2, 2048, map[string]string{cgroupV1Limit: "9223372036854771712\n"}, "50m", "358Mi"},
		"no limit, v2":         {2, 2048, map[string]string{cgroupV2Limit: "max\n"}, "50m", "358Mi"},
		"limit with lxcfs":     {2, 2048, map[string]string{cgroupV2Limit: "2147483648\n"}, "50m", "358Mi"},
		"limit, v1 (no lxcfs)": {2, 12048, map[string]string{cgroupV1Limit: "2147483648\n"}, "50m", "10358Mi"},
		"limit, v2 (no lxcfs)": {2, 12048, map[string]string{cgroupV2Limit: "2147483648\n"}, "50m", "10358Mi"},
	} {
		t.Run(name, func(t *testing.T) {
			got := newFakeNode(t, true, c.cpus, c.memoryMiB, c.files).kubelet(t).SystemReserved
			if want := map[string]string{"cpu": c.cpu, "memory": c.memory}; !maps.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}

func TestNodeDefaultsInVM(t *testing.T) {
	n := newFakeNode(t, false, 2, 2048, nil)
	got := n.kubelet(t)
	eviction := map[string]string{
		"memory.available": "100Mi", "nodefs.available": "10%", "nodefs.inodesFree": "5%",
		"imagefs.available": "15%", "imagefs.inodesFree": "5%",
	}
	if !maps.Equal(got.EvictionHard, eviction) {
		t.Errorf("got eviction thresholds %v, want %v", got.EvictionHard, eviction)
	}
	if got.CgroupDriver != "systemd" || got.OOMScoreAdj != -999 || got.ImageGCHighThresholdPercent != 85 {
		t.Errorf("got %+v, want the driver systemd, the OOM score -999, and image collection at 85%%", got)
	}
	n.prepare(t, "containerd")
	if got := n.read(t, "run/pleiad-node/containerd/vm.toml"); !strings.Contains(got, "SystemdCgroup = true") {
		t.Errorf("got containerd's settings %q, want the driver systemd", got)
	}
	n.expect(t, map[string]string{
		conntrackMax: "131072", inotifyMax: "8192", "proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait": "3600",
	})
}

func TestNodeDefaultsOnlyRaiseKernelLimits(t *testing.T) {
	n := newFakeNode(t, false, 16, 65536, map[string]string{inotifyMax: "10000\n"})
	n.prepare(t, "docker")
	n.expect(t, map[string]string{
		conntrackMax: "524288", "proc/sys/net/netfilter/nf_conntrack_buckets": "131072", inotifyMax: "10000",
	})
}

func TestNodeDefaultsInContainer(t *testing.T) {
	n := newFakeNode(t, true, 2, 2048, nil)
	for _, service := range []string{"containerd", "kubelet", "docker"} {
		n.prepare(t, service)
	}
	n.expect(t, map[string]string{
		kubeletDropIns + "20-vm.conf": "", "run/pleiad-node/containerd/vm.toml": "", conntrackMax: "65536", inotifyMax: "128",
	})
}

func TestNodeDefaultsLimitDockersContainers(t *testing.T) {
	limit := strconv.Itoa((2048 - 358) << 20)
	v1 := newFakeNode(t, true, 2, 2048, nil)
	v1.prepare(t, "docker")
	v1.expect(t, map[string]string{"sys/fs/cgroup/memory/docker/memory.limit_in_bytes": limit, "run/pleiad-node/docker.env": ""})

	v2 := newFakeNode(t, true, 2, 2048, map[string]string{"sys/fs/cgroup/cgroup.controllers": "memory\n"})
	v2.prepare(t, "docker")
	v2.expect(t, map[string]string{
		"calls":                      "set-property --runtime containers.slice MemoryMax=" + limit,
		"run/pleiad-node/docker.env": "DOCKER_ARGS=--cgroup-parent=containers.slice",
	})
}

func TestLogindWaitsAsLongAsKubeletNeeds(t *testing.T) {
	period := newFakeNode(t, true, 2, 2048, nil).kubelet(t).ShutdownGracePeriod
	logind := fakeNode("kubernetes/files").read(t, "etc/systemd/logind.conf.d/99-kubelet.conf")
	if want := "InhibitDelayMaxSec=" + strings.TrimSuffix(period, "s"); !strings.HasSuffix(logind, want) {
		t.Errorf("got %q, want %s", logind, want)
	}
}

func TestNodeShutdownWaitsForKubelet(t *testing.T) {
	// After the signal, this kubelet holds its lock for one more query.
	const busctl = `#!/bin/sh
echo "$1" >>calls
if [ "$1" = emit ]; then touch signaled; exit; fi
cat lock
if [ -e signaled ]; then : >lock; fi`
	const lock = `a(ssssuu) 1 "shutdown" "kubelet" "Kubelet needs time to handle node shutdown" "delay" 0 212`
	for name, c := range map[string]struct{ state, lock, calls string }{
		"bypassing logind":    {"stopping", lock, "call\nemit\ncall\ncall"},
		"through logind":      {"stopping", "a(ssssuu) 0", "call"},
		"only the unit stops": {"running", lock, ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := newFakeNode(t, true, 2, 2048, map[string]string{
				"bin/systemctl": "#!/bin/sh\necho " + c.state, "bin/busctl": busctl, "lock": c.lock,
			})
			n.run(t, shutdownScript)
			n.expect(t, map[string]string{"calls": c.calls})
		})
	}
}
