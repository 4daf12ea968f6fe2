package kubernetes

import (
	"fmt"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// flannelPort is the UDP port of flannel's VXLAN.
const flannelPort = 8472

// policySteps make a node enforce NetworkPolicy, if its image has the program for that. The
// service has started once its rules are loaded.
func policySteps(v kind.View, n *kind.Node) []plan.Step {
	if n.Image == nil || n.Image.Components["network-policy"] == "" {
		return nil
	}
	const unit = "network-policy.service"
	settings := fmt.Appendf(nil, "ARGUMENTS=--node %s --server %s --ca %s/ca.crt --certificate %s\n",
		n.VM.Name, endpointURL(v.Addresses[kind.EndpointAddress]), pkiDir, kubeletCert)
	return []plan.Step{
		{ID: "policy-settings", Title: "Configure network policies",
			Files: []plan.File{{Path: "/etc/kubernetes/network-policy.env", Mode: "0644", Content: settings}}},
		{ID: "policy", Title: "Enforce network policies", Service: &plan.Service{Unit: unit, State: "started"}, LogUnits: []string{unit}},
	}
}
