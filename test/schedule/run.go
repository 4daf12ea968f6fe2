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
	"syscall"
	"text/tabwriter"
	"time"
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
	// since is time.Since.
	since func(time.Time) time.Duration
}

// run goes on after a failure. With a budget, it starts only the parts that fit into the time that is left.
func (r runner) run(ctx context.Context, parts []part, budget time.Duration) error {
	var summary bytes.Buffer
	rows := tabwriter.NewWriter(&summary, 0, 0, 2, ' ', 0)

	began := time.Now()
	var failed []string
	for _, p := range parts {
		spent := r.since(began).Round(time.Minute)
		if budget > 0 && spent+time.Duration(p.minutes)*time.Minute > budget {
			continue
		}

		result, err := r.runPart(ctx, p)
		if ctx.Err() != nil {
			return fmt.Errorf("%s was interrupted, and has recorded no pass", p.name)
		}
		if err != nil {
			result = "FAILED: " + err.Error()
			failed = append(failed, p.name)
		}
		fmt.Fprintf(rows, "  %s\t%s\n", p.name, result)
	}

	if err := rows.Flush(); err != nil {
		return err
	}
	if summary.Len() == 0 && len(parts) > 0 {
		fmt.Fprintf(&summary, "  no stale part fits into %.0f minutes\n", budget.Minutes())
	}
	fmt.Fprintf(r.out, "\n%s\n", &summary)

	if len(failed) > 0 {
		return errors.New("to repeat what failed, run: make --keep-going " + strings.Join(failed, " "))
	}

	return nil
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

	out := io.MultiWriter(r.out, &lineWriter{each: v.read})
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Run(); err != nil {
		return err
	}

	return ctx.Err()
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
