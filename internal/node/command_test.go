package node

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

func runNow(t *testing.T, c Cmd) (Output, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return processes{}.Run(ctx, c)
}

func shell(script string) Cmd { return Cmd{Argv: []string{"sh", "-c", script}} }

func TestRunProcess(t *testing.T) {
	c := shell(`read line; echo "out $line $EXTRA"; echo err >&2; printf 'a\033[31mb\000\377c\n'`)
	c.Stdin, c.Env = []byte("input\n"), []string{"EXTRA=more"}
	out, err := runNow(t, c)
	if err != nil || out.Stdout != "out input more\na[31mb?c\n" || !strings.Contains(out.Tail, "err\n") {
		t.Errorf("got %q, error %v", out, err)
	}

	out, err = runNow(t, shell("echo why >&2; exit 3"))
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ExitCode() != 3 || out.Stdout != "" || out.Tail != "why\n" {
		t.Errorf("failing program: got %q, error %v; want its output and status 3", out, err)
	}

	if _, err = runNow(t, Cmd{Argv: []string{"/no/such/program"}}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing program: got error %v, want ErrNotExist", err)
	}

	// When the output is long, Stdout holds its start and Tail its end.
	out, err = runNow(t, shell(`i=0; while [ $i -lt 9000 ]; do echo "line $i"; i=$((i+1)); done`))
	if err != nil || len(out.Stdout) != plan.MaxOutput || len(out.Tail) > plan.MaxLogTail || len(out.Tail) < plan.MaxLogTail-20 {
		t.Fatalf("long output: got %d and %d bytes, error %v", len(out.Stdout), len(out.Tail), err)
	}
	if !strings.HasPrefix(out.Stdout, "line 0\n") || !strings.HasSuffix(out.Tail, "line 8999\n") || !strings.HasPrefix(out.Tail, "line ") {
		t.Error("long output: Stdout must have its start and Tail its end")
	}
}

// A command ends even if it leaves a daemon running that holds its output open.
func TestCommandLeavesDaemon(t *testing.T) {
	pidFile := filepath.Join(t.TempDir(), "pid")
	out, err := runNow(t, shell("sleep 60 & echo $! >"+pidFile+"; echo started"))
	if err != nil || out.Stdout != "started\n" {
		t.Errorf("got %q, error %v; want started", out, err)
	}
	kill := "kill " + strings.TrimSpace(string(must(os.ReadFile(pidFile))(t)))
	if _, err := runNow(t, shell(kill)); err != nil {
		t.Errorf("the daemon is not running any more: %v", err)
	}
}

// Stopping a command also stops its children. Each holds the write end of a FIFO open, so EOF
// means that all have exited.
func TestStopChildren(t *testing.T) {
	for name, script := range map[string]string{
		"normal":       `(echo child >&3; sleep 1000) & echo parent >&3; wait`,
		"ignores TERM": `(trap "" TERM; echo child >&3; while :; do sleep 1000; done) & echo parent >&3; exec sleep 1000`,
	} {
		t.Run(name, func(t *testing.T) {
			fifo := filepath.Join(t.TempDir(), "fifo")
			if err := syscall.Mkfifo(fifo, 0o600); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			ended := make(chan error, 1)
			go func() {
				_, err := processes{}.Run(ctx, shell("exec 3>"+fifo+"; "+script))
				ended <- err
			}()
			f := must(os.Open(fifo))(t) // waits for the writer
			defer f.Close()
			words := make([]byte, len("child\nparent\n"))
			if _, err := io.ReadFull(f, words); err != nil {
				t.Fatal(err)
			}
			cancel()
			if err := <-ended; !errors.Is(err, context.Canceled) {
				t.Errorf("got error %v, want Canceled", err)
			}
			if rest, err := io.ReadAll(f); err != nil || len(rest) != 0 {
				t.Errorf("got %q, error %v from the FIFO; want its end", rest, err)
			}
		})
	}
}

func TestRunAfterCancel(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	mark := filepath.Join(t.TempDir(), "mark")
	if _, err := (processes{}).Run(ctx, shell("touch "+mark)); !errors.Is(err, context.Canceled) {
		t.Errorf("got error %v, want Canceled", err)
	}
	if _, err := os.Stat(mark); err == nil {
		t.Error("the command ran, want it not to start")
	}
}

func TestLastBytes(t *testing.T) {
	for _, c := range []struct {
		in    string
		limit int
		want  string
	}{
		{"short", 10, "short"},
		{"one\ntwo\nthree", 9, "three"},
		{"no line end", 7, "ine end"},
		{"one\ntwo\n", 4, "two\n"},
		{"ééé", 3, "é"},
	} {
		if got := lastBytes(c.in, c.limit); got != c.want {
			t.Errorf("lastBytes(%q, %d): got %q, want %q", c.in, c.limit, got, c.want)
		}
	}
}
