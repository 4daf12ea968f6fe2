package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
)

// TestLostQuorum recovers clusters from one of three voters, and then from a backup.
func TestLostQuorum(t *testing.T) {
	b := kindBox(t)
	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			t.Parallel()
			if !strings.Contains(string(must(os.ReadFile(filepath.Join(folder, "kind.yaml")))), " revive:") {
				t.Skip("the kind has no script revive")
			}
			k := newKindTrial(t, b, folder)
			k.run(t, []kindStage{{"create", k.create}, {"grow", k.grow}, {"survivor", k.loseQuorum}, {"backup", k.loseAllVoters}, {"delete", k.delete}})
		})
	}
	t.Run("kubernetes", func(t *testing.T) {
		t.Parallel()
		t.Run("masters", func(t *testing.T) { loseEtcd(t, b, "master", "--control-plane", "3") })
		t.Run("etcd nodes", func(t *testing.T) { loseEtcd(t, b, "etcd", "--role", "etcd=3") })
	})
}

// loseQuorum destroys the node that has the endpoint, and one more.
func (k *kindTrial) loseQuorum(t *testing.T) {
	if _, refusal, _ := k.b.try(t, time.Minute, "cluster", "recover", k.name); !strings.Contains(refusal, "has not lost a quorum") {
		t.Fatalf("got %q for a healthy cluster, want a refusal", refusal)
	}
	holder := k.holder(t)
	other := slices.DeleteFunc(nodesWithRole(t, k.b, k.name, holder.Role), func(v model.VM) bool { return v.ID == holder.ID })[0]
	k.b.destroy(t, holder)
	k.b.destroy(t, other)
	eventually(t, "the only finding is the lost quorum", 5*time.Minute, func() (bool, string) {
		out, _, _ := k.b.try(t, time.Minute, "cluster", "check", k.name, "-o", "json")
		var all []health.Report
		check(t, json.Unmarshal([]byte(out), &all))
		findings := all[0].Findings
		return len(findings) == 1 && strings.Contains(findings[0].Action, "pleiad cluster recover "+k.name), out
	})
	recoverFrom(t, k.b, k.name, "node ")
	k.verify(t, "recovered", holder.ID, other.ID)
}

func (k *kindTrial) loseAllVoters(t *testing.T) {
	if !k.kind.Has(model.FeatureBackups) {
		t.Skip("the kind has no backups")
	}
	k.b.run(t, 5*time.Minute, "cluster", "backup", "create", k.name)
	old := k.nodeIDs(t)
	unplug(t, k.b, nodesWithRole(t, k.b, k.name, k.holder(t).Role))
	recoverFrom(t, k.b, k.name, "backup ")
	k.verify(t, "rebuilt", old...)
}

func loseEtcd(t *testing.T, b *box, role string, flags ...string) {
	name := "lost-" + role
	b.run(t, 12*time.Minute, append([]string{"cluster", "create", "-n", name, "-k", "KUBERNETES", "--add-on", "none", "-c", "1", "-v", "small"}, flags...)...)
	nodes := len(get[[]model.VM](t, b, "cluster", "list-vms", name))
	b.run(t, 5*time.Minute, "cluster", "backup", "create", name)
	b.kube(t, name, "create", "configmap", "newer")

	lost := nodesWithRole(t, b, name, role)[:2]
	unplug(t, b, lost)
	recoverFrom(t, b, name, "node "+name+"-"+role+"-2")
	b.awaitHealthy(t, name, nodes, lost[0].ID, lost[1].ID)
	b.kube(t, name, "get", "configmap", "newer")
	b.kube(t, name, "rollout", "restart", "-n", "kube-system", "daemonset/kube-proxy") // this needs the controllers and all kubelets
	b.kube(t, name, "rollout", "status", "-n", "kube-system", "daemonset/kube-proxy")

	if role == "master" {
		unplug(t, b, nodesWithRole(t, b, name, role))
		recoverFrom(t, b, name, "backup ")
		b.awaitHealthy(t, name, nodes)
	}
	b.run(t, 5*time.Minute, "cluster", "delete", name)
}

func nodesWithRole(t *testing.T, b *box, cluster, role string) []model.VM {
	t.Helper()
	return slices.DeleteFunc(get[[]model.VM](t, b, "cluster", "list-vms", cluster), func(v model.VM) bool { return v.Role != role })
}

// unplug makes nodes drop all packets, while their hosts still report them as running.
func unplug(t *testing.T, b *box, nodes []model.VM) {
	t.Helper()
	for _, v := range nodes {
		b.machine(t, v).Shell(t, `nft "table netdev unplugged {
chain in { type filter hook ingress device eth0 priority 0; policy drop; }
chain out { type filter hook egress device eth0 priority 0; policy drop; }; }"`)
	}
}

// recoverFrom waits until Pleiad offers a recovery from a source, and takes it.
func recoverFrom(t *testing.T, b *box, cluster, source string) {
	t.Helper()
	before := get[model.Cluster](t, b, "cluster", "show", cluster).Endpoint
	eventually(t, "a recovery is offered", 4*time.Minute, func() (bool, string) {
		out, refusal, _ := b.try(t, time.Minute, "cluster", "recover", cluster, "--dry-run")
		return strings.HasPrefix(out, "Data from: "+source), out + refusal
	})
	t.Log(b.run(t, time.Minute, "cluster", "recover", cluster, "--dry-run"))
	b.run(t, 15*time.Minute, "cluster", "recover", cluster)
	if now := get[model.Cluster](t, b, "cluster", "show", cluster).Endpoint; now != before {
		t.Errorf("got the endpoint %s, want %s", now, before)
	}
}
