package kubernetes

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// The leader installs add-ons from the manifests in its image. These steps have a lane of their
// own, and the cluster never waits for them.

const (
	installerProgram  = "pleiad-addons"
	stepInstall       = "install-add-ons"
	stepKubeletServer = "kubelet-server"
)

// installer decides about a cluster's add-ons.
type installer struct {
	view    *kind.View
	cluster *lifecycle.Cluster
}

// secrets returns the requests for the tokens and certificates of the add-ons. The kubelets of renewing get new ones.
func (in installer) secrets(renewing nodeList) (requests []kind.Request) {
	for _, a := range in.view.Cluster.AddOns {
		offered := in.view.Image.AddOn(a.Name)
		if a.Removing || offered == nil {
			continue
		}
		if offered.Token {
			requests = append(requests, kind.Request{Name: addon.TokenSecret(a.Name), Token: strings.Repeat("x", 50)})
		}
		for _, c := range offered.Certificates {
			requests = append(requests, in.certificate(a, c))
		}
	}
	// A cluster's secrets are one record, so a kubelet's certificate stays there only until it is in
	// the node's plan, and a large cluster gets them in batches.
	const batch = 100
	verified := in.verifiedKubelets()
	waiting := verified.Where(func(n *node) bool { return !n.ToldTo(stepKubeletServer) && !slices.Contains(renewing, n) })
	renewed := verified.Where(func(n *node) bool { return slices.Contains(renewing, n) })
	for _, n := range slices.Concat(waiting[:min(batch, len(waiting))], renewed) {
		requests = append(requests, kubeletServerCertificate(n))
	}
	return requests
}

// certificate returns a request whose name depends on its content, so that a change issues a new one.
func (in installer) certificate(a model.ClusterAddOn, c model.AddOnCertificate) kind.Request {
	r := &kind.CertificateRequest{Issuer: secretCA, CommonName: a.Name, Server: true}
	r.DNSNames, _ = addon.DNSNames(in.view.Image.AddOn(a.Name), c, in.view.Cluster.Name, a.Values) // validated before they were stored
	for _, address := range a.Addresses {
		r.IPs = append(r.IPs, netip.MustParseAddr(address))
	}
	return kind.Request{Name: "add-on/" + a.Name + "/" + c.Name + "/" + shortHash(r), Certificate: r}
}

// verifiedKubelets returns the nodes whose kubelets need a server certificate from the cluster's CA.
func (in installer) verifiedKubelets() nodeList {
	verifies := func(a model.ClusterAddOn) bool {
		offered := in.view.Image.AddOn(a.Name)
		return offered != nil && offered.KubeletCertificates
	}
	if c := in.view.Cluster; c.Benchmark == "" && !slices.ContainsFunc(c.AddOns, verifies) {
		return nil
	}

	return in.cluster.All.Where(func(n *node) bool { return n.Spec.Role != RoleEtcd && n.Address().IsValid() })
}

// kubeletServerCertificate is lasting, because the kubelet keeps it when the add-on is disabled.
func kubeletServerCertificate(n *node) kind.Request {
	return kind.Request{Name: nodeSecret(stepKubeletServer, n.Spec.Name, n.Address()), Certificate: &kind.CertificateRequest{
		Issuer: secretCA, CommonName: n.Spec.Name, IPs: []netip.Addr{n.Address()}, Server: true, Lasting: true,
	}}
}

// kubeletServerStep replaces the kubelet's self-signed certificate, which needs no restart. It
// returns nil until the certificate has been issued.
func (in installer) kubeletServerStep(n *node) *plan.Step {
	s, issued := in.view.Keyring().Lookup(kubeletServerCertificate(n).Name)
	if !issued {
		return n.Told(stepKubeletServer)
	}
	return &plan.Step{ID: stepKubeletServer, Title: "Write the kubelet's server certificate", Files: []plan.File{
		{Path: "/var/lib/kubelet/pki/kubelet.key", Mode: "0600", Content: s.Key},
		{Path: "/var/lib/kubelet/pki/kubelet.crt", Mode: "0644", Content: s.Certificate},
	}}
}

// extendPlans adds the steps for add-ons to finished plans, and returns the add-ons' status.
func (in installer) extendPlans() map[string]kind.AddOnStatus {
	c, leader := in.view.Cluster, in.cluster.Control.Leader
	for _, n := range in.verifiedKubelets() {
		if step := in.kubeletServerStep(n); step != nil && len(n.Plan.Steps) > 0 {
			n.Prepend(*step)
		}
	}
	switch {
	case len(c.AddOns) == 0 || c.State == model.ClusterCreating:
		return nil
	case leader == nil:
		return in.allAre(model.AddOnUnknown, "the control plane is not available")
	case leader.Health.Outdated():
		return in.allAre(model.AddOnPending, "waiting for the control plane to be upgraded")
	}
	requests := make([]addon.Request, len(c.AddOns))
	interval := 20
	for i, a := range c.AddOns {
		requests[i] = in.request(a)
		starting := a.Health.Reason == model.AddOnPending || a.Health.Reason == model.AddOnNotReady
		if starting && in.view.AddOnInputs[a.Name].Waiting == "" {
			interval = 3
		}
	}
	leader.Append(nodestate.LaneAddOns, plan.Step{ID: "request-add-ons", Title: "Write the settings of the add-ons",
		Files: []plan.File{{Path: addon.RequestFile, Mode: "0600", Content: mustJSON(requests)}}})
	env := append([]string{"PLAN=" + installerTrigger(leader)}, in.driftEnv(requests)...)
	leader.Append(nodestate.LaneAddOns, plan.Step{ID: stepInstall, Title: "Apply the add-ons", Command: &plan.Command{
		Argv: []string{installerProgram, "apply"}, Env: env, TimeoutSeconds: 600}})
	leader.Plan.Observe = append(leader.Plan.Observe,
		plan.Observation{ID: addon.Observation, Argv: []string{installerProgram, "status"}, IntervalSeconds: interval})
	return in.status(requests)
}

// installerTrigger returns a value that runs the installer again whenever the request changes. For
// an agent without lanes, any other new work does that too, and so interrupts a slow installer.
func installerTrigger(leader *node) string {
	steps := slices.DeleteFunc(slices.Clone(leader.Plan.Steps), func(s plan.Step) bool {
		return s.Lane != nodestate.LaneAddOns && (leader.Node.Report.HasLanes() || s.Lane == nodestate.LaneSystem)
	})
	return plan.Plan{Steps: nodestate.InLane("", steps...)}.Hash()
}

// driftEnv returns a variable that identifies the latest drift, or nil if there has never been any.
// A new value runs the installer again. The value stays when the drift has been mended, and while
// the installer is running, when the leader reports work that is half done.
func (in installer) driftEnv(requests []addon.Request) []string {
	const prefix = "DRIFT="
	leader := in.cluster.Control.Leader
	seen, _ := in.observed()
	drift := map[string]string{}
	for _, r := range requests {
		if s := seen[r.Name]; s.Revision == r.Revision && s.Drift != "" {
			drift[r.Name] = s.Drift
		}
	}
	last := leader.Node.Report.Result(stepInstall)
	if running := last != nil && last.State == plan.StepRunning; len(drift) > 0 && !running {
		return []string{prefix + shortHash(drift)}
	}
	if told := leader.Told(stepInstall); told != nil {
		return slices.DeleteFunc(slices.Clone(told.Command.Env), func(v string) bool { return !strings.HasPrefix(v, prefix) })
	}
	return nil
}

// observed returns the installer's latest status, and whether it could be read.
func (in installer) observed() (seen map[string]addon.Status, ok bool) {
	output, ok := in.cluster.Control.Leader.Node.Report.Saw(addon.Observation)
	if !ok || json.Unmarshal([]byte(output), &seen) != nil {
		return nil, false
	}
	return seen, true
}

func (in installer) request(a model.ClusterAddOn) addon.Request {
	r := addon.Request{Name: a.Name, Remove: a.Removing, Refresh: in.view.Cluster.MaintenanceTime}
	if offered := in.view.Image.AddOn(a.Name); offered != nil && !a.Removing && in.view.AddOnInputs[a.Name].Waiting == "" {
		r.Facts = in.facts(a, offered)
	}
	r.Revision = shortHash(r)
	return r
}

func (in installer) facts(a model.ClusterAddOn, offered *model.AddOn) *addon.Facts {
	c, secrets := in.view.Cluster, in.view.Keyring()
	f := &addon.Facts{
		Cluster: addon.Cluster{
			ID: c.ID, Name: c.Name, ProjectID: c.ProjectID, PodCIDR: c.PodCIDR, ServiceCIDR: c.ServiceCIDR, Domain: clusterDomain,
			CA: string(secrets.Bundle(secretCA)), Nodes: generalWorkers(c), Converged: c.Converged,
		},
		Addresses: a.Addresses, Input: in.view.AddOnInputs[a.Name].Data, Certificates: map[string]addon.Certificate{},
	}
	f.Values, _ = addon.Values(offered, a.Values) // validated before they were stored
	if c.Converged {
		f.Cluster.Nodes += c.ControlPlane.Count
	}
	for _, other := range c.AddOns {
		if !other.Removing {
			f.AddOns = append(f.AddOns, other.Name)
		}
	}
	if offered.Token {
		f.Token = addon.Token{ClusterID: c.ID, AddOn: a.Name, Secret: secrets.InUse(addon.TokenSecret(a.Name)).Token}.Encode()
	}
	for _, cert := range offered.Certificates {
		s := secrets.InUse(in.certificate(a, cert).Name)
		f.Certificates[cert.Name] = addon.Certificate{Certificate: string(s.Certificate), Key: string(s.Key)}
	}
	return f
}

// status interprets the leader's report. It returns nil while the observation is starting.
func (in installer) status(requests []addon.Request) map[string]kind.AddOnStatus {
	report := in.cluster.Control.Leader.Node.Report
	if !in.cluster.Control.Responsive() {
		return in.allAre(model.AddOnUnknown, "the control plane does not report")
	}
	if !slices.ContainsFunc(report.Observed, func(o plan.Observed) bool { return o.ID == addon.Observation }) {
		return nil
	}
	seen, ok := in.observed()
	if !ok {
		return in.allAre(model.AddOnUnknown, "the health check failed on "+in.cluster.Control.Leader.Spec.Name)
	}
	all := map[string]kind.AddOnStatus{}
	for _, r := range requests {
		s := in.statusOf(r, seen[r.Name])
		s.Health.ObserverID = in.cluster.Control.Leader.Node.VM.ID
		all[r.Name] = s
	}
	return all
}

func (in installer) statusOf(r addon.Request, seen addon.Status) (s kind.AddOnStatus) {
	switch {
	case !r.Remove && r.Facts == nil:
		s.Health = addon.Health(model.AddOnPending, in.view.AddOnInputs[r.Name].Waiting)
	case seen.Revision != r.Revision:
		s.Health = addon.Health(model.AddOnPending, "waiting for "+in.cluster.Control.Leader.Spec.Name+" to apply the change")
		if res := in.cluster.Control.Leader.Node.Report.Result(stepInstall); res != nil && res.Error != "" {
			s.Health.Message += "; last attempt: " + res.Error
		}
	case seen.Drift != "":
		s.Health = addon.Health(model.AddOnNotReady, seen.Drift)
	case seen.Error != "":
		s.Health = addon.Health(model.AddOnFailed, seen.Error)
	case r.Remove:
		s.Removed = true
	default:
		s.Version, s.Health = in.view.Image.AddOn(r.Name).Version, addon.Health(model.AddOnAvailable, "")
		if problem := cmp.Or(strings.Join(seen.NotReady, "; "), in.filterProblem(r.Facts.Addresses)); problem != "" {
			s.Health = addon.Health(model.AddOnNotReady, problem)
		}
	}
	return s
}

// filterProblem says why packets to the addresses may be lost: no node can hold them, or a node's filter drops them.
func (in installer) filterProblem(addresses []string) string {
	if len(addresses) == 0 {
		return ""
	}
	cl := in.view.Cluster
	runs := func(n kind.Node) bool { return cl.RunsWorkloads(n.VM) }
	holds := func(n kind.Node) bool { return cl.HoldsAddOnAddresses(n.VM) }
	if slices.ContainsFunc(in.view.Nodes, runs) && !slices.ContainsFunc(in.view.Nodes, holds) {
		return "no worker can hold its addresses; add one in the cluster's subnet, on a host that supports load balancers, or remove the add-on"
	}
	for _, n := range in.view.Nodes {
		if n.VM.State != model.VMStarted || n.VM.Deleting || !holds(n) {
			continue
		}
		if c := model.ConditionOf(n.VM.Conditions, model.ConditionFilterUpdated); c.Status == "False" {
			return "node " + n.VM.Name + ": " + c.Message
		}
		if slices.ContainsFunc(addresses, func(a string) bool { return !slices.Contains(n.VM.Networks[0].Floating, a) }) {
			return "node " + n.VM.Name + ": the address filter has not been updated yet"
		}
	}
	return ""
}

func (in installer) allAre(reason, message string) map[string]kind.AddOnStatus {
	all := map[string]kind.AddOnStatus{}
	for _, a := range in.view.Cluster.AddOns {
		all[a.Name] = kind.AddOnStatus{Health: addon.Health(reason, message)}
	}
	return all
}

func shortHash(v any) string { return fmt.Sprintf("%.8x", sha256.Sum256(mustJSON(v))) }
