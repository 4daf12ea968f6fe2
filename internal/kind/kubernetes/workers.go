package kubernetes

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// workerPlanner sets the plans of the workers.
type workerPlanner struct {
	*situation
	// All workers have these in common.
	files         []plan.File
	kubeletConfig []byte
}

func newWorkerPlanner(s *situation) *workerPlanner {
	return &workerPlanner{
		situation:     s,
		files:         append([]plan.File{caFile(s.View)}, s.network.files()...),
		kubeletConfig: mustJSON(newKubeletConfiguration(s.View.Cluster)),
	}
}

// setPlans sets the workers' plans. A plan includes the join steps if the worker has already
// received them, or if the API is up and the worker's certificate exists.
func (p *workerPlanner) setPlans() {
	next := joiningWorkers(p.Cluster)
	for _, n := range p.Workers.Where(lifecycle.HasAddress) {
		n.SetPlan(p.planOf(n, n.ToldTo(stepKubelet) || p.Control.Up() && slices.Contains(next, n)))
	}
}

// planOf returns the plan that prepares a worker and, if join is set, lets it join the cluster.
func (p *workerPlanner) planOf(n *node, join bool) plan.Plan {
	settings, confirm := p.settings.steps(n, images{})
	files := n.Once(plan.Step{ID: stepFiles, Title: "Write certificates and configuration", Files: p.files})
	steps := slices.Concat([]plan.Step{files}, trustStep(p.View, n), protectFilesStep(p.View.Cluster))
	steps = slices.Concat(steps, runtimeSteps(*p.View, &n.State), settings)
	if join {
		if !hasJoined(n) {
			steps = append(steps, p.credentialsStep(n), linkCertificateStep())
		}
		pool := p.View.Cluster.Pool(n.Spec.Pool)
		steps = append(steps, kubeletSteps(p.kubeletConfig, n, registrationFlags(workerLabels(*pool, n), pool.Taints))...)
		steps = append(steps, n.Once(p.joinedStep(n)))
		steps = slices.Concat(steps, p.network.steps(n), confirm)
	} else if p.Control.Nodes.Any(initializes) {
		steps = append(steps, plan.Step{ID: "preload", Title: "Read the programs from the disk", Command: &plan.Command{Argv: shell(preloadScript)}})
	}
	return plan.Plan{NodeID: n.Node.VM.ID, Steps: steps, Observe: append(selfObservation(p.Cluster, n), p.settings.observations(n)...)}
}

// initializes reports whether a node is running kubeadm init, which leaves CPUs and disks idle at first.
func initializes(n *node) bool {
	result := n.Node.Report.Result(stepInit)
	return result != nil && result.State == plan.StepRunning
}

func (p *workerPlanner) credentialsStep(n *node) plan.Step {
	return plan.Step{ID: stepCredentials, Title: "Write the credentials for joining", Files: kubeletCredentials(p.View, n, p.endpoint)}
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
