package nodestate

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A decision keeps no state, so a command that must be timed carries its start in its environment.
const (
	sinceVariable   = "SINCE"
	patientVariable = "WAITS_FOR"
)

// Variable returns the value of a variable in the environment of a step, or "". step may be nil.
func Variable(step *plan.Step, name string) string {
	if step == nil || step.Command == nil {
		return ""
	}
	for _, v := range step.Command.Env {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value
		}
	}
	return ""
}

// WithVariable returns a copy of a command with one more variable in its environment.
func WithVariable(step plan.Step, name, value string) plan.Step {
	c := *step.Command
	c.Env = append(slices.Clip(c.Env), name+"="+value)
	step.Command = &c
	return step
}

// Clock is the time of a decision, in milliseconds since the Unix epoch.
type Clock int64

// Timed returns a command with a clock that has run for age.
func (now Clock) Timed(step plan.Step, age time.Duration) plan.Step {
	return WithVariable(step, sinceVariable, strconv.FormatInt(int64(now)-age.Milliseconds(), 10))
}

// Age returns how long the clock of a Timed command has run, or 0 if it has none.
func (now Clock) Age(step plan.Step) time.Duration {
	since, err := strconv.ParseInt(Variable(&step, sinceVariable), 10, 64)
	if err != nil {
		return 0
	}
	return time.Duration(int64(now)-since) * time.Millisecond
}

// Patient marks a command that fails while something in the cluster holds it up, such as a drain.
// It fails a task after the cluster's DrainTimeout, whatever the number of attempts. Its clock
// starts again with a new task, and when the turn changes.
func (s *State) Patient(step plan.Step, turn string) plan.Step {
	var age time.Duration
	told, key := s.Told(step.ID), turn+"/"+s.task
	if was := Variable(told, patientVariable); was == key || was != "" && (s.task == "" && strings.HasPrefix(was, key) || s.Did(step.ID)) {
		key, age = was, s.Clock.Age(*told)
	}
	return s.Clock.Timed(WithVariable(step, patientVariable, key), age)
}

func isPatient(step plan.Step) bool { return Variable(&step, patientVariable) != "" }

var exitStatus = regexp.MustCompile(`^\S+: exit status \d+: `)

// OwnWords returns what a program said when it failed, without the agent's prefix.
func OwnWords(failure string) string { return exitStatus.ReplaceAllString(failure, "") }
