package kubernetes

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// remedyTimeout is the time limit of a remedy, in seconds.
const remedyTimeout = 180

// remedy returns the cheapest command that may mend a troubled node.
func remedy(v *kind.View, n *node) *lifecycle.Remedy {
	step := plan.Step{LogUnits: kubeletUnits, Command: &plan.Command{TimeoutSeconds: remedyTimeout}}
	if n.Spec.Role == RoleMaster {
		step.Command.Env = []string{"CONFIGURATION=" + initConfigFile}
	}
	switch {
	case n.Spec.Role == RoleEtcd:
		step.Title, step.Command.Argv = "Restart etcd", []string{"systemctl", "restart", "etcd.service"}
		step.LogUnits = []string{"etcd.service"}
	case needsCertificate(n):
		issued := v.Secret(kubeletSecret(n).Name)
		step.Title, step.Command.Argv = "Give the kubelet a new certificate", shell(certificateScript, kubeletFirstCert, kubeletCert)
		step.Command.Stdin = slices.Concat(issued.Certificate, issued.Key)
	case mustRegister(n) && !n.Unhealthy():
		step.Title, step.Command.Argv = "Register the node again", shell(registerScript)
	case n.Symptoms.Cause == causeWiring:
		step.Title, step.Command.Argv = "Mend the pods' network", shell(rewireScript)
	case n.Look(observeSelf).Has(seenStopped + firewall.Unit):
		step.Title, step.Command.Argv = "Load the firewall again", []string{"systemctl", "start", firewall.Unit}
	case n.Did(floating.StepHold):
		step.Title, step.Command.Argv = "Restart the kubelet", shell(restartScript, "keepalived.service")
	default:
		step.Title, step.Command.Argv = "Restart the kubelet", shell(restartScript)
	}
	return &lifecycle.Remedy{Step: step, Restarts: n.Spec.Role == RoleEtcd} // pods outlive their kubelet
}

// needsCertificate reports whether a member's kubelet has missed the renewal of its certificate. A
// node that lies about this gains nothing: the certificate has its own name.
func needsCertificate(n *node) bool { return n.Member && n.Look(observeSelf).Has(seenCertificate) }

// mustRegister reports whether a node's Node was deleted, even if its kubelet has created another one since.
func mustRegister(n *node) bool {
	return n.Complaint.Reason == lifecycle.ReasonMissing || n.Look(observeSelf).Has(seenOldRange)
}
