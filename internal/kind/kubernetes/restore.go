package kubernetes

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A restore creates a control plane whose founder loads a backup before it runs kubeadm init. So
// a rollback, the repair of a lost control plane and a copy of a cluster are one mechanism, which
// needs no help from the old nodes.
//
// The old control plane nodes are retired, and so are workers that the backup does not know: their
// pod subnets may belong to others. The rest of the package treats retired nodes as if they did not
// exist. They keep running until the founder has done all that it can do next to them.

const (
	stepDownload = "download-backup"
	stepLoad     = "load"

	// observeEndpoint tells whether a worker reaches the API.
	observeEndpoint = "endpoint"
	// rebuildAfter is how long the only control plane node may be down with its host. A reboot of
	// the host must not cause a restore.
	rebuildAfter = 15 * time.Minute
)

// Patterns of the keys that a restore omits.
var (
	transientKeys = []string{
		"leases/kube-system/", // the new control plane would wait for them to expire
		"certificatesigningrequests/",
		"resourcequotas/[^/]+/pleiad-restore$", // it keeps pods from starting while a volume is being restored
	}
	// trustKeys name the CAs that a cluster had. Its new control plane creates them again.
	trustKeys = []string{
		"configmaps/[^/]+/kube-root-ca.crt$",
		"configmaps/kube-system/extension-apiserver-authentication$",
		"configmaps/kube-public/cluster-info$",
	}
	// identityKeys tie a cluster to its own certificates, addresses and disks. A copy creates its own.
	identityKeys = []string{
		"daemonsets/kube-system/(flannel|kube-proxy)$",
		"volumeattachments/",
		"metallb.io/",
		"secrets/pleiad-[^/]+/", // the add-ons' tokens
		"secrets/(ingress/default-certificate|kube-system/metrics-server|metallb-system/speaker)$",
	}
)

// seedScript creates the data directory of a new etcd. It takes the command that loads the backup.
// The detour through a snapshot raises the revision and marks all earlier ones as compacted, which
// makes running clients discard their caches.
const seedScript = `set -e
seed=/var/lib/etcd-seed
export ETCDCTL_ENDPOINTS=http://127.0.0.1:2379
rm -rf $seed /var/lib/etcd
etcd --data-dir $seed --log-level error --unsafe-no-fsync --listen-peer-urls http://127.0.0.1:2380 \
  --listen-client-urls $ETCDCTL_ENDPOINTS --advertise-client-urls $ETCDCTL_ENDPOINTS &
trap 'kill -KILL $!; wait; rm -rf $seed' EXIT
"$@"
etcdctl snapshot save $seed/snapshot
etcdutl snapshot restore $seed/snapshot --data-dir /var/lib/etcd --name "$NAME" --initial-cluster "$NAME=$PEER" \
  --initial-advertise-peer-urls "$PEER" --initial-cluster-token "$REVISION" --bump-revision "$REVISION" --mark-compacted`

// PlanRestore accepts a backup of a version that could be upgraded to the cluster's.
func (k Kind) PlanRestore(v kind.View, b *model.ClusterBackup, origin kind.Origin) (retired []string, err error) {
	c, from := v.Cluster, *v.Image
	from.Version = b.Version
	if k.ValidateChange(c, &from, v.Image) != nil {
		return nil, model.Errorf(model.CodeInvalidEntity, "backupId: backup %s has version %s, which cannot be upgraded to %s in one step", b.Name, b.Version, c.Version).
			WithAction("restore it into a new cluster of version %s", b.Version)
	}
	if c.ServiceCIDR != b.ServiceCIDR {
		return nil, model.Errorf(model.CodeInvalidEntity, "serviceCidr must be %s, as in backup %s (was %s)", b.ServiceCIDR, b.Name, c.ServiceCIDR).
			WithAction("leave it out")
	}
	if hadFlannel := b.Settings[model.SettingCNI] != model.NoCNI; hasFlannel(c) != hadFlannel {
		return nil, model.Errorf(model.CodeInvalidEntity, "settings.cni must be as in backup %s, which has the objects of its network", b.Name).
			WithAction("restore it into a new cluster without --cni")
	}
	s := newSituation(&v)
	if etcd := s.store.etcd; c.Endpoint != "" && etcd != nil && (!etcd.Service.Responsive() || etcd.Service.Leader.Unhealthy()) {
		return nil, model.Errorf(model.CodeStateError, "the etcd nodes of cluster %s do not work", etcd.View.Cluster.Name).
			WithAction("restore into a new cluster with 'pleiad cluster create --from-backup %s'", b.Name)
	}
	kept := map[string]bool{}
	for _, n := range registeredWorkers(s.Cluster) {
		kept[n.Node.VM.ID] = survives(n.Node.VM, origin)
	}
	for _, n := range v.Nodes {
		if n.VM.Role != RoleEtcd && !kept[n.VM.ID] {
			retired = append(retired, n.VM.ID)
		}
	}
	return retired, nil
}

// survives reports whether a backup knows a worker and all its volumes. Kubernetes would never
// detach a volume that has arrived since, so no other node could use it.
func survives(vm *model.VM, origin kind.Origin) bool {
	arrived := func(id string) bool { return !slices.Contains(origin.Volumes[vm.ID], id) }
	return slices.Contains(origin.Nodes, vm.ID) && !slices.ContainsFunc(volumesOf(vm), arrived)
}

// Lost reports the loss of the only node that has the cluster's data. If its host is silent, the
// controller itself may be cut off, so the workers must confirm that the API is down.
func (Kind) Lost(v kind.View) string {
	c := newCluster(&v)
	n := loneMaster(c)
	if n == nil {
		return ""
	}
	if why := n.Health.LostReason(""); why != "" {
		return n.Spec.Name + " is lost: " + why
	}
	witnesses := registeredWorkers(c).Where(func(w *node) bool { return w.Health.Responsive() })
	confirmed := len(witnesses) > 0 && witnesses.Every(func(w *node) bool {
		seen, _ := w.Node.Report.Saw(observeEndpoint)
		return strings.TrimSpace(seen) == apiFails
	})
	if !confirmed || !n.Node.HostSilent || n.Health.Silence() < rebuildAfter {
		return ""
	}
	return fmt.Sprintf("%s is lost: it has not reported for %s, host %s does not answer, and no worker reaches the API",
		n.Spec.Name, nodestate.FormatMinutes(n.Health.Silence()), n.Node.VM.Host)
}

// loneMaster returns the control plane node that is the only member of etcd, or nil.
func loneMaster(c *lifecycle.Cluster) *node {
	if masters := c.Control.Nodes; len(masters) == 1 && !c.Stateless && c.View.Cluster.Endpoint != "" {
		return masters[0]
	}
	return nil
}

// restore carries out Cluster.Restore. Its methods do nothing if there is none.
type restore struct {
	*lifecycle.Cluster
	store *datastore
}

// founderSteps returns the steps that come before kubeadm init.
func (r restore) founderSteps(n *node) []plan.Step {
	running := r.View.Cluster.Restore
	if running == nil {
		return nil
	}
	steps := []plan.Step{{ID: stepDownload, Title: "Download the backup",
		Transfer: &plan.Transfer{BackupID: running.BackupID, Path: backupFile, TimeoutSeconds: backupTimeout}}}
	if r.store.external && founderWaits(r.Cluster, r.store, n) { // the old API servers still write there
		return steps
	}
	return append(steps, n.Once(r.loadStep(n)))
}

func (r restore) loadStep(n *node) plan.Step {
	c, skip := r.View.Cluster, transientKeys
	if c.Restore.Copy || c.Keys.Has(keyCA) {
		skip = slices.Concat(skip, trustKeys)
	}
	if c.Restore.Copy {
		skip = slices.Concat(skip, identityKeys)
	}
	var kept []string
	for _, w := range registeredWorkers(r.Cluster) {
		kept = append(kept, w.Spec.Name)
	}
	load := &plan.Command{
		Argv: []string{backupProgram, "-prefix=" + etcdPrefix(c), "-nodes=" + strings.Join(kept, ","), "-skip=^(" + strings.Join(skip, "|") + ")", "load", backupFile},
		// Never replace the data of a running API server.
		Creates: "/etc/kubernetes/manifests/kube-apiserver.yaml", TimeoutSeconds: backupTimeout,
	}
	if store := r.store; store.external {
		load.Env = etcdClientEnv(store.serversOf(n, r.Control.Nodes))
	} else {
		// The last revision of the old etcd is unknown, but none writes 100 times a millisecond.
		revision := 100 * c.Restore.StartedTime
		load.Argv = append([]string{"sh", "-c", seedScript, "sh"}, load.Argv...)
		load.Env = []string{"NAME=" + n.Spec.Name, "PEER=" + peerURL(n.Address()), fmt.Sprint("REVISION=", revision)}
	}
	return plan.Step{ID: stepLoad, Title: "Load the backup into etcd", Command: load}
}

// extendWorkerPlans connects the workers to a restored control plane. While the only control plane
// node is silent, it also makes them check the API for Lost.
func (r restore) extendWorkerPlans(hasNetwork bool) {
	c := r.View.Cluster
	var extra plan.Plan
	if c.Restore != nil && !c.Restore.Copy && r.EverUp {
		restart := plan.Step{ID: "kubelet", Title: "Restart the kubelet", Service: &plan.Service{Unit: "kubelet.service", State: "restarted"}}
		steps := []plan.Step{restart}
		if hasNetwork {
			steps = append(steps, dnsStep(c))
		}
		for _, step := range steps {
			step.ID = "restored/" + step.ID
			extra.Steps = append(extra.Steps, step)
		}
	}
	if n := loneMaster(r.Cluster); n != nil && n.Node.HostSilent && n.Health.LongSilent() {
		extra.Observe = []plan.Observation{{ID: observeEndpoint, IntervalSeconds: 30, Argv: []string{"sh", "-c",
			"timeout 20 kubectl --kubeconfig " + kubeletConf + " get --raw /version 2>/dev/null || echo " + apiFails}}}
	}
	if extra.Steps == nil && extra.Observe == nil {
		return
	}
	for _, n := range registeredWorkers(r.Cluster) {
		p := n.Plan
		p.Steps, p.Observe = append(p.Steps, extra.Steps...), append(p.Observe, extra.Observe...)
		n.SetPlan(p)
	}
}

// retire replaces the retired nodes. Once the founder is prepared, it powers them off and deletes them.
func (r restore) retire(d *kind.Decision) {
	last := stepLoad
	if r.store.external {
		last = stepDownload
	}
	prepared := r.EverUp || slices.ContainsFunc(r.Control.Nodes, func(n *node) bool { return n.Done(last) })
	lifecycle.Retire(r.Cluster, d, prepared)
}
