package node

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Runner runs programs. It returns when the program has ended. If ctx ends first, it stops the
// program with all its children and returns ctx's error. If the program fails, the error is an
// *exec.ExitError.
type Runner interface {
	Run(ctx context.Context, c Cmd) (Output, error)
}

// Cmd is a program to run, without a shell.
type Cmd struct {
	Argv []string
	// Env is added to the agent's environment.
	Env   []string
	Stdin []byte
	// MaxStdout limits Output.Stdout, in bytes; 0 means plan.MaxOutput.
	MaxStdout int
	// Stdout gets the standard output in place of Output, unless it is nil.
	Stdout *os.File
}

// Output is what a program printed.
type Output struct {
	// Stdout is the start of the standard output.
	Stdout string
	// Tail is the end of the combined standard output and standard error, at most
	// plan.MaxLogTail bytes.
	Tail string
}

const (
	// stopGrace is the time between SIGTERM and SIGKILL.
	stopGrace = 5 * time.Second
	// outputGrace is how long to wait after a program has ended if a child still holds its
	// output open, e.g. a daemon that it started.
	outputGrace = time.Second
)

// processes runs real processes. Each program gets its own process group, so that its children can
// be stopped with it.
type processes struct{}

func (processes) Run(ctx context.Context, c Cmd) (Output, error) {
	if err := ctx.Err(); err != nil {
		return Output{}, err
	}
	stdout := &head{limit: cmp.Or(c.MaxStdout, plan.MaxOutput)}
	all := &tail{limit: plan.MaxLogTail}
	cmd := exec.Command(c.Argv[0], c.Argv[1:]...)
	cmd.Env = append(os.Environ(), c.Env...)
	if c.Stdin != nil {
		cmd.Stdin = bytes.NewReader(c.Stdin)
	}
	cmd.Stdout = io.MultiWriter(stdout, all)
	if c.Stdout != nil {
		cmd.Stdout = c.Stdout
	}
	cmd.Stderr = all
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.WaitDelay = outputGrace
	if err := cmd.Start(); err != nil {
		return Output{}, err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	var err error
	select {
	case err = <-ended:
	case <-ctx.Done():
		stopGroup(cmd.Process.Pid, ended)
		err = ctx.Err()
	}
	if errors.Is(err, exec.ErrWaitDelay) {
		err = nil // the program succeeded and left a daemon running
	}
	return Output{Stdout: stdout.String(), Tail: all.String()}, err
}

// stopGroup stops a process group and waits for its main process.
func stopGroup(pgid int, ended <-chan error) {
	_ = syscall.Kill(-pgid, syscall.SIGTERM) // fails only if the group is gone
	t := time.NewTimer(stopGrace)
	defer t.Stop()
	select {
	case <-ended:
		_ = syscall.Kill(-pgid, syscall.SIGKILL) // children that are still running
	case <-t.C:
		_ = syscall.Kill(-pgid, syscall.SIGKILL)
		<-ended
	}
}

// head keeps the first bytes written to it.
type head struct {
	limit int
	buf   []byte
}

func (h *head) Write(p []byte) (int, error) {
	h.buf = append(h.buf, p[:min(len(p), h.limit-len(h.buf))]...)
	return len(p), nil
}

func (h *head) String() string { return clean(h.buf, h.limit) }

// tail keeps the last bytes written to it. It is safe for concurrent use, as standard output and
// standard error write to it at the same time.
type tail struct {
	limit int
	mu    sync.Mutex
	buf   []byte
}

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buf = append(t.buf, p...)
	// Truncate only at twice the size, so that bytes are rarely copied. Keep one byte more than
	// the limit, so that lastBytes can see that the first line is incomplete.
	if keep := t.limit + 1; len(t.buf) > 2*keep {
		t.buf = append(t.buf[:0], t.buf[len(t.buf)-keep:]...)
	}
	return len(p), nil
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return lastBytes(clean(t.buf, len(t.buf)), t.limit)
}

// clean returns what a program printed as printable UTF-8 of at most limit bytes. It
// removes control characters, which take six bytes each in JSON and could manipulate a
// reader's terminal.
func clean(b []byte, limit int) string {
	s := strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' || (r >= ' ' && r != 0x7f) {
			return r
		}
		return -1
	}, strings.ToValidUTF8(string(b), "?"))
	if len(s) > limit {
		s = strings.ToValidUTF8(s[:limit], "")
	}
	return s
}

// lastBytes returns the last bytes of s, at most limit, starting with a whole line if possible.
func lastBytes(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	s = s[len(s)-limit:]
	if i := strings.IndexByte(s, '\n'); i >= 0 && i < len(s)-1 {
		return s[i+1:]
	}
	return strings.ToValidUTF8(s, "")
}
