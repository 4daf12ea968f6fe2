package kubernetes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// This file contains the removal of surplus nodes. First all of them are cordoned, so that
// pods do not move from one to the next. Then each is drained, removed from etcd if it is a
// member, removed from the cluster, and its VM is deleted. The leader does this: it has the
// permissions, and it also works if the node does not.

// stepCordon is the id of the leader's step for all surplus nodes.
const stepCordon = "cordon"

const (
	// cordonScript takes cordon or uncordon, and the names of nodes, which the cluster may not know.
	cordonScript = `set -e
verb=$1
shift
for n; do
  known=$(kubectl get node "$n" --ignore-not-found -o name)
  [ -z "$known" ] || kubectl "$verb" "$n"
done`
	// A member has a URL from the start, but gets its name later.
	memberScript = `set -e
members=$(etcdctl member list)
id=$(echo "$members" | awk -F ', ' -v url="$1" '$4 == url { print $1 }')
[ -z "$id" ] || etcdctl member remove "$id"`
)

// Time limits in seconds. An attempt to drain a node is short, because only its end tells users what
// it waits for. After skipAfter kubectl does not wait any longer for deleted pods, as pods on a dead
// node never terminate.
const (
	removalTimeout = 120
	drainAttempt   = 20
	skipAfter      = 30
)

// removalSteps returns the leader's steps to remove nodes, and to uncordon nodes that are wanted again.
func removalSteps(c *lifecycle.Cluster, leaving nodeList) []plan.Step {
	var steps []plan.Step
	leader := c.Control.Leader
	for _, n := range c.InCharge(c.Control, c.Wanted) {
		if name := n.Spec.Name; leader.ToldTo(lifecycle.Drain.Step(name)) || leader.ToldTo(lifecycle.Uncordon.Step(name)) {
			steps = append(steps, leader.Once(adminStep(lifecycle.Uncordon.Step(name), "Let pods run on "+name+" again", shell(cordonScript, "uncordon", name))))
		}
	}
	if names := leaving.Names(); len(names) > 0 {
		steps = append(steps, adminStep(stepCordon, "Keep new pods off "+strings.Join(names, ", "), append(shell(cordonScript, "cordon"), names...)))
	}
	evictions := lifecycle.Evictions(leader, leaving, func(n *node) lifecycle.Eviction { return eviction(c, n) })
	return slices.Concat(nodestate.InLane(nodestate.LaneDrain, steps...), c.Heritages(c.Control, bequeathStep, inheritStep), evictions)
}

func eviction(c *lifecycle.Cluster, n *node) lifecycle.Eviction {
	name, spec := n.Spec.Name, c.View.Cluster
	// --force evicts pods that no controller would recreate. It keeps disruption budgets.
	drain := shell(drainScript, name, "--ignore-daemonsets", "--delete-emptydir-data", "--force",
		fmt.Sprintf("--timeout=%ds", drainAttempt), fmt.Sprintf("--skip-wait-for-delete-timeout=%d", skipAfter))
	forget := shell(forgetScript, name)
	switch {
	case n.Health.Gone(): // its pods do not run any more, so do not wait for them
		drain = append(drain, "--disable-eviction", "--grace-period=0")
	case spec.ForceDrain:
		drain = append(drain, "--disable-eviction")
	}
	if spec.ForceDrain {
		forget = append(forget, "force")
	}
	stages := lifecycle.Eviction{{Step: adminStep(lifecycle.Drain.Step(name), "Drain "+name, drain), Patient: true}}
	if n.Spec.Role == RoleMaster && !c.Stateless {
		stages = append(stages, lifecycle.Stage{Step: adminStep(lifecycle.RemoveMember.Step(name), "Remove "+name+" from etcd", shell(memberScript, peerURL(n.Address())),
			"ETCDCTL_ENDPOINTS="+loopbackURL, "ETCDCTL_CACERT="+stackedClient.CA, "ETCDCTL_CERT="+stackedClient.Certificate, "ETCDCTL_KEY="+stackedClient.Key)})
	}
	remove := adminStep(lifecycle.Remove.Step(name), "Remove "+name+" from the cluster", forget)
	if spec.AddOn("storage") != nil {
		remove = nodestate.WithVariable(remove, "VOLUMES", "release")
	}
	if n.Health.Gone() {
		remove = nodestate.WithVariable(remove, "STOPPED", "true")
	}
	return append(stages, lifecycle.Stage{Step: remove, Patient: true})
}

func adminStep(id, title string, argv []string, env ...string) plan.Step {
	return plan.Step{ID: id, Title: title, Command: &plan.Command{Argv: argv, Env: append(env, asAdmin), TimeoutSeconds: removalTimeout}}
}
