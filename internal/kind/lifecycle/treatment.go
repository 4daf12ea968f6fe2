package lifecycle

import (
	"fmt"
	"hash/crc32"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// maxSymptoms is how many symptoms in a row get a grace period. A node that keeps changing its symptom would
// otherwise never be mended or replaced.
const maxSymptoms = 10

// treatment is what the step StepRemedy remembers about a node's trouble.
type treatment struct {
	// round and tried are the number and the title of the last remedy.
	round int
	tried string
	// symptom is a hash, count its number in this trouble, and onset the age of the trouble when it appeared.
	// All are zero in the step of an earlier release.
	symptom, count int
	onset          time.Duration
}

func treatmentOf(step *plan.Step) treatment {
	number := func(name string) int {
		n, _ := strconv.Atoi(nodestate.Variable(step, name))
		return n
	}
	return treatment{round: number("ROUND"), tried: nodestate.Variable(step, "TRIED"),
		symptom: number("SYMPTOM"), count: number("COUNT"), onset: time.Duration(number("ONSET")) * time.Millisecond}
}

func (t treatment) recordIn(step plan.Step) plan.Step {
	for _, v := range []struct {
		name  string
		value any
	}{{"ROUND", t.round}, {"TRIED", t.tried}, {"SYMPTOM", t.symptom}, {"COUNT", t.count}, {"ONSET", t.onset.Milliseconds()}} {
		step = nodestate.WithVariable(step, v.name, fmt.Sprint(v.value))
	}
	return step
}

// differsFrom reports whether a new symptom calls for another remedy, which need not wait for the next round.
func (t treatment) differsFrom(remedy *plan.Step) bool {
	return t.count > 1 && t.count < maxSymptoms && t.tried != remedy.Title
}

// treatment returns the node's record, with its present symptom.
func (n *Node) treatment() treatment {
	told, symptom := n.Told(StepRemedy), int(crc32.ChecksumIEEE([]byte(n.trouble())))
	if told == nil || !n.inPhaseOf(told) {
		return treatment{symptom: symptom, count: 1}
	}
	t := treatmentOf(told)
	if t.symptom != symptom && t.count > 0 && t.count < maxSymptoms {
		t.symptom, t.count, t.onset = symptom, t.count+1, n.TroubledFor()
	}
	return t
}

// symptomFor returns how long a troubled node has had its present symptom.
func (n *Node) symptomFor() time.Duration { return n.TroubledFor() - n.treatment().onset }
