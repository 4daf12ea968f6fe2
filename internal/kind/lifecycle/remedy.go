package lifecycle

import (
	"math/bits"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// StepRemedy is the id of the step that mends a node in place. It also records when the trouble began.
const StepRemedy = "remedy"

const (
	// selfHealing is how long a node gets to recover by itself, as it does after a reboot.
	selfHealing = 30 * time.Second
	// secondRemedy is when a remedy is first repeated. The pauses then double.
	secondRemedy = 2 * time.Minute
	// stalledAfter is how long a node that is mending itself may go without progress.
	stalledAfter = 10 * time.Minute

	phaseVariable = "PHASE"
)

// Remedy is a command that may mend a node.
type Remedy struct {
	plan.Step
	// Restarts is set if the node does not serve while the command runs.
	Restarts bool
}

// Mend adds a remedy to the plan of each troubled member. remedy returns nil if there is nothing to try yet.
func (c *Cluster) Mend(remedy func(*Node) *Remedy) {
	for _, n := range c.Wanted {
		if !n.Member || len(n.Plan.Steps) == 0 || n.absent() {
			continue
		}
		told := n.Told(StepRemedy)
		switch {
		case n.Troubled() && n.Health.Responsive():
			n.Append(nodestate.LaneRepair, n.nextRemedy(c.Budget, remedy))
		case told != nil && (c.unconfirmed(n) || !n.hasTried(*told)): // half a remedy could leave a service stopped
			n.Append(nodestate.LaneRepair, *told)
		}
	}
}

// unconfirmed reports whether it is not known that a node has recovered.
func (c *Cluster) unconfirmed(n *Node) bool { return n.Troubled() || !c.wardenOf(n).Sight.Current() }

// nextRemedy returns the step for the current round. It changes only with the round, the phase or the symptom.
func (n *Node) nextRemedy(budget *Budget, remedy func(*Node) *Remedy) plan.Step {
	told := n.Told(StepRemedy)
	if told != nil && treatmentOf(told).round > 0 && !n.hasTried(*told) {
		return *told
	}
	t := n.treatment()
	step := plan.Step{Title: "Wait for the node to recover", Command: &plan.Command{Argv: []string{"true"}}}
	if min(n.overdue(), n.symptomFor()) >= selfHealing || n.cannotRecover() {
		round := 1 + bits.Len64(uint64(n.overdue()/secondRemedy))
		r := remedy(n)
		isDue := r != nil && (round > t.round || t.differsFrom(&r.Step))
		claim := Claim{Operation: model.OpRepairNode, Reason: "Pleiad restarts it as a remedy", Steps: []string{StepRemedy}}
		if isDue && (!r.Restarts || budget.Take(n, claim)) {
			step, t.round, t.tried = r.Step, round, r.Title
		}
	}
	if told != nil && n.inPhaseOf(told) && t == treatmentOf(told) {
		return *told
	}
	if n.Symptoms.Phase != "" {
		step = nodestate.WithVariable(step, phaseVariable, n.Symptoms.Phase)
	}
	step.ID = StepRemedy
	return n.Clock.Timed(t.recordIn(step), n.TroubledFor())
}

func (n *Node) cannotRecover() bool {
	return !n.Symptoms.Working && (n.Symptoms.Permanent || n.Complaint.Permanent)
}

func (n *Node) inPhaseOf(remedy *plan.Step) bool {
	return nodestate.Variable(remedy, phaseVariable) == n.Symptoms.Phase
}

// overdue returns the part of a node's trouble that its own work does not explain.
func (n *Node) overdue() time.Duration {
	if n.Symptoms.Working {
		return max(n.TroubledFor()-stalledAfter, 0)
	}
	return n.TroubledFor()
}

// hasTried reports whether the node has finished an attempt of a step.
func (n *Node) hasTried(step plan.Step) bool {
	r := n.Node.Report.Result(step.ID)
	return r != nil && r.Hash == step.Hash() && (r.State == plan.StepDone || r.Error != "")
}

// TroubledFor returns how long the node has been troubled. Only the time since its agent could be
// given a remedy counts, so that a node that was switched off gets one before it is replaced.
func (n *Node) TroubledFor() time.Duration {
	if told := n.Told(StepRemedy); told != nil && n.inPhaseOf(told) {
		return n.Clock.Age(*told)
	}
	return 0
}

// trouble says what is wrong with a troubled node, in the words of the cluster and of the node.
func (n *Node) trouble() string {
	return strings.Join(slices.DeleteFunc([]string{n.Complaint.Text, n.Symptoms.Cause}, func(s string) bool { return s == "" }), ", and ")
}
