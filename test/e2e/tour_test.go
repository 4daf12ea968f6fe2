package e2e

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	tourPage = "../../docs/start/tour.md"
	// restOfTour is the heading at which the long part of the tour starts.
	restOfTour = "\n## Delete the cluster\n"
)

// TestTour follows the whole tour. The scenario "features" follows its first part.
func TestTour(t *testing.T) {
	skipIfQuick(t)
	b := newBox(t)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "2")
	followTour(t, b)
	followRestOfTour(t, b)
	checkNothingLeft(t, b)
}

// followTour runs the first part of the tour. It needs a READY cluster "demo" with the default
// add-ons and its first two workers, and leaves that cluster in place.
func followTour(t *testing.T, b *box) {
	core, _ := readTour(t)
	sh := newTourShell(t, b, 8*time.Minute)
	for _, step := range core {
		sh.follow(t, step)
	}
}

// followRestOfTour runs the long part of the tour, which starts by deleting the cluster "demo".
// The box must have no image for swarms yet.
func followRestOfTour(t *testing.T, b *box) {
	_, rest := readTour(t)
	sh := newTourShell(t, b, 20*time.Minute)
	for _, step := range rest {
		if strings.HasPrefix(step.command, "docker ") {
			// The tour asks its readers to install the client. Ours is from the node image.
			sh.link(t, newDocker(t, b, "crew").path, "bin/docker")
		}
		sh.follow(t, step)
	}
}

// tourStep is a command of the tour, and the lines of its output that the page shows.
type tourStep struct {
	command string
	shown   []string
}

func readTour(t *testing.T) (core, rest []tourStep) {
	t.Helper()
	before, after, _ := strings.Cut(string(must(os.ReadFile(tourPage))), restOfTour)
	core, rest = tourSteps(before), tourSteps(after)
	if len(core) == 0 || len(rest) == 0 {
		t.Fatalf("%s has %d commands before %q and %d after it, want some in both parts", tourPage, len(core), restOfTour, len(rest))
	}
	return core, rest
}

// tourSteps returns the commands in the "console" blocks of Markdown text.
func tourSteps(text string) (steps []tourStep) {
	inside := false
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case strings.HasPrefix(line, "```"):
			inside = line == "```console"
		case !inside || line == "":
		case strings.HasPrefix(line, "$ "):
			steps = append(steps, tourStep{command: line[2:]})
		default:
			last := &steps[len(steps)-1]
			last.shown = append(last.shown, line)
		}
	}
	return steps
}

// fails reports whether the page shows the command with an error.
func (s tourStep) fails() bool {
	return len(s.shown) > 0 && strings.HasPrefix(s.shown[0], "Error:")
}

// missingLine returns the first shown line that the output does not have, in that order. The
// widths of columns do not matter, and "…" matches any text.
func (s tourStep) missingLine(output string) (line string, missing bool) {
	squeeze := func(line string) string { return strings.Join(strings.Fields(line), " ") }
	lines := strings.Split(output, "\n")
	for _, shown := range s.shown {
		pattern := regexp.MustCompile("^" + strings.NewReplacer("… ", ".*", "…", ".*").Replace(regexp.QuoteMeta(squeeze(shown))) + "$")
		i := slices.IndexFunc(lines, func(line string) bool { return pattern.MatchString(squeeze(line)) })
		if i < 0 {
			return shown, true
		}
		lines = lines[i+1:]
	}
	return "", false
}

// tourShell is one bash, so that variables last from one command to the next.
type tourShell struct {
	dir string
	in  io.Writer
	out *bufio.Scanner
}

// newTourShell starts a shell in a directory that has the files that the tour uses of a clone.
// If a command is given, it runs instead of bash.
func newTourShell(t *testing.T, b *box, timeout time.Duration, command ...string) *tourShell {
	t.Helper()
	if command == nil {
		command = []string{"bash", "--norc", "-o", "pipefail"}
	}

	sh := &tourShell{dir: t.TempDir()}
	sh.link(t, must(filepath.Abs("../../examples")), "examples")
	sh.link(t, b.pleiad, "bin/pleiad")
	if b.swarmImage != "" {
		sh.link(t, b.swarmImage, "dist/"+filepath.Base(b.swarmImage))
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir = sh.dir
	cmd.Env = append(os.Environ(), "HOME="+sh.dir, "NO_PROXY=*", "no_proxy=*", "TOUR_DEVBOX="+b.dir,
		"PATH="+filepath.Join(sh.dir, "bin")+":"+os.Getenv("PATH"))
	// A command that hangs must end with the shell, or it would keep the output open.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	sh.in, sh.out = must(cmd.StdinPipe()), bufio.NewScanner(must(cmd.StdoutPipe()))
	t.Cleanup(cancel)
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test's context has killed it
	sh.follow(t, tourStep{command: `eval "$(pleiad devbox env --dir "$TOUR_DEVBOX")"`})
	return sh
}

func (sh *tourShell) link(t *testing.T, target, name string) {
	t.Helper()
	name = filepath.Join(sh.dir, name)
	check(t, os.MkdirAll(filepath.Dir(name), 0o755))
	check(t, os.RemoveAll(name))
	check(t, os.Symlink(target, name))
}

// follow runs a command, and compares its result with the page.
func (sh *tourShell) follow(t *testing.T, step tourStep) {
	t.Helper()
	began := time.Now()
	output, status := sh.run(t, step.command)
	t.Logf("$ %s (%.1f s)", step.command, time.Since(began).Seconds())
	if failed := status != "0"; failed != step.fails() {
		t.Fatalf("%s: got exit status %s, want failure=%t; output:\n%s", step.command, status, step.fails(), output)
	}
	if line, missing := step.missingLine(output); missing {
		t.Errorf("%s: got\n%s\nwant the line %q, which the page shows", step.command, output, line)
	}
}

func (sh *tourShell) run(t *testing.T, command string) (output, status string) {
	t.Helper()
	const mark = "end of the command: "
	_, err := fmt.Fprintf(sh.in, "{ %s\n} </dev/null 2>&1\nprintf '\\n%s%%s\\n' $?\n", command, mark)
	check(t, err)
	var lines []string
	for sh.out.Scan() {
		if status, done := strings.CutPrefix(sh.out.Text(), mark); done {
			return strings.Join(lines, "\n"), status
		}
		lines = append(lines, sh.out.Text())
	}
	t.Fatalf("%s: the shell ended or ran out of time (%v); output:\n%s", command, sh.out.Err(), strings.Join(lines, "\n"))
	return "", ""
}
