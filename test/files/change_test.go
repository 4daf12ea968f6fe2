package files

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/store"
)

// change is the next version of some documents, with what applying it must say.
type change struct {
	document string
	says     []string
}

func to(document string, says ...string) change { return change{document, says} }

func (s *site) applyEach(changes ...change) {
	s.T.Helper()
	for _, c := range changes {
		s.describe(c.document)
		s.apply(c.says...)
	}
}

func TestLifeOfACluster(t *testing.T) {
	s := newSite(t, cluster("shop", "workers: 1, flavor: small"))
	id := all(s, store.Clusters)[0].ID
	s.applyEach(
		to(cluster("Shop", "workers: 02, flavor: SMALL"), "add 1 node (in place)", "workers: 1 -> 2", "vm.memory: 4 -> 6 of 40 GB"),
		to(cluster("shop", "nodes: {Worker: {flavor: Large}}"), "rolling replacement of 2 nodes", "vm.memory: 6 -> 10"),
		to(cluster("shop", "version: 9.8.8, nodes: {master: 3, worker: 1}, flavor: small"), "move to image newer (rolling replacement of 3 nodes)", "add 2 nodes", "remove 1 node"),
		to(cluster("shop", "pools: {batch: {zone: east, labels: {tier: a}}}, addOns: [ingress]"), "add pool batch", "addOns.balancer"),
		to(cluster("shop", "pools: {batch: 2}, addOns: {ingress: {Replicas: 03}}"), "change the settings (in place)", "labels.tier: a -> (none)", "replicas: (none) -> 3"),
		to(cluster("shop", "pools: {batch: {diskFlavor: cluster-vm-disk, settings: {max-pods: 020}, taints: [{key: a, effect: NoSchedule}]}}"), "maxPods: (none) -> 20", "restart"),
		to(cluster("shop", "pools: {batch: 2}, settings: {maxPods: 110, sysctls: a.b=1}, nodes: {worker: {labels: {node-role.kubernetes.io/web: ''}}}"),
			"maxPods: 20 -> (none)", "sysctls: (none) -> a.b=1", "nodes.worker.labels"),
		to(cluster("shop", "addOns: [balancer], roles: {bob: Owner}, egress: {proxy: {httpProxy: 'http://proxy.example'}}"), "delete pool batch", "no such local user"),
		to(cluster("shop", ""), "roles.bob: owner -> (none)", "http://proxy.example -> (none)"),
	)
	if got := all(s, store.Clusters)[0].ID; got != id {
		t.Errorf("got cluster %s, want %s throughout", got, id)
	}
	s.applyEach(
		to(cluster("shop", "podCidr: 10.9.0.0/16"), "-/+ cluster acme/web/shop", "LOSS OF DATA", "(cannot change)"),
		to("", "- cluster acme/web/shop", "-> 0 of 40 GB"),
	)
	s.Audit()
}

func TestLifeOfADatabase(t *testing.T) {
	db := func(fields string) string {
		return inProject("Cluster", "orders", "type: db, deleteVolumes: true, "+fields)
	}
	s := newSite(t, db("dataDiskGb: 2GB, flavor: small"))
	s.applyEach(
		to(db("dataDiskGb: 3, nodes: {server: 3}"), "persistent-disk.capacity: 2 -> 9"),
		to(db("settings: {Verbose: yes}"), "change the settings (in place)"),
		to(db("settings: {connections: 20}"), "rolling restart of up to 3 nodes", "settings.verbose: true -> false"),
		to(db("settings: {connections: 30}, flavor: large, nodes: {server: 1}"), "rolling replacement of 3 nodes", "capacity: 9 -> 3"),
	)
	s.describe(db("dataDiskGb: 1"))
	s.run(1, "apply -f DIR --yes", "team.yaml:1: dataDiskGb", "cannot shrink")
	s.applyEach(
		to(db("dataDiskLimitGb: 10"), "0 -> 10"),
		to(db("dataDiskGb: 1, dataDiskLimitGb: 10"), "No changes"),
		to("", "delete the cluster and its volumes", "capacity: 3 -> 0"),
	)
}

func TestLifeOfAVM(t *testing.T) {
	s := newSite(t)
	s.write("disk.yaml", disk("data", 1))
	s.write("init.yaml", "#cloud-config\npackages: [a]\n")
	s.applyEach(to(vm("box", "flavor: small, disks: [data], userData: {file: init.yaml}"), "attach disk data", "start the VM"))
	s.edit("init.yaml", "[a]", "[b]")
	s.apply("No changes", "userData: the new value has no effect")
	s.write("init.yaml", "")
	s.write("disk.yaml", disk("data", 2))
	s.applyEach(
		to(vm("box", "flavor: large, disks: {data: /srv}, tags: [a, b], metadata: {note: ' x '}"), "stop the VM (downtime)", "enlarge the disk", "!LOSS"),
		to(vm("box", "flavor: large, disks: [data], power: suspended"), "suspend the VM", "metadata.note"),
		to(vm("box", "flavor: large, disks: [data], diskSizeGb: 9"), "-/+ VM", "LOSS OF DATA", "attach disk data"),
		to("", "detach disk data"),
	)
	s.Audit()
}

func TestChangesOfOperators(t *testing.T) {
	s := newSite(t)
	s.env["URL"] = "https://chat.example/hunter2"
	s.applyEach(
		to("{kind: Installation, cpuOvercommit: 8, webhookNetworks: [10.1.0.1], addressLimit: 25 %, roles: {olga: operator}}", "cpuOvercommit: 0 -> 8"),
		to("{kind: Installation}", "cpuOvercommit: 8 -> 0", "roles.olga"),
		to("{kind: Host, name: h2, address: h2, driver: sim, metadata: {rack: 1}}", "does not contact a new host"),
		to("{kind: Host, name: h2, address: h2, tenant: acme, zone: east}", "metadata.rack: 1 -> (none)", "set the zone"),
		to("{kind: Subnet, name: lab, portGroups: a}", "- host h2"),
		to("{kind: Subnet, name: lab, portGroups: [a, b], cidr: 10.5.0.0/24}", "~ subnet lab"),
		to("{kind: ClusterType, name: Kubernetes, image: newer}", "image: k8s -> newer"),
		to("{kind: WarmPool, name: ready, type: kubernetes, workers: 1, size: 0}", "+ warm pool"),
		to("{kind: WarmPool, name: ready, type: kubernetes, workers: 1, size: 1}", "~ warm pool"),
		to("{kind: WarmPool, name: ready, type: kubernetes, workers: 2, size: 0, addOns: ingress}", "-/+ warm pool"),
		to("{kind: ClusterType, name: db, disabled: true}", "refuse new clusters"),
		to("{kind: Webhook, name: chat, url: {env: URL}}", "+ webhook chat", "!hunter"),
	)
	s.env["URL"] = "https://chat.example/hunter3"
	s.apply("-/+ webhook chat", "!hunter")
	s.run(0, "export", "env: WEBHOOK_CHAT_URL", "!hunter")
	if text := string(must(json.Marshal([]any{all(s, applied.Records), all(s, store.AuditEntries)}))); strings.Contains(text, "hunter") {
		t.Errorf("got a secret in %s", text)
	}
}

func TestNewContentOfAnImageRollsItsClusters(t *testing.T) {
	s := newSite(t, cluster("pinned", "image: k8s"), cluster("free", ""))
	s.write("images/k8s", kubernetesImage(t, "v9.8.9"))
	s.apply("keep the earlier one as k8s-", "rolling replacement of 2 nodes", "!acme/web/free")
}

func TestAutoscalerKeepsItsSize(t *testing.T) {
	s := newSite(t, cluster("shop", "nodes: {worker: {count: 1, autoscaling: {min: 1, max: 4, idleSeconds: 1h}}}"))
	s.run(0, "cluster pool resize shop workers 3")
	s.apply("No changes")
	s.applyEach(to(cluster("shop", "workers: 1"), "autoscaling.max: 4 -> 0"))
	if got := all(s, store.Clusters)[0].Pools[0]; got.Count != 1 || got.Autoscales() {
		t.Errorf("got %+v, want a fixed size of 1", got)
	}
}

func TestChangesWaitForWhatOthersFree(t *testing.T) {
	s := newSite(t, cluster("a", "flavor: large, workers: 1"), cluster("b", "flavor: large, workers: 7"))
	s.describe(cluster("a", "workers: 7"), cluster("b", "workers: 1"))
	s.apply()
	s.describe(cluster("b", "workers: 2"))
	s.edit("base.yaml", "40 GB", "12 GB")
	s.edit("base.yaml", "vm.memory 100", "vm.memory 12")
	s.apply("vm.memory: 40 -> 12 of 12 GB")
}

func TestBackupSchedule(t *testing.T) {
	s := newSite(t)
	s.describe(cluster("shop", "backups: {keep: 3}"))
	s.run(1, "diff -f DIR", "team.yaml:1: backups.keep", "too old for backups")
	s.Update(func(tx *store.Tx) error {
		img := must(store.Images.Get(tx, s.idOf("k8s")))
		img.Node.Components = map[string]string{"etcd-backup": "v1.0.0"}
		return store.Images.Put(tx, img)
	})
	s.apply()
	s.applyEach(to(cluster("shop", "backups: {keep: 5, intervalMinutes: 60}"), "set the backup schedule (in place)", "backups.keep: 3 -> 5"))
}
