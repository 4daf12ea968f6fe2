package kubernetes

import (
	"net/netip"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/plan"
)

// workerPlanner sets the plans of the workers.
type workerPlanner struct {
	view     *kind.View
	nodes    *nodeSet
	endpoint netip.Addr
	// The contents of the files that all workers have in common.
	ca, networkConfig, kubeletConfig []byte
}

func newWorkerPlanner(v *kind.View, nodes *nodeSet, endpoint netip.Addr) *workerPlanner {
	return &workerPlanner{
		view:          v,
		nodes:         nodes,
		endpoint:      endpoint,
		ca:            v.Secrets[secretCA].Certificate,
		networkConfig: networkConfig(),
		kubeletConfig: mustJSON(newKubeletConfiguration(v.Cluster)),
	}
}

// setPlans sets the workers' plans. A plan includes the join steps if the worker has already
// received them.
func (p *workerPlanner) setPlans() {
	for _, n := range p.nodes.kube.withRole(RoleWorker) {
		n.SetPlan(p.planOf(n, n.ToldTo(stepKubelet)))
	}
}

// admit adds the join steps to the plans of workers whose certificates exist.
func (p *workerPlanner) admit(workers nodeList) {
	for _, n := range workers {
		if !n.Planned(stepKubelet) {
			n.SetPlan(p.planOf(n, true))
		}
	}
}

// planOf returns the plan that prepares a worker and, if join is set, lets it join the cluster.
func (p *workerPlanner) planOf(n *node, join bool) plan.Plan {
	steps := append([]plan.Step{
		{ID: "files", Title: "Write certificates and configuration", Files: []plan.File{
			{Path: pkiDir + "/ca.crt", Mode: "0644", Content: p.ca},
			{Path: networkConfFile, Mode: "0644", Content: p.networkConfig},
		}},
	}, runtimeSteps(*p.view, &n.State)...)
	if join {
		if !n.hasJoined() {
			steps = append(steps, p.credentialsStep(n), linkCertificateStep())
		}
		pool := p.view.Cluster.Pool(n.Spec.Pool)
		steps = append(steps, kubeletSteps(p.kubeletConfig, *n.Node, registrationFlags(poolLabels(*pool), pool.Taints))...)
		steps = append(steps, n.Once(p.joinedStep(n)))
		steps = append(steps, verify(*p.view, n.Spec.Name)...)
		steps = append(steps, policySteps(*p.view, n.Node)...)
	}
	return plan.Plan{NodeID: n.Node.VM.ID, Steps: steps}
}

func (p *workerPlanner) credentialsStep(n *node) plan.Step {
	return plan.Step{ID: stepCredentials, Title: "Write the credentials for joining", Files: kubeletCredentials(p.view, n, p.endpoint)}
}

// joinedStep waits until the worker's kubelet has registered its node.
func (p *workerPlanner) joinedStep(n *node) plan.Step {
	return plan.Step{ID: stepJoined, Title: "Join the cluster",
		Probe: &plan.Probe{
			HTTP: &plan.HTTPProbe{
				URL:    endpointURL(p.endpoint) + "/api/v1/nodes/" + n.Spec.Name,
				CAFile: pkiDir + "/ca.crt", CertFile: kubeletCert, KeyFile: kubeletCert,
			},
			TimeoutSeconds: 120,
		},
		LogUnits: kubeletUnits}
}
