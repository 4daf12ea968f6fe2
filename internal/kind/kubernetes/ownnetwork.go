package kubernetes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Users who install a network plugin of their own need a cluster to install it in. So until a node has
// one, nodes count as members without it, and nobody waits for DNS. Afterwards a new node must pass all
// checks. No remedy and no replacement would give a node the plugin, so its absence is only reported.

const (
	conditionNetwork = "PodNetworkReady"
	reasonNoPlugin   = "NoPlugin"
	reasonSomeNodes  = "NodesWithoutPlugin"

	// Words of nodesScript for a cluster without flannel: a node is Ready, or has no network plugin.
	seenPlugged   = "plugged"
	seenUnplugged = "unplugged"
)

func hasFlannel(c *model.Cluster) bool { return c.Settings[model.SettingCNI] != model.NoCNI }

// podNetwork is what is known about the network of the pods.
type podNetwork struct {
	c *lifecycle.Cluster
	// installed is set if the cluster has flannel, or if a node has the users' plugin.
	installed bool
	// unplugged has the names of the members without it.
	unplugged []string
}

func newPodNetwork(c *lifecycle.Cluster) podNetwork {
	p := podNetwork{c: c, installed: hasFlannel(c.View.Cluster)}
	if p.installed {
		return p
	}
	for line := range strings.Lines(c.Control.Sight.Output) {
		switch name, state, _ := strings.Cut(strings.TrimSpace(line), " "); state {
		case seenPlugged:
			p.installed = true
		case seenUnplugged:
			p.unplugged = append(p.unplugged, name)
		}
	}
	if !p.installed && p.unplugged == nil { // without a result, new nodes get the same checks as before
		was := model.ConditionOf(c.View.Cluster.Conditions, conditionNetwork)
		p.installed = was.Type != "" && was.Reason != reasonNoPlugin
	}
	return p
}

// files returns the configuration of flannel's plugin, if the cluster has that.
func (p podNetwork) files() []plan.File {
	if !hasFlannel(p.c.View.Cluster) {
		return nil
	}
	return []plan.File{{Path: networkConfFile, Mode: "0644", Content: networkConfig()}}
}

// registeredScript succeeds if a node is Ready, or needs only a network plugin for that.
const registeredScript = `kubectl --kubeconfig ` + kubeletConf + ` --cache-dir /run/kubectl get node "$1" \
  --output 'jsonpath={range .status.conditions[?(@.type=="Ready")]}{.status} {.message}{end}' | grep -E '^True|NetworkPluginNotReady'`

// steps returns the steps that prove that a node works, and then enforce network policies.
func (p podNetwork) steps(n *node) []plan.Step {
	v := p.c.View
	steps := verify(*v, n.Spec.Name)
	if hasFlannel(v.Cluster) {
		return append(steps, policySteps(*v, n.Node)...)
	}
	ready, dns := steps[0], steps[1]
	if !p.installed {
		ready.Title, ready.Probe.Exec = "Wait for the node to register", shell(registeredScript, n.Spec.Name)
	}
	if n.Did(stepDNS) || p.installed && !slices.Contains(p.unplugged, n.Spec.Name) {
		return []plan.Step{n.Once(ready), dns}
	}
	return []plan.Step{n.Once(ready)}
}

// report adds the condition about the users' plugin, and corrects the one about the nodes.
func (p podNetwork) report(d *kind.Decision) {
	if hasFlannel(p.c.View.Cluster) {
		return
	}
	cond := model.Condition{Type: conditionNetwork, Status: "False"}
	switch {
	case !p.installed:
		cond.Reason, cond.Message = reasonNoPlugin, "the cluster has no network plugin, so only pods on the nodes' own network start"
		cond.Action = "install one, such as Cilium or Calico; see /manual/use/kubernetes-settings#another-network-plugin on the server"
	case len(p.unplugged) > 0:
		cond.Reason, cond.Message = reasonSomeNodes, fmt.Sprintf("the network plugin is not ready on %s, such as %s", model.Count(len(p.unplugged), "node"), model.Clip(p.unplugged[0]))
		cond.Action = "see the plugin's pods with 'kubectl get pods --all-namespaces --output wide'"
	default:
		cond.Status, cond.Reason, cond.Message = "True", "Installed", "the nodes have a network plugin"
		cond = p.c.Confirm(cond, p.c.Control.Sight, reasonSomeNodes)
	}
	cond.Time = p.c.View.Now
	i := slices.IndexFunc(d.Conditions, func(c model.Condition) bool { return c.Type == lifecycle.ConditionNodes })
	if nodes := &d.Conditions[i]; nodes.Status == "True" && cond.Status == "False" {
		nodes.Status, nodes.Reason, nodes.Message, nodes.Action = cond.Status, cond.Reason, cond.Message, cond.Action
	}
	d.Conditions = append(d.Conditions, cond)
}
