package kubernetes

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// masterPlanner sets the plans of the control plane nodes.
type masterPlanner struct {
	*situation
	// images are the container images that the cluster should have.
	images images
	system *system
}

func (p *masterPlanner) setPlans() {
	var next *node
	if founderElects(p.Cluster) {
		next = p.Control.NextToJoin()
	}
	leaving := p.Leaving(p.Control)
	for _, n := range p.Control.Nodes {
		if released(n) || n.Up && slices.Contains(leaving, n) || n.Unsettled {
			n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: lifecycle.Release(p.Cluster, n)})
		} else {
			n.SetPlan(p.planOf(n, n == next, leaving))
		}
	}
}

// planOf returns the plan of a node that is not being removed. mayJoin is set if it is the
// node's turn to join etcd.
func (p *masterPlanner) planOf(n *node, mayJoin bool, leaving nodeList) plan.Plan {
	out := plan.Plan{NodeID: n.Node.VM.ID, Steps: append([]plan.Step{
		{ID: stepFiles, Title: "Write certificates and configuration", Files: p.files(n)},
		linkCertificateStep(),
	}, runtimeSteps(*p.View, &n.State)...)}
	out.Steps = append(out.Steps, signerStep(p.View.Cluster)...)
	if n.Node.VM.Hardened {
		out.Steps = append(out.Steps, keyServerSteps()...)
	}
	settings, confirm := p.settings.steps(n, p.imagesOf(n))
	out.Steps, out.Observe = append(out.Steps, settings...), p.settings.observations(n)
	switch {
	case n.Founder:
		out.Steps = slices.Concat(out.Steps, p.restore.founderSteps(n), p.founderSteps(n))
	case p.Control.Up() || n.ToldTo(stepKubelet) || (p.store.external && p.EverUp):
		out.Steps = append(out.Steps, p.joinSteps(n, mayJoin)...)
	}
	if !nodestate.HasStep(out, stepInit) && !nodestate.HasStep(out, stepAPI) {
		return out
	}
	if p.store.external {
		out.Steps = append(out.Steps, serversStep(n.Address(), p.store.serversOf(n, p.Control.Nodes)))
	}
	out.Steps = slices.Concat(out.Steps, p.system.installStep(n), protectFilesStep(p.View.Cluster))
	if n == p.Control.Leader {
		// An agent without lanes must do these before the final checks, which need a DNS server
		// that may be missing, or on a node that is gone.
		out.Steps = slices.Concat(out.Steps, essentialsSteps(p.View, n, p.system.lost), p.system.putBackStep(n), removalSteps(p.Cluster, leaving))
	}
	out.Steps = slices.Concat(out.Steps, p.network.steps(n), confirm)
	if observations := p.observations(n, nodestate.HasStep(out, floating.StepHold)); len(observations) > 0 {
		out.Observe = append(observations, out.Observe...)
	}
	return out
}

// founderSteps returns the steps that create the control plane, or nil while the founder waits.
func (p *masterPlanner) founderSteps(n *node) []plan.Step {
	if founderWaits(p.Cluster, p.store, n) {
		return nil
	}
	steps := append(p.holdSteps(n), initStep())
	if elects(p.Cluster, n) {
		steps = append(steps, electStep())
	}
	return steps
}

// joinSteps returns the steps that add a node to the control plane. A node that must wait
// only starts its kubelet. One that has been let in is never sent back.
func (p *masterPlanner) joinSteps(n *node, mayJoin bool) []plan.Step {
	steps := kubeletSteps(mustJSON(newKubeletConfiguration(p.View.Cluster)), n, registrationFlags(nil, p.taints()))
	external := p.store.external
	hasTurn := mayJoin || external && founderElects(p.Cluster)
	if admitted := n.ToldTo(stepAPI) || hasTurn && !awaitsCertificates(p.Cluster, n); !admitted {
		return steps
	}
	if p.joinsOlderNodes(n) {
		steps = append(steps, uploadStep())
	}
	if !external {
		members := p.Control.Nodes.Where(func(o *node) bool { return o.Voter && !o.Health.Gone() })
		steps = append(steps, n.Once(prunePodsStep(members.Names())), etcdStep())
	}
	steps = append(steps, manifestsStep(), apiStep(n.Address()))
	if p.Holders().Admits(&n.State, p.endpoint) {
		steps = append(steps, p.holdSteps(n)...)
	}
	return append(steps, markStep())
}

// joinsOlderNodes reports whether a node has the cluster's image while others do not.
func (p *masterPlanner) joinsOlderNodes(n *node) bool {
	return !n.Health.Outdated() && p.Control.Nodes.Any(func(o *node) bool { return o.Health.Outdated() })
}

// holdSteps returns the steps for a node that may hold the API's address.
func (p *masterPlanner) holdSteps(n *node) []plan.Step {
	check := fmt.Sprintf(checkScript, pkiDir+"/ca.crt", netip.AddrPortFrom(n.Address(), apiPort))
	return p.Holders().Hold(&n.State, p.endpoint, p.View.Subnet, check)
}

// checkScript succeeds while the node's API server is ready.
const checkScript = `#!/bin/sh
printf 'GET /readyz HTTP/1.0\r\n\r\n' |
  timeout 2 openssl s_client -quiet -verify_return_error -CAfile %s -connect %s 2>/dev/null |
  head -n 1 | grep -q ' 200 '
`

func (p *masterPlanner) taints() []model.Taint {
	if p.View.Cluster.Converged {
		return []model.Taint{}
	}
	return []model.Taint{{Key: masterTaint, Effect: "NoSchedule"}}
}

// observations returns the observations of a control plane node. A leader that has not installed
// the cluster's own objects always looks at them.
func (p *masterPlanner) observations(n *node, holdsAddress bool) []plan.Observation {
	leads := n == p.Control.Leader
	if !n.Up || !p.Observing() && (!leads || n.ToldTo(stepSystem) && delayedNode(p.Cluster) == nil) {
		return nil
	}
	out := selfObservation(p.Cluster, n)
	if holdsAddress {
		out = append(out, plan.Observation{ID: observeAPI, IntervalSeconds: lifecycle.ObserveEvery, Argv: []string{"sh", "-c", apiScript}})
	}
	if !leads {
		return out
	}
	return slices.Concat(out, podObservations(p.View.Cluster, n.Node), obstacleObservations(p.Cluster),
		[]plan.Observation{nodesObservation(p.Cluster), withEssentials(p.Cluster, p.system.observation())})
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
	v, endpoint := p.View, p.endpoint
	name, address := n.Spec.Name, n.Address()
	own := func(what string) kind.Secret { return v.Secret(nodeSecret(what, name, address)) }
	bundle := v.Keyring().Bundle
	etcdCA, etcdClient := bundle(secretEtcdCA), v.Secret(secretEtcdClient)
	var servers []string
	if p.store.external {
		etcdCA, etcdClient = p.store.credentials()
		servers = p.store.serversOf(n, p.Control.Nodes)
	}

	files := append(p.network.files(), []plan.File{
		{Path: pkiDir + "/etcd/ca.crt", Mode: "0644", Content: etcdCA},
		{Path: pkiDir + "/front-proxy-ca.crt", Mode: "0644", Content: bundle(secretFrontProxyCA)},
		{Path: pkiDir + "/sa.key", Mode: "0600", Content: v.Secret(secretServiceAccount).Key},
		{Path: pkiDir + "/sa.pub", Mode: "0644", Content: bundle(secretServiceAccount)},
	}...)
	type pair struct {
		path   string
		secret kind.Secret
	}
	pairs := []pair{
		{"/ca", kind.Secret{Certificate: bundle(secretCA), Key: v.Secret(secretCA).Key}},
		{"/apiserver", v.Secret(apiServerSecret(v.Cluster, name, address, endpoint).Name)},
		{"/apiserver-kubelet-client", v.Secret(secretKubeletClient)},
		{"/apiserver-etcd-client", etcdClient},
		{"/front-proxy-client", v.Secret(secretFrontProxyClient)},
	}
	if !p.store.external {
		pairs = append(pairs, pair{"/etcd/server", own(ofEtcdServer)}, pair{"/etcd/peer", own(ofEtcdPeer)},
			pair{"/etcd/healthcheck-client", v.Secret(secretEtcdHealthcheck)})
	}
	for _, pair := range pairs {
		files = append(files,
			plan.File{Path: pkiDir + pair.path + ".crt", Mode: "0644", Content: pair.secret.Certificate},
			plan.File{Path: pkiDir + pair.path + ".key", Mode: "0600", Content: pair.secret.Key})
	}

	if v.Cluster.Keys.Has(keyCA) {
		files = append(files, plan.File{Path: signerFile, Mode: "0644", Content: v.Secret(secretCA).Certificate})
	}

	// The components of a control plane node connect to its own API server.
	ca, local, shared := bundle(secretCA), endpointURL(address), endpointURL(endpoint)
	config := func(path, server, user, secret string) plan.File {
		return plan.File{Path: path, Mode: "0600", Content: clientConfig(v.Cluster, server, ca, user, v.Secret(secret)).json()}
	}
	files = append(files,
		config(adminConf, shared, "kubernetes-admin", secretAdmin),
		config("/etc/kubernetes/controller-manager.conf", local, "system:kube-controller-manager", secretControllerManager),
		config("/etc/kubernetes/scheduler.conf", local, "system:kube-scheduler", secretScheduler),
	)
	files = append(files, kubeletCredentials(v, n, p.kubeletServer(n))...)
	kubeadm := initConfig(v.Cluster, p.imagesOf(n), n.Node.VM, address, endpoint, elects(p.Cluster, n), servers, p.settings.settingsOf(n))
	files = append(files, plan.File{Path: initConfigFile, Mode: "0600", Content: keepInitConfig(n, kubeadm)})
	if n.Founder { // kubeadm init needs super-admin.conf to create the RBAC bindings
		files = append(files, config("/etc/kubernetes/super-admin.conf", shared, "kubernetes-super-admin", secretSuperAdmin))
	} else {
		files = append(files, plan.File{Path: joinConfigFile, Mode: "0600", Content: joinConfig(name, address)})
	}
	if n.Node.VM.Hardened {
		files = slices.Concat(files, authenticationFiles(v), hardeningFiles(v))
	}
	return files
}

// kubeletServer returns the address of the API server that a node's kubelet uses for its whole life.
// During an upgrade that is the node's own, because a kubelet must not be newer than its server.
func (p *masterPlanner) kubeletServer(n *node) netip.Addr {
	own := p.joinsOlderNodes(n) && !n.Founder
	if told := n.ToldFile(stepFiles, kubeletConf); told != nil {
		own = bytes.Contains(told, []byte(endpointURL(n.Address())))
	}
	if own {
		return n.Address()
	}
	return p.endpoint
}

// keepInitConfig returns the configuration that a node already has if it describes the same
// cluster. Its other documents are for setting up the node, and differ between releases.
func keepInitConfig(n *node, config []byte) []byte {
	told := n.ToldFile(stepFiles, initConfigFile)
	clusterDocument := bytes.Split(config, []byte(documentSeparator))[1]
	if n.Member && bytes.Contains(told, clusterDocument) {
		return told
	}
	return config
}
