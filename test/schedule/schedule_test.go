package main

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

const smallTable = `
groups: {kinds: "kinds/{a,b}/"}
targets:
  - {target: boots, shows: It boots, protects: platforms, days: 30, minutes: 2, check: "drivers/*.go"}
  - target: restores
    shows: It restores
    protects: data
    days: 7
    waits: true
    paths: +kinds
    maySkip: /optional$
    parts:
      - {name: a, minutes: 10, with: {RUN: (a|x)}}
      - {name: b, minutes: 5, with: {RUN: b}, paths: b.txt}
`

// Each target notes its call, and then runs the script "behavior".
const smallMakefile = `
boots restores: ; @echo '$@ $(RUN) $(KINDS)' >>calls && sh behavior
`

type lab struct {
	runner
	t   *testing.T
	log *output
}

// output lets a test act on a line.
type output struct {
	mu   sync.Mutex
	text strings.Builder
	hook func(string)
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.hook != nil {
		o.hook(string(p))
	}

	return o.text.Write(p)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newLab(t *testing.T) lab {
	t.Helper()
	t.Setenv("JOBS", "")
	l := lab{t: t, log: &output{}}
	l.runner = runner{repository: repository(t.TempDir()), out: l.log, since: time.Since}

	for name, content := range map[string]string{
		tableFile: smallTable, "Makefile": smallMakefile, "behavior": "", pageFile: "Before\n" + pageStart + pageEnd + "After\n",
		"kinds/a/restore.sh": "a", "drivers/driver.go": "package drivers",
	} {
		l.write(name, content)
	}
	for _, args := range []string{"init", "add .", "-c user.name=test -c user.email=test@example.com commit --message first"} {
		_, err := l.git(t.Context(), strings.Fields(args)...)
		check(t, err)
	}

	return l
}

func (l lab) write(name, content string) {
	l.t.Helper()
	check(l.t, os.MkdirAll(filepath.Dir(l.path(name)), 0o700))
	check(l.t, os.WriteFile(l.path(name), []byte(content), 0o600))
}

func (l lab) read(name string) string {
	data, _ := os.ReadFile(l.path(name))
	return string(data)
}

func (l lab) try(line string) error {
	l.log.text.Reset()
	return l.execute(l.t.Context(), nil, strings.Fields(line))
}

func names(parts []part) string {
	var all []string
	for _, p := range parts {
		all = append(all, p.name)
	}

	return strings.Join(all, " ")
}

func (l lab) expectStale(later time.Duration, want string) {
	l.t.Helper()
	s, err := l.state(l.t.Context())
	check(l.t, err)

	s.now = s.now.Add(later)
	if got := names(s.stale()); got != want {
		l.t.Errorf("got the stale parts %q, want %q", got, want)
	}
}

func TestPartsBecomeStale(t *testing.T) {
	const day = 24 * time.Hour
	l := newLab(t)
	l.expectStale(0, "restores/a restores/b boots/all")

	t.Setenv("KINDS", "only-one")
	check(t, l.try("run-stale 60"))
	if got, want := l.read("calls"), "restores (a|x) \nrestores b \nboots  \n"; got != want {
		t.Errorf("got the calls %q, want %q", got, want)
	}
	l.expectStale(6*day, "")
	l.expectStale(8*day, "restores/a restores/b")

	l.write("kinds/a/README.md", "")
	l.write("kinds/a/restore_test.go", "")
	l.expectStale(0, "")

	l.write("b.txt", "new")
	l.expectStale(0, "restores/b")

	l.write("kinds/a/restore.sh", "changed")
	l.expectStale(0, "restores/a restores/b")

	check(t, l.try("run restores"))
	l.expectStale(0, "")
	if got := l.read(recordFile); strings.Count(got, "\n") != 4 {
		t.Errorf("got the record\n%swant one line for each part", got)
	}

	l.write(tableFile, strings.Replace(smallTable, "RUN: b", "RUN: c", 1))
	l.expectStale(0, "restores/b")
}

func TestOnlyAWholePassIsRecorded(t *testing.T) {
	for name, c := range map[string]struct {
		script          string
		fails, recorded bool
	}{
		"failure":         {"exit 1", true, false},
		"skipped test":    {"echo '    --- SKIP: TestA/b (0.00s)'", false, false},
		"expected skip":   {"echo '    --- SKIP: TestA/optional (0.00s)'", false, true},
		"not run":         {"echo 'vulncheck: not run: no database' >&2", false, false},
		"no test":         {`printf 'ok  \tm/p\t0.1s [no tests to run]\n'`, false, false},
		"an idle package": {`printf 'ok  \tm/p\t0.1s [no tests to run]\nok  \tm/q\t1s\n'`, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.write("behavior", c.script)

			err := l.try("run restores/a")
			recorded := strings.Contains(l.read(recordFile), "restores/a")
			if (err != nil) != c.fails || recorded != c.recorded {
				t.Errorf("got the error %v and recorded=%t, want %+v\n%s", err, recorded, c, &l.log.text)
			}
		})
	}
}

func TestAnInterruptedPartRecordsNothing(t *testing.T) {
	l := newLab(t)
	l.write("Makefile", "restores: ; @trap 'exit 0' TERM; echo started; while :; do sleep 0.1; done")

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	l.log.hook = func(text string) {
		if strings.Contains(text, "started") {
			interrupt()
		}
	}

	err := l.execute(ctx, nil, []string{"run", "restores"})
	if err == nil || !strings.Contains(err.Error(), "restores/a was interrupted") || l.read(recordFile) != "" {
		t.Errorf("got %v and the record %q, want an interruption and no record", err, l.read(recordFile))
	}
}

func TestAChangeDuringTheRunLeavesThePartStale(t *testing.T) {
	l := newLab(t)
	l.write("behavior", "echo more >>b.txt")
	check(t, l.try("run-stale 60"))
	l.expectStale(0, "restores/b")
}

func TestRunStaleKeepsToItsTime(t *testing.T) {
	l := newLab(t)
	l.since = func(time.Time) time.Duration {
		return time.Duration(strings.Count(l.read("calls"), "\n")) * 8 * time.Minute
	}

	check(t, l.try("run-stale 1"))
	if got := l.log.text.String(); !strings.Contains(got, "no stale part fits") {
		t.Errorf("got\n%swant that nothing fits", got)
	}

	check(t, l.try("run-stale 12"))
	l.expectStale(0, "restores/b")
}

func TestAFailureDoesNotStopTheOthers(t *testing.T) {
	l := newLab(t)
	l.write("behavior", `[ "$PART" != a ]`)
	if err := l.try("run-stale 60"); err == nil || !strings.HasSuffix(err.Error(), " restores/a") {
		t.Errorf("got %v, want a command that repeats restores/a", err)
	}
	l.expectStale(0, "restores/a")

	want := regexp.MustCompile(`(?s)^Before.*It boots \| .boots. \| 20[-\d]+ \|\n.*It restores .* only b: 20.*After\n$`)
	if got := l.read(pageFile); !want.MatchString(got) {
		t.Errorf("got the page\n%swant %s", got, want)
	}
}

func TestOnlyPartsThatWaitRunSideBySide(t *testing.T) {
	l := newLab(t)
	t.Setenv("JOBS", "3")

	// The parts a and b end only if they meet at the pipe. The last part fails unless both have ended.
	l.write("behavior", `case $PART in
a) echo met | timeout 60 tee "$PIPE" && touch a.ended ;;
b) timeout 60 cat "$PIPE" && touch b.ended ;;
*) ls a.ended b.ended ;;
esac`)
	pipe := filepath.Join(t.TempDir(), "pipe")
	check(t, syscall.Mkfifo(pipe, 0o600))
	t.Setenv("PIPE", pipe)

	check(t, l.try("run-stale 60"))
	l.expectStale(0, "")
	if got := l.log.text.String(); !strings.Contains(got, "\nrestores/b: met\n") {
		t.Errorf("got\n%swant each line with the name of its part", got)
	}
}

func TestPartThatComputesDoesNotWait(t *testing.T) {
	parts, err := parseTable([]byte(strings.Replace(smallTable, "name: b,", "name: b, computes: true,", 1)))
	check(t, err)

	if a, b := parts[1], parts[2]; !a.waits || b.waits {
		t.Errorf("got the parts %+v and %+v, want only the first to wait", a, b)
	}
}

func TestCheckRunsWhatHasNotPassed(t *testing.T) {
	l := newLab(t)
	affected := func() string {
		l.log.text.Reset()
		check(t, l.execute(t.Context(), strings.NewReader("drivers/driver.go\nkinds/a/restore.sh\n"), []string{"affected"}))
		return l.log.text.String()
	}
	if got := affected(); got != "boots/all\n" {
		t.Errorf("got %q, want boots/all", got)
	}

	check(t, l.try("run boots"))
	if got := affected(); got != "" {
		t.Errorf("got %q after its pass, want nothing", got)
	}
}

func TestBadInput(t *testing.T) {
	l := newLab(t)
	for line, want := range map[string]string{
		"run restores/c": "choose restores/a or restores/b",
		"run restore":    "choose boots or restores",
		"run-stale 0":    "such as MINUTES=30",
		"run-stale soon": "such as MINUTES=30",
		"":               "usage",
	} {
		if err := l.try(line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}

	t.Setenv("JOBS", "many")
	if err := l.try("run restores"); err == nil || !strings.Contains(err.Error(), "such as JOBS=2") {
		t.Errorf("got %v, want an example of JOBS", err)
	}

	l.write(recordFile, recordHeader+"<<<<<<< HEAD\n")
	if err := l.try("stale"); err == nil || !strings.Contains(err.Error(), "passed.tsv:2") {
		t.Errorf("got %v, want the line of the record", err)
	}
}
