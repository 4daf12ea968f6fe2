package lifecycle

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/floating"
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

	Bequeath Verb = "bequeath" // read what users have set on it
	Inherit  Verb = "inherit"  // give that to its successor

	RemoveMember Verb = "member"   // like Demote
	Uncordon     Verb = "uncordon" // like Return
)

var verbs = []Verb{Drain, Demote, Remove, Return, Bequeath, Inherit, RemoveMember, Uncordon}

// Step returns the id of the leader's step for a node.
func (v Verb) Step(node string) string { return string(v) + "/" + node }

// IsRemovalStep reports whether an id is that of a Verb's step.
func IsRemovalStep(id string) bool {
	verb, node, _ := strings.Cut(id, "/")
	return node != "" && slices.Contains(verbs, Verb(verb)) || id == floating.StepLeft
}
