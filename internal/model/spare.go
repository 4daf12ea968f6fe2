package model

import (
	"cmp"
	"fmt"
)

// ConditionSpareReady of a spare node is True while a cluster can take it.
const ConditionSpareReady = "SpareReady"

// SpareRevision is the NodeRevision from which a node can be a spare.
const SpareRevision = 3

// SoloRevision is the NodeRevision from which a node can be a solo node.
const SoloRevision = 5

// IsReadySpare reports whether a cluster can take the VM as a node.
func (v *VM) IsReadySpare() bool {
	return v.Spare && v.State == VMStarted && !v.Deleting && !v.Leaving && ConditionOf(v.Conditions, ConditionSpareReady).Status == "True"
}

// Likeness describes all that cannot change once a node has booted, except its host and addresses.
// A spare can become a node with the same likeness.
func (v *VM) Likeness() string {
	text := fmt.Sprint(v.SourceImageID, " ", v.Workload, " ", cmp.Or(v.Requested, v.Reserved), v.Devices)
	for _, n := range v.Networks {
		text += fmt.Sprint(" ", n.SubnetID, " ", n.Prefix, " ", n.Gateway, n.DNS, n.Filtered, n.MTU, n.DockerCIDR)
	}
	if v.Solo { // it has started the services of its role
		text += " " + v.Role
	}
	return text
}
