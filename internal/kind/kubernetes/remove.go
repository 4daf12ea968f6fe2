package kubernetes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// This file contains the removal of surplus nodes. First all of them are cordoned, so that
// pods do not move from one to the next. Then each is drained, removed from etcd if it is a
// member, removed from the cluster, and its VM is deleted. The leader does this: it has the
// permissions, and it also works if the node does not.

// Ids of the leader's steps for a surplus node. stepCordon is for all of them.
const stepCordon = "cordon"

func stepDrain(node string) string    { return "drain/" + node }
func stepMember(node string) string   { return "member/" + node }
func stepRemove(node string) string   { return "remove/" + node }
func stepUncordon(node string) string { return "uncordon/" + node }

// isRemovalStep reports whether a step removes a node.
func isRemovalStep(step string) bool {
	return step == stepCordon || slices.ContainsFunc([]func(string) string{stepDrain, stepMember, stepRemove, stepUncordon},
		func(id func(string) string) bool { return strings.HasPrefix(step, id("")) })
}

// The scripts take the names of nodes. A node that the cluster does not know needs no
// draining, but failing to ask the cluster is an error.
const (
	cordonScript = `set -e
for n; do
  known=$(kubectl get node "$n" --ignore-not-found -o name)
  [ -z "$known" ] || kubectl cordon "$n"
done`
	// kubectl does not say which disruption budget prevents an eviction. The API server
	// does, so the script makes a dry run of the eviction for each such pod.
	drainScript = `known=$(kubectl get node "$1" --ignore-not-found -o name) || exit 1
[ -n "$known" ] || exit 0
out=$(kubectl drain "$@" 2>&1) && exit 0
echo "$out"
echo "$out" | sed -n 's|.*evicting pods/"\([^"]*\)" -n "\([^"]*\)".*|\2 \1|p' | sort -u | head -n 5 | while read -r namespace pod; do
  why=$(echo '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"'"$pod"'"},"deleteOptions":{"dryRun":["All"]}}' |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" --filename - --v 9 2>&1 |
    grep -o 'The disruption budget [^"\\]*' | head -n 1)
  echo "pod $namespace/$pod stays: ${why:-it could not be evicted}"
done
exit 1`
	// Kubernetes would wait six minutes for a node that is gone to unmount its volumes. Pleiad
	// never attaches a disk twice, so they can move at once.
	releaseScript = `set -e
known=$(kubectl get node "$1" --ignore-not-found -o name)
[ -z "$known" ] || kubectl patch node "$1" --subresource=status --type=merge -p '{"status":{"volumesInUse":null}}'
kubectl delete node "$1" --ignore-not-found`
	// A member has a URL from the start, but gets its name later.
	memberScript = `set -e
members=$(etcdctl member list)
id=$(echo "$members" | awk -F ', ' -v url="$1" '$4 == url { print $1 }')
[ -z "$id" ] || etcdctl member remove "$id"`
)

// drainTimeout is the time limit of one attempt to drain a node, in seconds. After
// skipAfter seconds kubectl does not wait any longer for deleted pods, as pods on a dead
// node never terminate.
const (
	drainTimeout = 60
	skipAfter    = 30
)

// removal decides when surplus nodes are powered off, removed from the cluster, and deleted.
type removal struct {
	cluster *model.Cluster
	nodes   *nodeSet
	etcd    *etcdCluster
	control *controlPlane
	quorum  *quorum
	unready unreadyNodes
}

// mayBeKnown reports whether the node may have registered with Kubernetes.
func (r *removal) mayBeKnown(n *node) bool {
	if n.Spec.Role == RoleEtcd {
		return r.etcd.inUse() && n.ToldTo(stepServe)
	}
	if !r.control.apiUp() && !r.control.everUp() {
		return false
	}
	return n.ToldTo(stepInit) || n.ToldTo(stepKubelet) || n.ToldTo(floating.StepRelease)
}

// stoppable returns the ids of surplus nodes to power off because they are silent, so that
// their workloads do not run twice.
func (r *removal) stoppable() []string {
	var ids []string
	for _, n := range r.nodes.surplus {
		// Do not stop a node that etcd needs, even if its agent is silent.
		if r.mayBeKnown(n) && n.Health.Stoppable() && r.quorum.mayStop(n) {
			ids = append(ids, n.Node.VM.ID)
		}
	}
	return ids
}

// leaving returns the nodes to remove from the cluster now. Nodes that are gone come first,
// because a drain that hangs delays the steps after it. A silent node is powered off
// first, unless etcd needs it for its quorum.
func (r *removal) leaving() nodeList {
	var gone, alive nodeList
	masters := 0
	for _, n := range r.nodes.surplus {
		switch {
		case n.Node.VM.Deleting || !r.mayBeKnown(n) || n.Spec.Role == RoleEtcd:
		case n == r.control.leader: // wait for another leader, because a node cannot remove itself
		case n.Spec.Role == RoleMaster && (masters > 0 || !r.quorum.holdsWithout(n)):
		case r.mayBeJoining(n): // wait until it has stopped joining etcd, or it would remain a member
		case n.Health.Gone():
			gone = append(gone, n)
		case n.Node.VM.PowerOff, n.Health.LongSilent() && r.quorum.mayStop(n): // wait until it is powered off
		case r.waitsForReplacement(n) && !n.Health.LongSilent() && (n.up || n.Spec.Role == RoleWorker) &&
			!r.nodes.kube.every((*node).canTakeOver): // wait for its replacement
		default:
			alive = append(alive, n)
		}
		if n.Spec.Role == RoleMaster && len(gone)+len(alive) > 0 {
			masters++
		}
	}
	return append(gone, alive...)
}

// leavingEtcd returns the member to remove from etcd now, or nil. Members that are gone come first.
func (r *removal) leavingEtcd() *node {
	var alive *node
	for _, n := range r.etcd.present {
		switch {
		case n.wanted || !r.mayBeKnown(n) || !r.quorum.holdsWithout(n):
		case n.Health.Gone():
			return n
		case alive != nil || n.Node.VM.PowerOff, n.Health.LongSilent() && r.quorum.mayStop(n): // wait until it is powered off
		case n.Health.MoveReason() != "" && n.up && !n.Health.LongSilent() && !r.etcd.complete(): // wait for its replacement
		default:
			alive = n
		}
	}
	return alive
}

// waitsForReplacement reports whether a surplus node must stay until its replacement is ready.
func (r *removal) waitsForReplacement(n *node) bool {
	return n.Health.MoveReason() != "" || r.unready.has(n)
}

// mayBeJoining reports whether a surplus node may be joining etcd.
func (r *removal) mayBeJoining(n *node) bool {
	if r.control.leader == nil || n.Spec.Role != RoleMaster || hasEtcdNodes(r.cluster) || n.up || n.Health.Gone() || n.Health.LongSilent() {
		return false
	}
	told := n.ToldTo(stepEtcd) && !n.Node.Report.Done(etcdStep()) || n.released() && !r.control.leader.ToldTo(stepDrain(n.Spec.Name))
	return told && !n.Node.Report.Done(floating.Release())
}

// steps returns the leader's steps to remove nodes, and to uncordon nodes that are
// wanted again.
func (r *removal) steps(leaving nodeList) []plan.Step {
	var steps []plan.Step
	run := func(id, title string, env []string, argv ...string) {
		steps = append(steps, plan.Step{ID: id, Title: title, Command: &plan.Command{
			Argv: argv, Env: append(env, "KUBECONFIG="+adminConf), TimeoutSeconds: 2 * drainTimeout,
		}})
	}
	for _, n := range r.nodes.kube {
		if name := n.Spec.Name; r.control.leader.ToldTo(stepDrain(name)) || r.control.leader.ToldTo(stepUncordon(name)) {
			run(stepUncordon(name), "Let pods run on "+name+" again", nil, "kubectl", "uncordon", name)
		}
	}
	if len(leaving) == 0 {
		return steps
	}
	var names []string
	for _, n := range leaving {
		names = append(names, n.Spec.Name)
	}
	run(stepCordon, "Keep new pods off "+strings.Join(names, ", "), nil, append([]string{"sh", "-c", cordonScript, "sh"}, names...)...)
	for _, n := range leaving[:min(len(leaving), nodestate.MaxLeaving)] {
		name := n.Spec.Name
		// A new VM with the same name is another node, so the step must run again for it.
		env := []string{"PLEIAD_VM=" + n.Node.VM.ID}
		argv := []string{"sh", "-c", drainScript, "sh", name, "--ignore-daemonsets", "--delete-emptydir-data",
			fmt.Sprintf("--timeout=%ds", drainTimeout), fmt.Sprintf("--skip-wait-for-delete-timeout=%d", skipAfter)}
		switch {
		case n.Health.Gone(): // its pods do not run any more, so do not wait for them
			argv = append(argv, "--force", "--disable-eviction", "--grace-period=0")
		case r.cluster.ForceDrain:
			argv = append(argv, "--force", "--disable-eviction")
		}
		run(stepDrain(name), "Drain "+name, env, argv...)
		if n.Spec.Role == RoleMaster && !hasEtcdNodes(r.cluster) {
			run(stepMember(name), "Remove "+name+" from etcd", append(env, "ETCDCTL_ENDPOINTS=https://127.0.0.1:2379",
				"ETCDCTL_CACERT="+pkiDir+"/etcd/ca.crt", "ETCDCTL_CERT="+pkiDir+"/etcd/healthcheck-client.crt",
				"ETCDCTL_KEY="+pkiDir+"/etcd/healthcheck-client.key"),
				"sh", "-c", memberScript, "sh", fmt.Sprintf("https://%s:2380", n.Address()))
		}
		argv = []string{"kubectl", "delete", "node", name, "--ignore-not-found"}
		if r.cluster.AddOn("storage") != nil {
			argv = []string{"sh", "-c", releaseScript, "sh", name}
		}
		run(stepRemove(name), "Remove "+name+" from the cluster", env, argv...)
	}
	return steps
}

// removable returns the ids of the nodes that have been removed from the cluster, or were
// never part of it.
func (r *removal) removable() []string {
	var ids []string
	for _, n := range r.nodes.surplus {
		by, step := r.control.leader, stepRemove(n.Spec.Name)
		if n.Spec.Role == RoleEtcd {
			by, step = r.etcd.keeper, stepMember(n.Spec.Name)
		}
		if !n.Node.VM.Deleting && (!r.mayBeKnown(n) || (by != nil && by.up && by.Done(step))) {
			ids = append(ids, n.Node.VM.ID)
		}
	}
	return ids
}
