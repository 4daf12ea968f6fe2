package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestOperationsMeet starts operations during others, while a client writes. Its clusters take turns, because an
// evacuation affects all that are on a host.
func TestOperationsMeet(t *testing.T) {
	b := databaseBox(t)
	t.Run("three", func(t *testing.T) {
		goThrough(t, b, "three", "postgresql", map[string]int{"server": 3, "replica": 0}, []mishap{
			{"canceled replacement", cancelReplacement}, {"restart during an evacuation", restartDuringEvacuation},
		})
	})
	t.Run("one", func(t *testing.T) {
		goThrough(t, b, "one", "postgresql", map[string]int{"server": 1, "replica": 0}, []mishap{
			{"replacement during a backup", replaceDuringBackup}, {"resize during a handover", resizeDuringHandover},
		})
	})
}

func (d database) nodes(t *testing.T) []model.ClusterNode {
	t.Helper()
	return get[[]model.ClusterNode](t, d.b, "node", "list", d.name)
}

// awaitLeaving returns once the cluster has let a node go.
func (d database) awaitLeaving(t *testing.T, name string) {
	t.Helper()
	eventually(t, name+" is leaving", 5*time.Minute, func() (bool, string) {
		all := d.nodes(t)
		stays := func(n model.ClusterNode) bool {
			return n.Name == name && (n.Readiness == "Ready" || !strings.Contains(n.Problem, "is being replaced"))
		}
		return !slices.ContainsFunc(all, stays), fmt.Sprint(all)
	})
}

func cancelReplacement(t *testing.T, d database) {
	before := d.nodeIDs(t)
	d.underWrites(t, func() {
		task := get[model.Task](t, d.b, "node", "replace", d.holder(t).Name, "--no-wait")
		d.b.run(t, 5*time.Minute, "task", "cancel", task.ID)
	})

	if after := d.nodeIDs(t); !slices.Equal(after, before) {
		t.Errorf("got the nodes %v, want %v", after, before)
	}
}

func restartDuringEvacuation(t *testing.T, d database) {
	nodes := d.nodes(t)
	alone := nodes[slices.IndexFunc(nodes, func(n model.ClusterNode) bool {
		return !slices.ContainsFunc(nodes, func(o model.ClusterNode) bool { return o.ID != n.ID && o.Host == n.Host })
	})]
	standby := nodes[slices.IndexFunc(nodes, func(n model.ClusterNode) bool { return n.ID != alone.ID && n.Duty != model.DutyPrimary })]
	host := get[model.VM](t, d.b, "vm", "show", alone.ID).HostID

	d.underWrites(t, func() {
		evacuation := get[model.Task](t, d.b, "host", "enter-maintenance", host, "--no-wait")
		d.awaitLeaving(t, alone.Name)
		checkOutput(t, d.b, "evacuation", "cluster", "list", "-o", "table")

		restart := get[model.Task](t, d.b, "node", "restart", standby.Name, "--no-wait")
		eventually(t, "the restart waits", time.Minute, func() (bool, string) {
			progress := get[model.Task](t, d.b, "task", "show", restart.ID).Steps[0].Progress
			return strings.Contains(progress, "waiting while "+alone.Name+" is being replaced"), progress
		})

		d.b.run(t, 15*time.Minute, "task", "monitor", restart.ID)
		d.b.run(t, 5*time.Minute, "task", "monitor", evacuation.ID)
	})
	d.b.run(t, time.Minute, "host", "exit-maintenance", host)
}

func replaceDuringBackup(t *testing.T, d database) {
	// The backup's program stands still, as it would seem to with a large database.
	server := d.holder(t)
	d.on(t, server, `p=$(ls /usr/lib/postgresql/*/bin/pg_basebackup); mv "$p" "$p.real"
printf '#!/bin/sh\nwhile [ ! -e /tmp/go-on ]; do sleep 1; done\nexec %s.real "$@"\n' "$p" >"$p"; chmod 755 "$p"`)

	backup := get[model.Task](t, d.b, "cluster", "backup", "create", d.name, "--no-wait")
	replacement := get[model.Task](t, d.b, "node", "replace", server.Name, "--no-wait")
	eventually(t, "the replacement waits", 5*time.Minute, func() (bool, string) {
		out := d.b.run(t, time.Minute, "task", "show", replacement.ID, "-o", "table")
		return strings.Contains(out, "waits for the backup"), out
	})

	d.on(t, server, "touch /tmp/go-on")
	d.b.run(t, 5*time.Minute, "task", "monitor", backup.ID)
	d.b.run(t, 10*time.Minute, "task", "monitor", replacement.ID)
}

func resizeDuringHandover(t *testing.T, d database) {
	server := d.holder(t)
	d.underWrites(t, func() {
		evacuation := get[model.Task](t, d.b, "host", "enter-maintenance", server.HostID, "--no-wait")
		d.awaitLeaving(t, server.Name)

		d.b.run(t, 15*time.Minute, "cluster", "resize", d.name, "--control-plane", "3")
		d.b.run(t, 5*time.Minute, "task", "monitor", evacuation.ID)
	})

	d.counts["server"] = 3
	d.b.run(t, time.Minute, "host", "exit-maintenance", server.HostID)
}

const pickyDeployment = `apiVersion: apps/v1
kind: Deployment
metadata: {name: picky}
spec:
  selector: {matchLabels: {app: picky}}
  template:
    metadata: {labels: {app: picky}}
    spec:
      nodeSelector: {disktype: ssd}
      tolerations: [{key: example.com/team, operator: Exists}]
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: main
          image: %s
          command: [sleep, "3600"]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
`

// replaceOnlyWorker checks that the successor can run the worker's pods before they are evicted.
func replaceOnlyWorker(t *testing.T, b *box, cluster, worker, successor string) {
	b.kube(t, cluster, "label", "node", worker, "disktype=ssd")
	b.kube(t, cluster, "taint", "node", worker, "example.com/team=db:PreferNoSchedule")
	if out, err := b.tryKube(t, cluster, fmt.Sprintf(pickyDeployment, b.busybox(t)), "apply", "-f", "-"); err != nil {
		t.Fatalf("kubectl apply: %v\n%s", err, out)
	}
	b.kube(t, cluster, "rollout", "status", "deployment/picky", "--timeout=2m")

	task := get[model.Task](t, b, "node", "replace", worker, "--no-wait")
	const format = `jsonpath={range .items[*]}{.metadata.name} {.spec.unschedulable} {.status.conditions[?(@.type=="Ready")].status};{end}`
	var down time.Duration
	lastUp := time.Now()
	eventually(t, "the worker is replaced", 10*time.Minute, func() (bool, string) {
		usable := b.kube(t, cluster, "get", "nodes", "--selector", "disktype=ssd", "--output", format)
		if !strings.Contains(usable, "  True;") {
			t.Fatalf("got the labeled nodes %q, want one that takes pods at all times", usable)
		}

		if b.kube(t, cluster, "get", "deployment", "picky", "--output", "jsonpath={.status.readyReplicas}") == "1" {
			down, lastUp = max(down, time.Since(lastUp)), time.Now()
		}
		return get[model.Task](t, b, "task", "show", task.ID).State == model.TaskCompleted, usable
	})

	b.kube(t, cluster, "rollout", "status", "deployment/picky", "--timeout=2m")
	t.Logf("the longest time between two sightings of a running pod was %.0f s", max(down, time.Since(lastUp)).Seconds())
	if taints := b.kube(t, cluster, "get", "node", successor, "--output", "jsonpath={.spec.taints[*].key}"); taints != "example.com/team" {
		t.Errorf("got the taints %q on the successor, want only the user's", taints)
	}
}
