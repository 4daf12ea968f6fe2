package kubernetes

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/plan"
)

// workerPlanner sets the plans of the workers.
type workerPlanner struct {
	cluster  *lifecycle.Cluster
	view     *kind.View
	endpoint netip.Addr
	// The contents of the files that all workers have in common.
	ca, networkConfig, kubeletConfig []byte
}

func newWorkerPlanner(c *lifecycle.Cluster, endpoint netip.Addr) *workerPlanner {
	return &workerPlanner{
		cluster:       c,
		view:          c.View,
		endpoint:      endpoint,
		ca:            c.View.Secrets[secretCA].Certificate,
		networkConfig: networkConfig(),
		kubeletConfig: mustJSON(newKubeletConfiguration(c.View.Cluster)),
	}
}

// setPlans sets the workers' plans. A plan includes the join steps if the worker has already
// received them, or if the API is up and the worker's certificate exists.
func (p *workerPlanner) setPlans() {
	next := joiningWorkers(p.cluster)
	for _, n := range p.cluster.Workers.Where(lifecycle.HasAddress) {
		n.SetPlan(p.planOf(n, n.ToldTo(stepKubelet) || p.cluster.Control.Up() && slices.Contains(next, n)))
	}
}

// planOf returns the plan that prepares a worker and, if join is set, lets it join the cluster.
func (p *workerPlanner) planOf(n *node, join bool) plan.Plan {
	steps := append([]plan.Step{
		n.Once(plan.Step{ID: stepFiles, Title: "Write certificates and configuration", Files: []plan.File{
			{Path: pkiDir + "/ca.crt", Mode: "0644", Content: p.ca},
			{Path: networkConfFile, Mode: "0644", Content: p.networkConfig},
		}}),
	}, runtimeSteps(*p.view, &n.State)...)
	if join {
		if !hasJoined(n) {
			steps = append(steps, p.credentialsStep(n), linkCertificateStep())
		}
		pool := p.view.Cluster.Pool(n.Spec.Pool)
		steps = append(steps, kubeletSteps(p.kubeletConfig, n, registrationFlags(poolLabels(*pool), pool.Taints))...)
		steps = append(steps, n.Once(p.joinedStep(n)))
		steps = append(steps, verify(*p.view, n.Spec.Name)...)
		steps = append(steps, policySteps(*p.view, n.Node)...)
	} else if p.cluster.Control.Nodes.Any(initializes) {
		steps = append(steps, plan.Step{ID: "preload", Title: "Read the programs from the disk", Command: &plan.Command{Argv: shell(preloadScript)}})
	}
	return plan.Plan{NodeID: n.Node.VM.ID, Steps: steps, Observe: selfObservation(p.cluster, n)}
}

// initializes reports whether a node is running kubeadm init, which leaves CPUs and disks idle at first.
func initializes(n *node) bool {
	result := n.Node.Report.Result(stepInit)
	return result != nil && result.State == plan.StepRunning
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
