package kit

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

// ProgressDisplay shows the progress of tasks, builds and uploads: in place on a
// terminal, and as log lines elsewhere.
type ProgressDisplay struct {
	W     io.Writer
	Quiet bool // scripts and programs get no progress
}

// showTask returns a function that shows a changed task, and one that ends the display.
func (d *ProgressDisplay) showTask(task types.Task, label string) (show func(types.Task), done func()) {
	if d.Quiet {
		return func(types.Task) {}, func() {}
	}
	size, ok := Terminal(d.W)
	if !ok {
		l := &taskLog{out: d.W, label: label, states: map[int]types.TaskState{}, messages: map[int]string{}}
		l.show(task)
		return l.show, func() {}
	}
	v := &TaskView{Label: label, Task: task, Started: map[int]time.Time{}}
	p := NewPainter(d.W, size, v.Render)
	return v.Show, p.Close
}

// showWait explains a pause that a person would notice.
func (d *ProgressDisplay) showWait(wait time.Duration) {
	if wait > 2*time.Second && !d.Quiet {
		fmt.Fprintf(d.W, "The server has too many requests; waiting %s\n", DurationText(wait))
	}
}

// showWarnings prints the warnings of a task, also for scripts.
func (d *ProgressDisplay) showWarnings(task types.Task) {
	for _, step := range task.Steps {
		for _, w := range step.Warnings {
			fmt.Fprintln(d.W, "Warning:", OneLine(w.Error()))
		}
	}
}

// TaskView draws the progress of a task in place.
type TaskView struct {
	Label string

	mu   sync.Mutex
	Task types.Task
	// Started is when each step was first seen running. It uses the local clock,
	// because the server's may differ.
	Started map[int]time.Time
}

func (v *TaskView) Show(t types.Task) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.Task = t
}

// Render returns a heading and a line for each step.
func (v *TaskView) Render(now time.Time, frame int) []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	width := 0
	for _, step := range v.Task.Steps {
		width = max(width, len(stepTitle(v.Task.Entity, step.Operation)))
	}
	lines := []string{heading(v.Task, v.Label)}
	for _, step := range v.Task.Steps {
		mark, elapsed := "·", ""
		switch step.State {
		case types.TaskStarted:
			if _, seen := v.Started[step.Sequence]; !seen {
				v.Started[step.Sequence] = now
			}
			mark = string(Spinner[frame%len(Spinner)])
			elapsed = DurationText(now.Sub(v.Started[step.Sequence]))
		case types.TaskCompleted:
			mark, elapsed = "✔", DurationText(BetweenMillis(step.StartedTime, step.EndTime))
		case types.TaskError:
			mark, elapsed = "✘", DurationText(BetweenMillis(step.StartedTime, step.EndTime))
		}
		line := fmt.Sprintf(" %s %-*s  %6s  %s", mark, width, stepTitle(v.Task.Entity, step.Operation), elapsed, StepMessage(step))
		lines = append(lines, strings.TrimRight(line, " "))
	}
	return lines
}

func heading(t types.Task, label string) string {
	return strings.TrimRight(t.Operation+" "+label, " ")
}

// StepMessage returns the progress message of a running step. Errors are printed at the end.
func StepMessage(step types.Step) string {
	if step.State == types.TaskStarted {
		return OneLine(step.Progress)
	}
	return ""
}

// taskLog prints a line for each change of a task, for output that is not a terminal.
type taskLog struct {
	out      io.Writer
	label    string
	started  bool
	states   map[int]types.TaskState // by step
	messages map[int]string
}

func (l *taskLog) show(t types.Task) {
	if !l.started {
		fmt.Fprintln(l.out, heading(t, l.label))
		l.started = true
	}
	for _, step := range t.Steps {
		if step.State == types.TaskQueued {
			continue
		}
		if l.states[step.Sequence] != step.State {
			l.states[step.Sequence] = step.State
			switch step.State {
			case types.TaskStarted:
				fmt.Fprintf(l.out, "  %s started\n", step.Operation)
			case types.TaskCompleted:
				fmt.Fprintf(l.out, "  %s completed in %s\n", step.Operation, DurationText(BetweenMillis(step.StartedTime, step.EndTime)))
			case types.TaskError:
				fmt.Fprintf(l.out, "  %s failed after %s\n", step.Operation, DurationText(BetweenMillis(step.StartedTime, step.EndTime)))
			}
		}
		if message := StepMessage(step); message != "" && message != l.messages[step.Sequence] {
			l.messages[step.Sequence] = message
			fmt.Fprintf(l.out, "  %s: %s\n", step.Operation, message)
		}
	}
}
