package kubernetes

import (
	_ "embed"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A node's successor inherits the labels and taints that users have given its Node. Annotations mostly belong to
// controllers, and describe one machine.

//go:embed scripts/inherit.sh
var inheritScript string

// heritageFormat prints a line for the labels and one for the taints. Either may be empty.
const heritageFormat = `jsonpath={.metadata.labels}{"\n"}{.spec.taints}`

func bequeathStep(n *node) plan.Step {
	return adminStep("", "", []string{"kubectl", "--cache-dir", "/run/kubectl", "--request-timeout", "20s",
		"get", "node", n.Spec.Name, "--ignore-not-found", "--output", heritageFormat})
}

func inheritStep(n *node, marks string) plan.Step {
	step := adminStep("", "", shell(inheritScript, n.Spec.Name))
	step.Command.Stdin = []byte(marks + "\n")
	return step
}

// Bequeaths is false for an etcd node, which Kubernetes does not know.
func (software) Bequeaths(_, n *node) bool { return n.Spec.Role != RoleEtcd }

// Heritage returns a mark on each line; see marksScript.
func (s software) Heritage(n *node, output string) string {
	var labels map[string]string
	var taints []model.Taint
	first, second, _ := strings.Cut(output, "\n")
	_ = json.Unmarshal([]byte(first), &labels) // an empty line has none
	_ = json.Unmarshal([]byte(second), &taints)

	pools := poolKeys(s.view.Cluster, n.Spec.Pool)
	isUsers := func(key string) bool { return !slices.Contains(pools, key) && !isSystemKey(key) }
	maps.DeleteFunc(labels, func(key, _ string) bool { return !isUsers(key) })
	taints = slices.DeleteFunc(taints, func(t model.Taint) bool { return !isUsers(t.Key) })

	return strings.Join(slices.Concat(labelTexts(labels), taintTexts(taints)), "\n")
}

// poolKeys returns the keys of the labels and taints that a pool has, or had before the running update.
func poolKeys(c *model.Cluster, name string) (keys []string) {
	pools := c.Pools
	if c.Update != nil {
		pools = slices.Concat(pools, c.Update.Pools)
	}

	for _, p := range pools {
		if p.Name != name {
			continue
		}
		keys = slices.AppendSeq(keys, maps.Keys(p.Labels))
		for _, t := range p.Taints {
			keys = append(keys, t.Key)
		}
	}
	return keys
}

// isSystemKey reports whether Kubernetes, Pleiad or a storage driver sets the label or the taint for each node.
func isSystemKey(key string) bool {
	domain, _, hasDomain := strings.Cut(key, "/")
	switch {
	case key == masterTaint:
		return true
	case !hasDomain, domain == "node-role.kubernetes.io", strings.HasSuffix(domain, "node-restriction.kubernetes.io"):
		return false
	}

	isBelow := func(parent string) bool { return strings.HasSuffix("."+domain, "."+parent) }
	return slices.ContainsFunc([]string{"kubernetes.io", "k8s.io", "pleiad.local", "pleiad.io"}, isBelow) || strings.HasPrefix(domain, "topology.")
}
