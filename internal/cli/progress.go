package cli

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// progressDisplay shows the progress of tasks, builds and uploads: in place on a
// terminal, and as log lines elsewhere.
type progressDisplay struct {
	w     io.Writer
	quiet bool // scripts and programs get no progress
}

// showTask returns a function that shows a changed task, and one that ends the display.
func (d *progressDisplay) showTask(task model.Task, label string) (show func(model.Task), done func()) {
	if d.quiet {
		return func(model.Task) {}, func() {}
	}
	size, ok := terminal(d.w)
	if !ok {
		l := &taskLog{out: d.w, label: label, states: map[int]model.TaskState{}, messages: map[int]string{}}
		l.show(task)
		return l.show, func() {}
	}
	v := &taskView{label: label, task: task, started: map[int]time.Time{}}
	p := newPainter(d.w, size, v.render)
	return v.show, p.close
}

// showWarnings prints the warnings of a task, also for scripts.
func (d *progressDisplay) showWarnings(task model.Task) {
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
	task model.Task
	// started is when each step was first seen running. It uses the local clock,
	// because the server's may differ.
	started map[int]time.Time
}

func (v *taskView) show(t model.Task) {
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
		case model.TaskStarted:
			if _, seen := v.started[step.Sequence]; !seen {
				v.started[step.Sequence] = now
			}
			mark = string(spinner[frame%len(spinner)])
			elapsed = durationText(now.Sub(v.started[step.Sequence]))
		case model.TaskCompleted:
			mark, elapsed = "✔", durationText(betweenMillis(step.StartedTime, step.EndTime))
		case model.TaskError:
			mark, elapsed = "✘", durationText(betweenMillis(step.StartedTime, step.EndTime))
		}
		line := fmt.Sprintf(" %s %-*s  %6s  %s", mark, width, stepTitle(v.task.Entity, step.Operation), elapsed, stepMessage(step))
		lines = append(lines, strings.TrimRight(line, " "))
	}
	return lines
}

func heading(t model.Task, label string) string {
	return strings.TrimRight(t.Operation+" "+label, " ")
}

// stepMessage returns the progress message of a running step. Errors are printed at the end.
func stepMessage(step model.Step) string {
	if step.State == model.TaskStarted {
		return oneLine(step.Progress)
	}
	return ""
}

// taskLog prints a line for each change of a task, for output that is not a terminal.
type taskLog struct {
	out      io.Writer
	label    string
	started  bool
	states   map[int]model.TaskState // by step
	messages map[int]string
}

func (l *taskLog) show(t model.Task) {
	if !l.started {
		fmt.Fprintln(l.out, heading(t, l.label))
		l.started = true
	}
	for _, step := range t.Steps {
		if step.State == model.TaskQueued {
			continue
		}
		if l.states[step.Sequence] != step.State {
			l.states[step.Sequence] = step.State
			switch step.State {
			case model.TaskStarted:
				fmt.Fprintf(l.out, "  %s started\n", step.Operation)
			case model.TaskCompleted:
				fmt.Fprintf(l.out, "  %s completed in %s\n", step.Operation, durationText(betweenMillis(step.StartedTime, step.EndTime)))
			case model.TaskError:
				fmt.Fprintf(l.out, "  %s failed after %s\n", step.Operation, durationText(betweenMillis(step.StartedTime, step.EndTime)))
			}
		}
		if message := stepMessage(step); message != "" && message != l.messages[step.Sequence] {
			l.messages[step.Sequence] = message
			fmt.Fprintf(l.out, "  %s: %s\n", step.Operation, message)
		}
	}
}
