package nodeimage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	// killDelay is the time that a cancelled program has to clean up before it is
	// killed. mmdebstrap, for example, must unmount file systems.
	killDelay = 15 * time.Second
	// tailLines is the number of lines of a failed program's output in the error.
	tailLines = 20
)

// command is a program to run.
type command struct {
	name  string
	title string // for errors, if name only starts the program that matters
	args  []string
	dir   string
	env   []string // added to the environment of this process
	stdin io.Reader
	// stdout receives the standard output. If it is nil, standard output is treated
	// like standard error: line receives each line, and an error has the last ones.
	stdout io.Writer
	line   func(string)
}

// run runs the program in a process group of its own. When ctx is cancelled, it
// terminates the whole group.
func (c command) run(ctx context.Context) error {
	title := cmp.Or(c.title, filepath.Base(c.name))
	cmd := exec.CommandContext(ctx, c.name, c.args...)
	cmd.Dir, cmd.Stdin = c.dir, c.stdin
	cmd.Env = append(os.Environ(), c.env...)
	out := &lines{each: c.line}
	cmd.Stdout, cmd.Stderr = out, out
	if c.stdout != nil {
		cmd.Stdout = c.stdout
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = killDelay
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%s: %w", title, err)
	}
	err := cmd.Wait()
	if ctx.Err() != nil {
		// Kill what ignored SIGTERM or started after it. Usually no process is left.
		if kerr := syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL); kerr != nil && !errors.Is(kerr, syscall.ESRCH) {
			return fmt.Errorf("%s: %w", title, errors.Join(context.Cause(ctx), kerr))
		}
		cause := context.Cause(ctx)
		var exit *exec.ExitError
		if errors.As(err, &exit) { // a clean exit after SIGTERM is not an error of its own
			cause = errors.Join(cause, exit)
		}
		return fmt.Errorf("%s: %w", title, cause)
	}
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", title, err, out.tail())
	}
	return nil
}

// output runs the program and returns its trimmed standard output.
func (c command) output(ctx context.Context) (string, error) {
	var buf bytes.Buffer
	c.stdout = &buf
	err := c.run(ctx)
	return strings.TrimSpace(buf.String()), err
}

// lines splits a program's output into lines, passes them on and keeps the last ones.
type lines struct {
	each func(string)

	mu      sync.Mutex
	partial []byte
	kept    []string
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.partial = append(l.partial, p...)
	for {
		i := bytes.IndexAny(l.partial, "\n\r")
		if i < 0 {
			return len(p), nil
		}
		line := strings.TrimSpace(string(l.partial[:i]))
		l.partial = l.partial[i+1:]
		if line == "" {
			continue
		}
		l.kept = append(l.kept, line)
		if len(l.kept) > tailLines {
			l.kept = l.kept[1:]
		}
		if l.each != nil {
			l.each(line)
		}
	}
}

func (l *lines) tail() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	kept := l.kept
	if rest := strings.TrimSpace(string(l.partial)); rest != "" {
		kept = append(kept[:len(kept):len(kept)], rest)
	}
	return strings.Join(kept, "\n")
}
