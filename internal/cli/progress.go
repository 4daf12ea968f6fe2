package cli

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

// progressDisplay shows the progress of tasks, builds and uploads: in place on a
// terminal, and as log lines elsewhere.
type progressDisplay struct {
	w     io.Writer
	quiet bool // scripts and programs get no progress
}

// showTask returns a function that shows a changed task, and one that ends the display.
func (d *progressDisplay) showTask(task types.Task, label string) (show func(types.Task), done func()) {
	if d.quiet {
		return func(types.Task) {}, func() {}
	}
	size, ok := terminal(d.w)
	if !ok {
		l := &taskLog{out: d.w, label: label, states: map[int]types.TaskState{}, messages: map[int]string{}}
		l.show(task)
		return l.show, func() {}
	}
	v := &taskView{label: label, task: task, started: map[int]time.Time{}}
	p := newPainter(d.w, size, v.render)
	return v.show, p.close
}

// showWait explains a pause that a person would notice.
func (d *progressDisplay) showWait(wait time.Duration) {
	if wait > 2*time.Second && !d.quiet {
		fmt.Fprintf(d.w, "The server has too many requests; waiting %s\n", durationText(wait))
	}
}

// showWarnings prints the warnings of a task, also for scripts.
func (d *progressDisplay) showWarnings(task types.Task) {
	for _, step := range task.Steps {
		for _, w := range step.Warnings {
			fmt.Fprintln(d.w, "Warning:", oneLine(w.Error()))
		}
	}
}

// taskView draws the progress of a task in place.
type taskView struct {
	label string

	mu   sync.Mutex
	task types.Task
	// started is when each step was first seen running. It uses the local clock,
	// because the server's may differ.
	started map[int]time.Time
}

func (v *taskView) show(t types.Task) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.task = t
}

// render returns a heading and a line for each step.
func (v *taskView) render(now time.Time, frame int) []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	width := 0
	for _, step := range v.task.Steps {
		width = max(width, len(stepTitle(v.task.Entity, step.Operation)))
	}
	lines := []string{heading(v.task, v.label)}
	for _, step := range v.task.Steps {
		mark, elapsed := "·", ""
		switch step.State {
		case types.TaskStarted:
			if _, seen := v.started[step.Sequence]; !seen {
				v.started[step.Sequence] = now
			}
			mark = string(spinner[frame%len(spinner)])
			elapsed = durationText(now.Sub(v.started[step.Sequence]))
		case types.TaskCompleted:
			mark, elapsed = "✔", durationText(betweenMillis(step.StartedTime, step.EndTime))
		case types.TaskError:
			mark, elapsed = "✘", durationText(betweenMillis(step.StartedTime, step.EndTime))
		}
		line := fmt.Sprintf(" %s %-*s  %6s  %s", mark, width, stepTitle(v.task.Entity, step.Operation), elapsed, stepMessage(step))
		lines = append(lines, strings.TrimRight(line, " "))
	}
	return lines
}

func heading(t types.Task, label string) string {
	return strings.TrimRight(t.Operation+" "+label, " ")
}

// stepMessage returns the progress message of a running step. Errors are printed at the end.
func stepMessage(step types.Step) string {
	if step.State == types.TaskStarted {
		return oneLine(step.Progress)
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
				fmt.Fprintf(l.out, "  %s completed in %s\n", step.Operation, durationText(betweenMillis(step.StartedTime, step.EndTime)))
			case types.TaskError:
				fmt.Fprintf(l.out, "  %s failed after %s\n", step.Operation, durationText(betweenMillis(step.StartedTime, step.EndTime)))
			}
		}
		if message := stepMessage(step); message != "" && message != l.messages[step.Sequence] {
			l.messages[step.Sequence] = message
			fmt.Fprintf(l.out, "  %s: %s\n", step.Operation, message)
		}
	}
}
