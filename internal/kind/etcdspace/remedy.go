package etcdspace

import (
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	// alarmPause and warningPause are the times between two attempts. Users who clean up while
	// writes fail are waiting for the next one.
	alarmPause   = time.Minute
	warningPause = 5 * time.Minute
	// startPatience is how long a step stays in the plan without a sign of it. A reboot erases its record.
	startPatience = 5 * time.Minute
	// stepTimeout lets five members with full databases take their turns.
	stepTimeout = 30 * time.Minute
)

// timeVariable holds the time at which a step was created, which makes each attempt a new step.
const timeVariable = "PLEIAD_TIME="

// Remedy returns the step that frees space, or nil if there is nothing to do. output is that of the
// node's Observation, told is the step with StepID in its last plan, if any, and now is in milliseconds
// since the Unix epoch. The result depends on the time, so the caller must ask again at least once a
// minute while the Condition is False.
//
// The step compacts etcd's history and defragments one member at a time, the leader last. While a member
// is down, it defragments only if writes already fail. It clears the alarm if every member that answers
// has 1% of its quota left. Problems do not fail the step; they appear in the Condition.
func Remedy(c Client, output string, told *plan.Step, now int64) *plan.Step {
	o, readable := parse(output)
	if told != nil && mayBeRunning(createdAt(told), o, readable, now) {
		return told
	}
	if !o.needsRemedy() {
		return nil
	}
	if o.last.ended && since(o.last.time, now) < time.Duration(o.last.seconds)*time.Second+o.pause() {
		return told
	}
	return &plan.Step{ID: StepID, Title: "Free space in etcd", Command: &plan.Command{
		Argv:           []string{"sh", "-c", membersScript + remedyScript},
		Env:            append(c.environment(), timeVariable+strconv.FormatInt(now, 10)),
		TimeoutSeconds: int(stepTimeout.Seconds()),
		Report:         true,
	}}
}

// mayBeRunning reports whether changing the step that was created at this time could interrupt it.
func mayBeRunning(created int64, o observed, readable bool, now int64) bool {
	switch {
	case readable && o.last.time != created:
		return since(created, now) < startPatience
	case readable && o.last.ended:
		return false
	default: // the observation may fail while the local member is being defragmented
		return since(created, now) < startPatience+stepTimeout
	}
}

func (o observed) needsRemedy() bool {
	if o.alarm != "" {
		return o.alarm == alarmNoSpace
	}
	return o.quotaPercent > 0 || o.diskPercent > 0 && o.etcdFillsDisk
}

func (o observed) pause() time.Duration {
	if o.alarm == alarmNoSpace {
		return alarmPause
	}
	return warningPause
}

// createdAt returns when Remedy created a step, or 0 for any other step.
func createdAt(s *plan.Step) int64 {
	if s.Command == nil {
		return 0
	}
	for _, variable := range s.Command.Env {
		if value, ok := strings.CutPrefix(variable, timeVariable); ok {
			created, _ := strconv.ParseInt(value, 10, 64) // 0 if it is no number
			return created
		}
	}
	return 0
}

func since(then, now int64) time.Duration { return time.Duration(now-then) * time.Millisecond }
