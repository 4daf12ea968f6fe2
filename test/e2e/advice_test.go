package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

var advice = flag.Bool("advice", false, "run TestAdvice")

// TestAdvice damages clusters, waits for the advice of their check, runs its command, and expects a working cluster.
func TestAdvice(t *testing.T) {
	if !*advice {
		t.Skip("run it with `make test-advice`")
	}

	b := newBox(t)
	for name, test := range map[string]func(*testing.T, *box){
		"kubernetes": adviseKubernetes, "quorum": adviseAfterLostQuorum, "swarm": adviseSwarm, "nomad": adviseNomad, "postgresql": advisePostgreSQL,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, b)
		})
	}
}

var lastCommand = regexp.MustCompile(`run '([^']+)'[^']*$`)

// awaitAdvice waits until a cluster's only problem matches a pattern, and returns the last command of its action.
func awaitAdvice(t *testing.T, b *box, cluster, pattern string) []string {
	t.Helper()
	began, wanted := time.Now(), regexp.MustCompile(pattern)
	var text string
	eventually(t, "the only problem is "+pattern, 8*time.Minute, func() (bool, string) {
		out, _, _ := b.try(t, time.Minute, "cluster", "check", cluster, "-o", "json")
		var all []model.HealthReport
		check(t, json.Unmarshal([]byte(out), &all))

		found := all[0].Findings
		if all[0].Healthy || len(found) > 1 && found[1].Severity == model.HealthProblem {
			return false, out
		}
		text = found[0].Message + "\nNext: " + found[0].Action
		return wanted.MatchString(text) && lastCommand.MatchString(text), out
	})

	t.Logf("after %.0f s: %s\n%s", time.Since(began).Seconds(), text, b.run(t, time.Minute, "cluster", "list", "-o", "table"))
	return strings.Fields(lastCommand.FindStringSubmatch(text)[1])
}

// follow runs a command of Pleiad's advice, and waits until the server finds the cluster healthy.
func follow(t *testing.T, b *box, cluster string, command []string) {
	t.Helper()
	if command[0] != "pleiad" {
		t.Fatalf("got the command %q, want one of pleiad", command)
	}

	b.run(t, 15*time.Minute, command[1:]...)
	awaitVerdict(t, b, cluster, model.HealthHealthy)
}

func awaitVerdict(t *testing.T, b *box, cluster string, want model.HealthStatus) {
	t.Helper()
	eventually(t, "cluster "+cluster+" is "+string(want), 8*time.Minute, func() (bool, string) {
		got := get[model.Cluster](t, b, "cluster", "show", cluster).Health
		return got.Status == want, fmt.Sprint(*got)
	})
}

// replaceAndLose replaces a node to which one workload is pinned. The task must name that one, and not the one called idle.
func replaceAndLose(t *testing.T, b *box, node, workload string) {
	t.Helper()
	_, warnings, err := b.try(t, 15*time.Minute, "node", "replace", node)
	if err != nil || !strings.Contains(warnings, "do not run after the task: "+workload) || strings.Contains(warnings, "idle") {
		t.Fatalf("got %q, %v; want a warning about %s alone", warnings, err, workload)
	}
}

// breakUnit gives a service another command, and restarts it.
func breakUnit(t *testing.T, b *box, cluster, node, unit, command string) {
	t.Helper()
	onNode(t, b, cluster, node, `mkdir -p /etc/systemd/system/$1.service.d
printf '[Service]\nExecStart=\nExecStart=%s\n' "$2" >/etc/systemd/system/$1.service.d/99-broken.conf
systemctl daemon-reload; systemctl restart --no-block $1`, unit, command)
}

// badKubeletFlags let the kubelet answer for a while before it ends.
const badKubeletFlags = "--enforce-node-allocatable=pods,kube-reserved --kube-reserved-cgroup=/missing.service"

func adviseKubernetes(t *testing.T, b *box) {
	const name = "demo"
	b.run(t, 10*time.Minute, "cluster", "create", "-n", name, "-k", "KUBERNETES", "--add-on", "none", "-c", "1", "-v", "small")
	worker := func() string { return workerNames(t, b, name)[0] }

	t.Run("a setting crashes a slow kubelet", func(t *testing.T) {
		host, instance := b.instanceOf(t, b.node(t, name, worker()))
		b.lxc(t, host, "config", "set", instance, "limits.cpu.allowance=8ms/100ms")
		_, failure, err := b.try(t, 10*time.Minute, "cluster", "pool", "update", name, "workers", "--set", "kubeletFlags="+badKubeletFlags)
		b.lxc(t, host, "config", "set", instance, "limits.cpu.allowance=100ms/100ms")
		if err == nil || !strings.Contains(failure, "missing.service") {
			t.Fatalf("got %q, %v; want a rollback with the kubelet's words", failure, err)
		}
		awaitVerdict(t, b, name, model.HealthHealthy)
	})

	t.Run("a kubelet keeps crashing", func(t *testing.T) {
		const kubelet = "/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS "
		breakUnit(t, b, name, worker(), "kubelet", kubelet+badKubeletFlags)
		command := awaitAdvice(t, b, name, "kubelet keeps crashing on "+worker()+": .*missing.service")
		checkOutput(t, b, `kubelet=\d+`, "node", "list", name, "-o", "table")
		follow(t, b, name, command)
	})

	t.Run("a workload needs its node", func(t *testing.T) {
		for workload, node := range map[string]string{"web": worker(), "idle": "nowhere"} {
			b.kube(t, name, "create", "deployment", workload, "--image", b.busybox(t), "--", "sh", "-c", "trap exit TERM; sleep 9999 & wait")
			b.kube(t, name, "patch", "deployment", workload, "--patch",
				`{"spec": {"strategy": {"$retainKeys": ["type"], "type": "Recreate"}, "template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": "`+node+`"}}}}}`)
		}
		b.kube(t, name, "rollout", "status", "deployment/web")
		replaceAndLose(t, b, worker(), "Deployment default/web")
		b.kube(t, name, "delete", "deployment", "web", "idle")
	})

	t.Run("the only etcd is damaged", func(t *testing.T) { // etcd-io/etcd#10722
		b.kube(t, name, "create", "configmap", "saved")
		b.run(t, 5*time.Minute, "cluster", "backup", "create", name)
		host, instance := b.instanceOf(t, b.node(t, name, name+"-master-0"))
		onNode(t, b, name, name+"-master-0", `systemctl stop kubelet; pkill -KILL -x etcd; db=/var/lib/etcd/member/snap/db
dd if=/dev/zero of=$db bs=4096 seek=2 count=$(($(stat -c %s $db) / 4096 - 2)) conv=notrunc,fsync`)
		b.lxc(t, host, "stop", "--force", instance)

		command := awaitAdvice(t, b, name, `etcd keeps crashing on demo-master-0: .*(panic|page).*the newest backup is .* minutes? old`)
		awaitVerdict(t, b, name, model.HealthDown)
		b.refuse(t, "pass --backup", "cluster", "recover", name)
		follow(t, b, name, command)
		b.kube(t, name, "get", "configmap", "saved")
	})
	b.run(t, 5*time.Minute, "cluster", "delete", name)
}

// adviseAfterLostQuorum recovers from a survivor whose kubelet has not heard from the API since its start (k3s-io/k3s#3513).
func adviseAfterLostQuorum(t *testing.T, b *box) {
	const name = "three"
	b.run(t, 12*time.Minute, "cluster", "create", "-n", name, "-k", "KUBERNETES", "--add-on", "none", "-c", "0", "-v", "small", "--control-plane", "3")

	for _, reboots := range []bool{false, true} {
		latest := fmt.Sprint("reboots-", reboots)
		b.kube(t, name, "create", "configmap", latest)
		masters := nodesWithRole(t, b, name, "master")
		unplug(t, b, masters[:2])
		if reboots {
			host, instance := b.instanceOf(t, masters[2])
			b.lxc(t, host, "restart", "--force", instance)
		}

		follow(t, b, name, awaitAdvice(t, b, name, "has lost its quorum"))
		b.kube(t, name, "get", "configmap", latest)
		if history := b.run(t, time.Minute, "cluster", "history", name); strings.Contains(history, "cluster-admins") {
			t.Errorf("got the history\n%s\nwant no claim that rights were missing", history)
		}
	}
	b.run(t, 5*time.Minute, "cluster", "delete", name)
}

func adviseSwarm(t *testing.T, b *box) {
	goThrough(t, b, "crew", "swarm", map[string]int{"manager": 1, "worker": 1}, []mishap{
		{"a leftover route", leaveRoute},
		{"a start that fails", func(t *testing.T, d database) {
			worker := b.node(t, d.name, workerNames(t, b, d.name)[0])
			removeDevice(t, b, worker)
			command := awaitAdvice(t, b, d.name, "host "+worker.Host+" cannot start "+worker.Name+": .*extra")
			checkOutput(t, b, worker.Name+` +STARTED +DOWN`, "vm", "list", "-o", "table")
			eventually(t, "the host shows it", 2*time.Minute, func() (bool, string) {
				got := get[model.Host](t, b, "host", "show", worker.HostID).Health
				return strings.Contains(got.Problem, "cannot start "+worker.Name), fmt.Sprint(*got)
			})
			follow(t, b, d.name, command)
		}},
		{"a workload needs its node", func(t *testing.T, d database) {
			worker := workerNames(t, b, d.name)[0]
			onNode(t, b, d.name, worker, `{ echo /bin/sleep && ldd /bin/sleep | grep -o '/[^ ]*'; } | tar -chT - | docker import - sleep`)
			d.expect(t, "succeeded", `create='docker service create --quiet --no-resolve-image --stop-signal KILL'
$create --detach --name idle --constraint node.hostname==nowhere sleep /bin/sleep 9999 &&
$create --name web --constraint node.hostname==`+worker+` sleep /bin/sleep 9999 && echo succeeded`)
			replaceAndLose(t, b, worker, "service web")
			d.expect(t, "web", "docker service rm idle web")
		}},
	})
}

// removeDevice stops a node, and takes away a file without which its host cannot start it.
func removeDevice(t *testing.T, b *box, node model.VM) {
	t.Helper()
	host, instance := b.instanceOf(t, node)
	source := b.dir + "/extra"
	check(t, os.WriteFile(source, nil, 0o600))
	b.lxc(t, host, "config", "device", "add", instance, "extra", "disk", "source="+source, "path=/mnt/extra")
	check(t, os.Remove(source))
	b.lxc(t, host, "stop", "--force", instance)
}

// leaveRoute leaves the route of a floating address on the test's own bridge, as a daemon does that is killed.
func leaveRoute(t *testing.T, d database) {
	manager := d.b.node(t, d.name, "crew-manager-0")
	host, instance := d.b.instanceOf(t, manager)
	d.b.lxc(t, host, "stop", "--force", instance)
	route := manager.Networks[0].Floating[0] + "/32"
	check(t, exec.CommandContext(t.Context(), "ip", "route", "add", route, "dev", d.b.bridge, "proto", "boot").Run())

	command := awaitAdvice(t, d.b, d.name, "cannot start crew-manager-0: .*leftover route")
	if got := strings.Join(command, " "); got != "ip route del "+route {
		t.Fatalf("got the command %q, want one that deletes the route %s", got, route)
	}
	check(t, exec.CommandContext(t.Context(), command[0], command[1:]...).Run())
	awaitVerdict(t, d.b, d.name, model.HealthHealthy)
}

const pinnedJob = `nomad job run %s - <<'END'
job "%s" {
  constraint {
    attribute = "${node.unique.name}"
    value     = "%s"
  }
  group "main" {
    task "main" {
      driver      = "exec"
      kill_signal = "SIGKILL"
      config {
        command = "/bin/sleep"
        args    = ["9999"]
      }
      resources { memory = 32 }
    }
  }
}
END
echo submitted`

func adviseNomad(t *testing.T, b *box) {
	goThrough(t, b, "jobs", "nomad", map[string]int{"server": 1, "client": 1}, []mishap{
		{"a workload needs its node", func(t *testing.T, d database) {
			d.expect(t, "submitted", fmt.Sprintf(pinnedJob, "-detach", "idle", "nowhere"))
			d.expect(t, "successful", fmt.Sprintf(pinnedJob, "", "web", "jobs-client-0"))
			replaceAndLose(t, b, "jobs-client-0", "job default/web")
		}},
	})
}

func advisePostgreSQL(t *testing.T, b *box) {
	goThrough(t, b, "db", "postgresql", map[string]int{"server": 1, "replica": 0}, []mishap{
		{"the pool keeps crashing", func(t *testing.T, d database) {
			breakUnit(t, b, d.name, "db-server-0", "pgbouncer", "/usr/sbin/pgbouncer /etc/pgbouncer/missing.ini")
			follow(t, b, d.name, awaitAdvice(t, b, d.name, `pgbouncer keeps crashing on db-server-0: .*missing.ini.*\nNext: .*node replace`))
		}},
	})
}
