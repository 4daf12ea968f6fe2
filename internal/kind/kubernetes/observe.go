package kubernetes

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// This file contains observations of nodes in addition to their agents' reports: each node checks
// itself, and the leader compares the nodes that Kubernetes has with those that it should have.

const (
	observeSelf     = "self"
	observeAPI      = "api"
	observeNotReady = "not-ready"
)

// Lines of selfCheckScript and nodesScript.
const (
	seenDNSFails    = "dns"
	seenCertificate = "certificate"
	seenStopped     = "stopped "
	seenOldRange    = "range"
	seenWiring      = "wiring"
	seenNoImages    = "images"
	seenMissing     = "missing"
	seenUnannounced = "unannounced"
)

// The programs that a node checks, by what their failure affects.
var (
	nodePrograms    = []string{"containerd", "kubelet"}
	controlPrograms = []string{"kube-controller-manager", "kube-scheduler"}
)

func systemPrograms(c *model.Cluster) []string {
	if !hasFlannel(c) {
		return []string{"kube-proxy"}
	}
	return []string{"flanneld", "kube-proxy"}
}

const (
	addressProgram = "keepalived"
	causeWiring    = "its pods' network has lost its bridge, its addresses or flannel's file"
)

// apiFails is the output of apiScript if the API server does not work.
const apiFails = "fails"

// apiScript tries several times, because a single failure proves nothing.
const apiScript = `for i in 1 2 3; do
  ` + floating.CheckFile + ` && exec echo serves
  sleep 2
done
echo ` + apiFails

// selfObservation returns a node's check of itself, or nil until it has passed all its first checks.
func selfObservation(c *lifecycle.Cluster, n *node) []plan.Observation {
	if checked := resolvesNames(n) || n.Member && !hasFlannel(c.View.Cluster); !c.Observing() || !checked {
		return nil
	}
	args := slices.Concat([]string{kubeletCert, serviceAddress(c.View.Cluster, dnsServiceIndex).String(), apiServiceName}, nodePrograms, systemPrograms(c.View.Cluster))
	if n.Spec.Role == RoleMaster {
		args = append(args, controlPrograms...)
	}
	if n.Completed(floating.StepHold) {
		args = append(args, addressProgram)
	}
	return []plan.Observation{{ID: observeSelf, IntervalSeconds: lifecycle.ObserveEvery, Argv: shell(firewall.WithCheck(selfCheckScript), args...)}}
}

// nodesObservation asks only about members, so an older result cannot accuse a node that has just joined.
func nodesObservation(c *lifecycle.Cluster) plan.Observation {
	o := adminObservation(observeNotReady, nodesScript, c.InCharge(c.Control, c.All).Where(lifecycle.IsMember).Names()...)
	if !hasFlannel(c.View.Cluster) {
		o.Argv = slices.Insert(o.Argv, 1, "OWN_NETWORK=true")
	}
	return o
}

func (software) Symptoms(n *node) lifecycle.Symptoms {
	if n.Spec.Role == RoleEtcd {
		if n.Look(observeUnhealthy).Has(n.Spec.Name) { // usually only the keeper asks
			return lifecycle.Symptoms{Unhealthy: true}
		}
		return lifecycle.Symptoms{}
	}
	s, self := lifecycle.Symptoms{Unhealthy: n.Look(observeAPI).Has(apiFails)}, n.Look(observeSelf)
	switch program := stopped(self, slices.Concat(nodePrograms, controlPrograms, []string{addressProgram})); {
	case self.Has(seenCertificate):
		s.Cause, s.Permanent = "its kubelet's certificate has expired", true
	case s.Unhealthy:
		s.Cause = "its API server does not answer"
	case program != "":
		s.Cause = program + " is not running"
	case self.Has(seenOldRange):
		s.Cause, s.Permanent = "its pods have addresses of its former range", true
	case self.Has(seenWiring):
		s.Cause, s.Permanent = causeWiring, true
	case self.Has(seenNoImages):
		s.Cause, s.Permanent = "its container images have been deleted, so no pod can start", true
	case self.Has(seenStopped + firewall.Unit):
		s.Cause, s.Permanent = "its firewall has been flushed", true
	}
	return s
}

// stopped returns the first of the programs that a node has seen not to run, or "".
func stopped(self lifecycle.Sight, programs []string) string {
	for _, p := range programs {
		if self.Output != "" && self.Has(seenStopped+p) {
			return p
		}
	}
	return ""
}

func (software) Complaints(leader *node) (map[string]lifecycle.Complaint, lifecycle.Sight) {
	complaints := map[string]lifecycle.Complaint{}
	if leader.Spec.Role == RoleEtcd {
		sight := leader.Look(observeUnhealthy)
		for name := range strings.FieldsSeq(sight.Output) {
			complaints[name] = lifecycle.Complaint{Text: "its etcd does not answer", Unhealthy: true}
		}
		return complaints, sight
	}
	sight := leader.Look(observeNotReady)
	for line := range strings.Lines(sight.Output) {
		name, state, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch {
		case state == seenMissing:
			complaints[name] = lifecycle.Complaint{Reason: lifecycle.ReasonMissing, Text: "Kubernetes has no Node for it", Permanent: true}
		case state == seenPlugged, state == seenUnplugged:
		case state == seenUnannounced:
			if runsFlannel(leader) {
				complaints[name] = offNetwork
			}
		case !isPressure(state): // earlier releases ask for a time after the name
			complaints[name] = lifecycle.Complaint{Reason: lifecycle.ReasonNotReady, Text: "Kubernetes reports it as not Ready"}
		}
	}
	return complaints, sight
}

// offNetwork is the complaint about a Node that its kubelet has created again. flannel announces a node,
// and reads the range of its pods, only when it starts.
var offNetwork = lifecycle.Complaint{Reason: lifecycle.ReasonMissing, Text: "the network of the pods does not have it"}

// runsFlannel is false in a cluster whose owner has installed another network.
func runsFlannel(n *node) bool {
	self := n.Look(observeSelf)
	return self.Current() && !self.Has(seenStopped+"flanneld")
}

// pressureConditions names the nodes whose kubelets evict pods.
func pressureConditions(c *lifecycle.Cluster) []model.Condition {
	var all []lifecycle.Pressure
	for line := range strings.Lines(c.Control.Sight.Output) {
		if name, state, _ := strings.Cut(strings.TrimSpace(line), " "); isPressure(state) {
			all = append(all, lifecycle.Pressure{Node: name, Reason: state})
		}
	}
	return lifecycle.PressureConditions(c, all, c.Control.Sight)
}

func isPressure(state string) bool { return strings.HasSuffix(state, "Pressure") }
