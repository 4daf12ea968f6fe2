// Command schedule runs the slow tests of test/targets.yaml, and knows which of them are stale.
// The Makefile and hack/check call it; see docs/develop/slow-tests.md.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/input"
)

const usage = `usage: hack/schedule COMMAND
  run TARGET[/PART]   run a target, and record each part that passes
  run-stale MINUTES   run the stale parts that fit into that time
  stale               list the stale parts
  summary             list the first few of them
  affected            print the parts that "make check" runs for the changed files on the input
  page                rewrite the table in ` + pageFile

// summaryLength is the number of stale parts at the end of a check.
const summaryLength = 8

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := runner{repository: ".", out: os.Stdout, since: time.Since}.execute(ctx, os.Stdin, os.Args[1:])
	stop()

	if err != nil {
		fmt.Fprintln(os.Stderr, "schedule:", err)
		os.Exit(1)
	}
}

func (r runner) execute(ctx context.Context, in io.Reader, args []string) error {
	s, err := r.state(ctx)
	if err != nil {
		return err
	}
	if r.jobs, err = readJobs(); err != nil {
		return err
	}

	if len(args) == 2 && args[0] == "run" {
		parts, err := named(s.parts, args[1])
		if err != nil {
			return err
		}

		return r.run(ctx, parts, 0)
	}
	if len(args) == 2 && args[0] == "run-stale" {
		return r.runStale(ctx, s, args[1])
	}

	switch strings.Join(args, " ") {
	case "stale":
		return s.listStale(r.out, 0)
	case "summary":
		return s.listStale(r.out, summaryLength)
	case "affected":
		return r.printAffected(s, in)
	case "page":
		return r.save(nil)
	default:
		return errors.New(usage)
	}
}

func readJobs() (int64, error) {
	const most = 8 // test/e2e has no more bridges
	text := cmp.Or(os.Getenv("JOBS"), "1")

	jobs, err := input.Count(text)
	if err != nil || jobs < 1 || jobs > most {
		return 0, fmt.Errorf("JOBS is %q; want a whole number from 1 to %d, such as JOBS=2", text, most)
	}

	return jobs, nil
}

func (r runner) runStale(ctx context.Context, s state, minutesText string) error {
	const week = 7 * 24 * 60
	minutes, err := input.Count(minutesText)
	if err != nil || minutes < 1 || minutes > week {
		return fmt.Errorf("MINUTES is %q; want a whole number from 1 to %d, such as MINUTES=30", minutesText, week)
	}

	failure := r.run(ctx, s.stale(), time.Duration(minutes)*time.Minute)
	if ctx.Err() != nil {
		return failure
	}

	if s, err = r.state(ctx); err != nil {
		return errors.Join(failure, err)
	}

	return errors.Join(failure, s.listStale(r.out, summaryLength))
}

func (r runner) printAffected(s state, in io.Reader) error {
	changed, err := io.ReadAll(in)
	if err != nil {
		return err
	}

	for _, p := range s.affected(strings.Split(string(changed), "\n")) {
		fmt.Fprintln(r.out, p.name)
	}

	return nil
}
