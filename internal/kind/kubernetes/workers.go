package kubernetes

import (
	"net/netip"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/plan"
)

// workerPlanner sets the plans of the workers.
type workerPlanner struct {
	view  *kind.View
	nodes *nodeSet
	// The contents of the files that all workers have in common.
	ca, bootstrapConf, networkConfig, kubeletConfig []byte
}

func newWorkerPlanner(v *kind.View, nodes *nodeSet, endpoint netip.Addr) *workerPlanner {
	ca, token := v.Secrets[secretCA], v.Secrets[secretToken].Token
	return &workerPlanner{
		view:  v,
		nodes: nodes,
		ca:    ca.Certificate,
		bootstrapConf: newKubeconfig(v.Cluster, endpointURL(endpoint), ca, "tls-bootstrap-token-user",
			kubeconfigAuth{Token: token}).json(),
		networkConfig: networkConfig(),
		kubeletConfig: mustJSON(newKubeletConfiguration(v.Cluster)),
	}
}

// setPlans sets the workers' plans. A plan includes the join steps if join is set or the
// worker has already received them.
func (p *workerPlanner) setPlans(join bool) {
	for _, n := range p.nodes.kube {
		if n.Spec.Role != RoleWorker || !n.Address().IsValid() || (join && n.Planned(stepKubelet)) {
			continue
		}
		n.SetPlan(p.planOf(n, join || n.ToldTo(stepKubelet)))
	}
}

// planOf returns the plan that prepares a worker and, if join is set, lets it join the cluster.
func (p *workerPlanner) planOf(n *node, join bool) plan.Plan {
	steps := append([]plan.Step{
		{ID: "files", Title: "Write the credentials for joining", Files: []plan.File{
			{Path: pkiDir + "/ca.crt", Mode: "0644", Content: p.ca},
			{Path: bootstrapConf, Mode: "0600", Content: p.bootstrapConf},
			{Path: networkConfFile, Mode: "0644", Content: p.networkConfig},
		}},
	}, runtimeSteps(*p.view, &n.State)...)
	if join {
		steps = append(steps, kubeletSteps(p.kubeletConfig, *n.Node, nil)...)
		steps = append(steps,
			plan.Step{ID: stepJoined, Title: "Join the cluster",
				Probe:    &plan.Probe{Exec: []string{"test", "-s", kubeletCert}, TimeoutSeconds: 120},
				LogUnits: kubeletUnits},
			plan.Step{ID: "forget", Title: "Forget the credentials for joining",
				Command: &plan.Command{Argv: []string{"rm", "-f", bootstrapConf}}},
		)
		steps = append(steps, verify(*p.view, n.Spec.Name)...)
	}
	return plan.Plan{NodeID: n.Node.VM.ID, Steps: steps}
}
