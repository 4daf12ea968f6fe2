package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/semaphore"
)

// partTimeout leaves a part the time to build all its images.
const partTimeout = 4 * time.Hour

// narrowing lists the variables by which a caller could make a part run less than all of its tests.
var narrowing = []string{
	"MAKEFLAGS", "MAKEOVERRIDES", "MFLAGS", "GOFLAGS",
	"RUN", "SKIP", "PACKAGES", "KINDS", "SCENARIOS", "IMAGE_FLAGS", "FUZZTIME", "SOAK", "FOCUS", "CLUSTER",
	"PLEIAD_SEED", "PLEIAD_DEVBOX",
}

// runner runs parts, and records those that pass.
type runner struct {
	repository
	out io.Writer
	// jobs is the number of parts that may run side by side.
	jobs int64
	// since is time.Since.
	since func(time.Time) time.Duration
}

// outcome is what the summary says about a part. It is empty if the part has not started.
type outcome struct {
	text        string
	failed      bool
	interrupted bool
}

// run goes on after a failure. With a budget, it starts only the parts that fit into the time that is left.
func (r runner) run(ctx context.Context, parts []part, budget time.Duration) error {
	began := time.Now()
	fits := func(p part) bool {
		spent := r.since(began).Round(time.Minute)
		return budget == 0 || spent+time.Duration(p.minutes)*time.Minute <= budget
	}

	outcomes := r.runAll(ctx, parts, fits)

	var summary bytes.Buffer
	var failed, interrupted []string
	rows := tabwriter.NewWriter(&summary, 0, 0, 2, ' ', 0)
	for i, o := range outcomes {
		if o.text != "" {
			fmt.Fprintf(rows, "  %s\t%s\n", parts[i].name, o.text)
		}
		if o.failed {
			failed = append(failed, parts[i].name)
		}
		if o.interrupted {
			interrupted = append(interrupted, parts[i].name+" was interrupted, and has recorded no pass")
		}
	}

	if err := rows.Flush(); err != nil {
		return err
	}
	if summary.Len() == 0 && len(parts) > 0 && ctx.Err() == nil {
		fmt.Fprintf(&summary, "  no stale part fits into %.0f minutes\n", budget.Minutes())
	}
	fmt.Fprintf(r.out, "\n%s\n", &summary)

	switch {
	case len(interrupted) > 0:
		return errors.New(strings.Join(interrupted, "; "))
	case len(failed) > 0:
		return errors.New("to repeat what failed, run: make --keep-going " + strings.Join(failed, " "))
	default:
		return ctx.Err()
	}
}

// runAll starts the parts in their order. One that mostly waits takes one job, and any other takes them all.
func (r runner) runAll(ctx context.Context, parts []part, fits func(part) bool) []outcome {
	outcomes := make([]outcome, len(parts))
	free := semaphore.NewWeighted(r.jobs)

	var running sync.WaitGroup
	for i, p := range parts {
		jobs := r.jobs
		if p.waits {
			jobs = 1
		}

		if !fits(p) {
			continue
		}
		if err := free.Acquire(ctx, jobs); err != nil {
			break
		}
		if !fits(p) { // after the wait for its turn
			free.Release(jobs)
			continue
		}

		running.Go(func() {
			defer free.Release(jobs)
			outcomes[i] = r.outcomeOf(ctx, p)
		})
	}
	running.Wait()

	return outcomes
}

func (r runner) outcomeOf(ctx context.Context, p part) outcome {
	text, err := r.runPart(ctx, p)

	switch {
	case err == nil:
		return outcome{text: text}
	case ctx.Err() != nil:
		return outcome{interrupted: true}
	default:
		return outcome{text: "FAILED: " + err.Error(), failed: true}
	}
}

// runPart returns a few words for the summary.
func (r runner) runPart(ctx context.Context, p part) (string, error) {
	if needs := p.target.Needs; needs != "" && os.Getenv(needs) == "" {
		return "not run: it needs the variable " + needs, nil
	}

	// The pass is for the files as they are now. If they change during the run, the part stays stale.
	before, err := r.state(ctx)
	if err != nil {
		return "", err
	}
	commit, err := r.git(ctx, "rev-parse", "--short=12", "HEAD")
	if err != nil {
		return "", err
	}

	fmt.Fprintf(r.out, "== make %s\n", p.name)
	v := verdict{maySkip: p.maySkip}
	began := time.Now()
	if err := r.make(ctx, p, &v); err != nil {
		return "", err
	}
	if gap := v.gap(); gap != "" {
		return "no pass recorded: " + gap, nil
	}

	minutes := int(math.Ceil(r.since(began).Minutes()))
	passed := pass{date: before.now, commit: commit, minutes: minutes, system: system(), files: before.digest(p)}

	return fmt.Sprintf("passed in %d min; the table expects %d", minutes, p.minutes), r.save(record{p.name: passed})
}

func (r runner) make(ctx context.Context, p part, v *verdict) error {
	ctx, cancel := context.WithTimeout(ctx, partTimeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, "make", append([]string{"--no-print-directory"}, p.arguments...)...)
	cmd.Dir = string(r.repository)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(narrowing, name)
	})
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // make passes it on
	cmd.WaitDelay = time.Minute

	out := io.MultiWriter(r.outputOf(p), &lineWriter{each: v.read})
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Run(); err != nil {
		return err
	}

	return ctx.Err()
}

// outputOf names the part in each line if others may write too.
func (r runner) outputOf(p part) io.Writer {
	if r.jobs == 1 {
		return r.out
	}

	return &lineWriter{each: func(line string) { fmt.Fprintf(r.out, "%s: %s\n", p.name, line) }}
}

// lineWriter calls a function with each whole line.
type lineWriter struct {
	each func(string)
	rest []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	w.rest = append(w.rest, p...)
	for {
		line, rest, whole := bytes.Cut(w.rest, []byte("\n"))
		if !whole {
			return len(p), nil
		}

		w.each(string(line))
		w.rest = rest
	}
}
