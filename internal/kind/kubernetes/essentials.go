package kubernetes

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// The essentials of Kubernetes are the objects of kubeadm and of the API server that Pleiad relies on.
// docs/use/nodes.md lists them. A leader has no observation to spare, so it looks for them in
// that of Pleiad's own objects.

var (
	//go:embed scripts/essentials.sh
	essentialsScript string
	//go:embed scripts/put-back-essentials.sh
	putBackEssentialsScript string
	//go:embed manifests/essentials.yaml
	essentialBindings string
)

const (
	// Lines of essentialsScript.
	seenLost  = "lost "
	seenBlind = "blind"

	withCopiedRoles = "ROLES=/etc/kubernetes/default-roles"
)

// withEssentials makes an observation of the leader also look for the essentials.
func withEssentials(c *lifecycle.Cluster, o plan.Observation) plan.Observation {
	masters := strings.Join(c.Control.Nodes.Where(lifecycle.IsMember).Names(), " ")
	env := []string{"env", asAdmin, withCopiedRoles, "SERVER=" + endpointURL(c.Control.Leader.Address()), "MASTERS=" + masters}
	o.Argv = slices.Concat(env, shell(essentialsScript, o.Argv...))
	return o
}

// cutEssentials separates the missing essentials from the result of the observation that withEssentials has extended.
func cutEssentials(s lifecycle.Sight) (lost []string, rest lifecycle.Sight) {
	for strings.HasPrefix(s.Output, seenLost) {
		var name string
		name, s.Output, _ = strings.Cut(strings.TrimPrefix(s.Output, seenLost), "\n")
		lost = append(lost, name)
	}
	if s.Has(seenBlind) {
		s.Output, s.Pending = "", true
	}
	return lost, s
}

// essentialsSteps put back what is lost. The credentials give the leader nothing new, because it has the CA's key.
func essentialsSteps(v *kind.View, leader *node, lost []string) []plan.Step {
	return leader.PutBack(lost, func() plan.Step {
		config := clientConfig(v.Cluster, endpointURL(leader.Address()), v.Keyring().Bundle(secretCA), "kubernetes-super-admin", v.Secret(secretSuperAdmin))
		return plan.Step{Title: "Put back what was deleted", Command: &plan.Command{
			Argv:  shell(putBackEssentialsScript, initConfigFile, endpointURL(v.Addresses[kind.EndpointAddress])),
			Env:   []string{withCopiedRoles, "BINDINGS=" + essentialBindings},
			Stdin: config.json(), TimeoutSeconds: remedyTimeout,
		}}
	})
}
