package lifecycle

import (
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Essentials are the things inside a cluster that Pleiad relies on, and that its owner can delete: a
// token, a role binding, a label. A node that sees one missing puts it back.

const (
	// ConditionSystem is False while something that Pleiad keeps in a cluster is missing.
	ConditionSystem = "SystemReady"
	// StepEssentials is the id of the step that puts essentials back.
	StepEssentials = "essentials"

	// putBackAgain is when a finished step is repeated. An observation does not change if something
	// is deleted again before the node has looked.
	putBackAgain = time.Minute
)

// PutBack returns the step that runs a command while essentials are missing, or nil. The command gets
// their names in $MISSING, one on each line. It is not interrupted when they start to return.
func (n *Node) PutBack(missing []string, command func() plan.Step) []plan.Step {
	told := n.Told(StepEssentials)
	if told != nil && !n.hasTried(*told) {
		return nodestate.InLane(nodestate.LaneSystem, *told)
	}
	if len(missing) == 0 {
		return nil
	}
	var age time.Duration
	if told != nil {
		age = n.Clock.Age(*told)
	}
	if age >= putBackAgain && n.Did(StepEssentials) {
		age = 0
	}
	step := nodestate.WithVariable(command(), "MISSING", strings.Join(missing, "\n"))
	step.ID = StepEssentials
	return nodestate.InLane(nodestate.LaneSystem, n.Clock.Timed(step, age))
}

// MissingCondition names what a node has seen missing, and says why it is not back if the node has failed.
func (n *Node) MissingCondition(missing []string) model.Condition {
	cond := model.Condition{Type: ConditionSystem, Status: "False", Reason: "ObjectsMissing",
		Message: "missing: " + listOf(missing), Action: "wait: Pleiad puts it back"}
	if result := n.Node.Report.Result(StepEssentials); result != nil && result.Error != "" {
		cond.Reason, cond.Action = "ApplyFailed", "remove what refuses it; Pleiad keeps trying"
		cond.Message += "; putting it back fails: " + result.Error
	}
	return cond
}
