package lifecycle

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// Verb is what a leader does to a surplus node. It is part of the ids in stored plans, so its
// values must not change.
type Verb string

// Values of Verb. Kubernetes has its own words for two of them.
const (
	Drain  Verb = "drain"  // move the node's work elsewhere
	Demote Verb = "demote" // take its vote
	Remove Verb = "remove" // make the cluster forget it
	Return Verb = "return" // undo the drain of a node that is wanted again

	RemoveMember Verb = "member"   // like Demote
	Uncordon     Verb = "uncordon" // like Return
)

var verbs = []Verb{Drain, Demote, Remove, Return, RemoveMember, Uncordon}

// Step returns the id of the leader's step for a node.
func (v Verb) Step(node string) string { return string(v) + "/" + node }

// IsRemovalStep reports whether an id is that of a Verb's step.
func IsRemovalStep(id string) bool { return subjectOf(id) != "" }

// subjectOf returns the name of the node in the id of a Verb's step, or "" for any other id.
func subjectOf(id string) string {
	if verb, node, _ := strings.Cut(id, "/"); slices.Contains(verbs, Verb(verb)) {
		return node
	}
	return ""
}

// MayReturn reports whether a node that is being replaced can be taken back. A worker is only uncordoned.
// A control plane node may have lost its vote once it was told to leave. controlPlans has the last
// plan of each control plane node, by the id of its VM.
func MayReturn(node *model.VM, controlPlans map[string][]plan.Step) bool {
	if node.Pool != "" {
		return node.Pool != model.ServiceGroup
	}
	for id, steps := range controlPlans {
		removes := func(s plan.Step) bool {
			return subjectOf(s.ID) == node.Name || id == node.ID && s.ID == floating.StepRelease
		}
		if slices.ContainsFunc(steps, removes) {
			return false
		}
	}
	return true
}
