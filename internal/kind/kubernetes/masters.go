package kubernetes

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// masterPlanner sets the plans of the control plane nodes.
type masterPlanner struct {
	view *kind.View
	// images are the container images that the cluster should have.
	images  images
	nodes   *nodeSet
	store   *datastore
	control *controlPlane
	quorum  *quorum
	removal *removal
	restore *restore
}

func (p *masterPlanner) setPlans() {
	next := p.control.nextToJoin()
	for _, n := range p.control.masters {
		n.SetPlan(p.planOf(n, n == next))
	}
	// The steps for surplus nodes depend on the plans of all nodes.
	leaving := p.removal.leaving()
	if p.control.leader != nil {
		p.extendLeaderPlan(leaving)
	}
	for _, n := range p.control.masters {
		if n.released() || n.up && slices.Contains(leaving, n) || !n.wanted && p.removal.mayBeJoining(n) {
			n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: []plan.Step{floating.Release()}})
		}
	}
}

// planOf returns the plan of a node that is not being removed. mayJoin is set if it is the
// node's turn to join etcd.
func (p *masterPlanner) planOf(n *node, mayJoin bool) plan.Plan {
	out := plan.Plan{NodeID: n.Node.VM.ID, Steps: append([]plan.Step{
		{ID: "files", Title: "Write certificates and configuration", Files: p.files(n)},
		linkCertificateStep(),
	}, runtimeSteps(*p.view, &n.State)...)}
	if n.Node.VM.Hardened {
		out.Steps = append(out.Steps, keyServerSteps()...)
	}
	switch {
	case n.founder:
		out.Steps = slices.Concat(out.Steps, p.restore.founderSteps(n), p.founderSteps(n))
	case p.control.apiUp() || n.ToldTo(stepKubelet) || (p.store.external && p.control.everUp()):
		out.Steps = append(out.Steps, p.joinSteps(n, mayJoin)...)
	}
	runsAPI := nodestate.HasStep(out, stepInit) || nodestate.HasStep(out, stepAPI)
	if runsAPI && p.store.external {
		out.Steps = append(out.Steps, serversStep(n.Address(), p.store.serversOf(n, p.control.masters)))
	}
	if n == p.control.leader {
		out.Steps = append(out.Steps, systemStep(*p.view, p.images, p.control.endpoint))
	}
	if runsAPI {
		out.Steps = append(out.Steps, verify(*p.view, n.Spec.Name)...)
		out.Steps = append(out.Steps, policySteps(*p.view, n.Node)...)
	}
	out.Observe = p.observations(n, nodestate.HasStep(out, floating.StepHold))
	return out
}

// founderSteps returns the steps that create the control plane, or nil while the founder waits.
func (p *masterPlanner) founderSteps(n *node) []plan.Step {
	if p.control.waits(n) {
		return nil
	}
	steps := append(p.holdSteps(n), initStep())
	if p.control.elects(n) {
		steps = append(steps, electStep())
	}
	return steps
}

// joinSteps returns the steps that add a node to the control plane. A node that must wait
// only starts its kubelet.
func (p *masterPlanner) joinSteps(n *node, mayJoin bool) []plan.Step {
	steps := kubeletSteps(mustJSON(newKubeletConfiguration(p.view.Cluster)), *n.Node, registrationFlags(nil, p.taints()))
	external, masters := p.store.external, p.control.masters
	if external && !p.control.founderElects() || !external && !mayJoin && !n.ToldTo(stepEtcd) {
		return steps
	}
	if !n.Health.Outdated() && slices.ContainsFunc(masters, func(o *node) bool { return o.Health.Outdated() }) {
		steps = append(steps, uploadStep())
	}
	if !external {
		steps = append(steps, n.Once(prunePodsStep(p.quorum.voters(masters))), etcdStep())
	}
	steps = append(steps, manifestsStep(), apiStep(n.Address()))
	if p.holders().Admits(&n.State) {
		steps = append(steps, p.holdSteps(n)...)
	}
	return append(steps, markStep())
}

// extendLeaderPlan adds the steps that remove nodes.
func (p *masterPlanner) extendLeaderPlan(leaving nodeList) {
	steps := p.removal.steps(leaving)
	// These steps come before the final checks, because the DNS server that the checks need
	// may be on a node that is gone.
	extended := p.control.leader.Plan
	checks := slices.IndexFunc(extended.Steps, func(s plan.Step) bool { return s.ID == stepReady })
	if checks < 0 {
		checks = len(extended.Steps)
	}
	extended.Steps = slices.Concat(extended.Steps[:checks], steps, extended.Steps[checks:])
	p.control.leader.SetPlan(extended)
}

// holdSteps returns the steps for a node that may hold the API's address.
func (p *masterPlanner) holdSteps(n *node) []plan.Step {
	check := fmt.Sprintf(checkScript, pkiDir+"/ca.crt", netip.AddrPortFrom(n.Address(), apiPort))
	return floating.Hold(*n.Node, p.control.endpoint, p.view.Subnet, p.holders().Peers(&n.State), check)
}

// holders returns the nodes that share the API's address.
func (p *masterPlanner) holders() floating.Group {
	var g floating.Group
	for _, n := range p.nodes.all {
		if n.Spec.Role == RoleMaster && n.Node != nil {
			g = append(g, floating.Member{State: &n.State, Up: n.up})
		}
	}
	return g
}

// checkScript succeeds while the node's API server is ready.
const checkScript = `#!/bin/sh
printf 'GET /readyz HTTP/1.0\r\n\r\n' |
  timeout 2 openssl s_client -quiet -verify_return_error -CAfile %s -connect %s 2>/dev/null |
  head -n 1 | grep -q ' 200 '
`

func (p *masterPlanner) taints() []model.Taint {
	if p.view.Cluster.Converged {
		return []model.Taint{}
	}
	return []model.Taint{{Key: masterTaint, Effect: "NoSchedule"}}
}

// observations returns the observations for a control plane node: its own API server and, for
// the leader, all nodes, more often while one is silent. To save CPU there are none while a
// cluster is being created.
func (p *masterPlanner) observations(n *node, holdsAddress bool) []plan.Observation {
	silent := slices.ContainsFunc(p.nodes.all, func(n *node) bool {
		return n.Spec.Role != RoleEtcd && n.established() && n.Health.Silence() >= nodestate.SuspectAfter
	})
	if !n.up || p.view.Cluster.State == model.ClusterCreating && !silent {
		return nil
	}
	var out []plan.Observation
	if holdsAddress {
		out = append(out, plan.Observation{ID: observeAPI, IntervalSeconds: 20, Argv: []string{"sh", "-c", apiScript}})
	}
	if n != p.control.leader {
		return out
	}
	out = append(out, podObservations(p.view.Cluster, n.Node)...)
	interval := 30
	if silent {
		interval = 10
	}
	return append(out, plan.Observation{ID: observeNotReady, IntervalSeconds: interval, Argv: []string{
		"kubectl", "--kubeconfig", adminConf, "--cache-dir", "/run/kubectl", "--request-timeout", "8s",
		"get", "nodes", "-o", "go-template=" + notReadyTemplate}})
}

// imagesOf returns the images that a node has, which may differ from the cluster's.
func (p *masterPlanner) imagesOf(n *node) images {
	if !n.Health.Outdated() || n.Node.Image == nil {
		return p.images
	}
	if own, err := newImages(n.Node.Image); err == nil {
		return own
	}
	return p.images
}

// files returns kubeadm's configuration, and the files that kubeadm would create if
// they did not exist. It omits the keys of two of the three CAs: a node only needs the
// cluster's own, to sign kubelets' certificates.
func (p *masterPlanner) files(n *node) []plan.File {
	v, endpoint := p.view, p.control.endpoint
	name, address := n.Spec.Name, n.Address()
	own := func(what string) kind.Secret { return v.Secrets[nodeSecret(what, name, address)] }
	etcdCA, etcdClient := v.Secrets[secretEtcdCA], v.Secrets[secretEtcdClient]
	var servers []string
	if p.store.external {
		etcdCA, etcdClient = p.store.credentials()
		servers = p.store.serversOf(n, p.control.masters)
	}

	files := []plan.File{
		{Path: networkConfFile, Mode: "0644", Content: networkConfig()},
		{Path: pkiDir + "/etcd/ca.crt", Mode: "0644", Content: etcdCA.Certificate},
		{Path: pkiDir + "/front-proxy-ca.crt", Mode: "0644", Content: v.Secrets[secretFrontProxyCA].Certificate},
		{Path: pkiDir + "/sa.key", Mode: "0600", Content: v.Secrets[secretServiceAccount].Key},
		{Path: pkiDir + "/sa.pub", Mode: "0644", Content: v.Secrets[secretServiceAccount].PublicKey},
	}
	type pair struct {
		path   string
		secret kind.Secret
	}
	pairs := []pair{
		{"/ca", v.Secrets[secretCA]},
		{"/apiserver", own(ofAPIServer)},
		{"/apiserver-kubelet-client", v.Secrets[secretKubeletClient]},
		{"/apiserver-etcd-client", etcdClient},
		{"/front-proxy-client", v.Secrets[secretFrontProxyClient]},
	}
	if !p.store.external {
		pairs = append(pairs, pair{"/etcd/server", own(ofEtcdServer)}, pair{"/etcd/peer", own(ofEtcdPeer)},
			pair{"/etcd/healthcheck-client", v.Secrets[secretEtcdHealthcheck]})
	}
	for _, pair := range pairs {
		files = append(files,
			plan.File{Path: pkiDir + pair.path + ".crt", Mode: "0644", Content: pair.secret.Certificate},
			plan.File{Path: pkiDir + pair.path + ".key", Mode: "0600", Content: pair.secret.Key})
	}

	// The components of a control plane node connect to its own API server.
	ca, local, shared := v.Secrets[secretCA], endpointURL(address), endpointURL(endpoint)
	config := func(path, server, user, secret string) plan.File {
		return plan.File{Path: path, Mode: "0600", Content: clientConfig(v.Cluster, server, ca, user, v.Secrets[secret]).json()}
	}
	files = append(files,
		config(adminConf, shared, "kubernetes-admin", secretAdmin),
		config("/etc/kubernetes/controller-manager.conf", local, "system:kube-controller-manager", secretControllerManager),
		config("/etc/kubernetes/scheduler.conf", local, "system:kube-scheduler", secretScheduler),
	)
	files = append(files, kubeletCredentials(v, n, endpoint)...)
	files = append(files, plan.File{Path: initConfigFile, Mode: "0600",
		Content: initConfig(v.Cluster, p.imagesOf(n), n.Node.VM, address, endpoint, p.control.elects(n), servers)})
	if n.founder { // kubeadm init needs super-admin.conf to create the RBAC bindings
		files = append(files, config("/etc/kubernetes/super-admin.conf", shared, "kubernetes-super-admin", secretSuperAdmin))
	} else {
		files = append(files, plan.File{Path: joinConfigFile, Mode: "0600", Content: joinConfig(name, address)})
	}
	if n.Node.VM.Hardened {
		files = slices.Concat(files, authenticationFiles(v), hardeningFiles(v))
	}
	return files
}
