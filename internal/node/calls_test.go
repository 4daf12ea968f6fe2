package node

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
)

// calling returns the controller's end of a call, and a channel that is closed when the agent has finished it.
func calling(t *testing.T) (*call.Conn, <-chan struct{}) {
	near, far := bufferedPipe()
	served := make(chan struct{})
	go func() {
		defer close(served)
		serveCall(t.Context(), call.NewConn(far), new(net.Dialer).DialContext)
	}()
	conn := call.NewConn(near)
	t.Cleanup(func() {
		conn.Close()
		<-served
	})
	return conn, served
}

func script(code string) call.Request { return call.Request{Argv: []string{"sh", "-c", code}} }

func queued(frames ...call.Frame) chan call.Frame {
	input := make(chan call.Frame, len(frames)+8)
	for _, f := range frames {
		input <- f
	}
	return input
}

func TestCallPassesBytesAndExitCode(t *testing.T) {
	sent := make([]byte, 1<<20)
	must(rand.Read(sent))(t)
	conn, _ := calling(t)
	var stdout, stderr []byte
	end := must(conn.Run(t.Context(), script("cat; echo done >&2; exit 7"), queued(call.Frame{Data: sent}, call.Frame{EOF: true}), func(f call.Frame) error {
		stdout, stderr = append(stdout, f.Data...), append(stderr, f.Stderr...)
		return nil
	}))(t)
	if !bytes.Equal(stdout, sent) || string(stderr) != "done\n" || end.ExitCode != 7 {
		t.Errorf("got %d bytes, %q and %+v; want the %d that were sent, done and the exit code 7", len(stdout), stderr, end, len(sent))
	}
}

func TestTerminalLosesNoOutput(t *testing.T) {
	r := script("head -c 100000 /dev/zero")
	r.Terminal = &model.ConsoleSize{Cols: 80, Rows: 24}
	conn, _ := calling(t)
	total := 0
	must(conn.Run(t.Context(), r, nil, func(f call.Frame) error {
		total += len(f.Data)
		return nil
	}))(t)
	if total != 100000 {
		t.Errorf("got %d bytes, want 100000", total)
	}
}

func TestCallEnds(t *testing.T) {
	for want, r := range map[call.End]call.Request{
		{ExitCode: 137}: script("kill -9 $$"),
		{ExitCode: 2}:   script("while echo chatter; do sleep 0.01; done & exit 2"), // a child keeps the output open
		{Failure: `exec: "no-such-program": executable file not found in $PATH`}: {Argv: []string{"no-such-program"}},
	} {
		conn, _ := calling(t)
		if got := must(conn.Run(t.Context(), r, nil, func(call.Frame) error { return nil }))(t); got != want {
			t.Errorf("%q: got %+v, want %+v", r.Argv, got, want)
		}
	}
}

func TestOutputOfAnEndedProgramIsComplete(t *testing.T) {
	p := must(startProgram(script("head -c 60000 /dev/zero")))(t) // it fits into the pipe
	near, far := net.Pipe()                                       // without a buffer, the agent cannot send before the program has ended
	agent, controller := call.NewConn(far), call.NewConn(near)
	defer controller.Close()
	go func() {
		defer agent.Close()
		p.serve(t.Context(), agent)
	}()
	awaitEnd(p.cmd.Process.Pid)
	total := 0
	for f, err := controller.Receive(); err == nil; f, err = controller.Receive() {
		total += len(f.Data)
	}
	if total != 60000 {
		t.Errorf("got %d bytes, want 60000", total)
	}
}

func TestCallWithTerminal(t *testing.T) {
	// A test in the background ignores SIGINT, and its programs would inherit that without a handler.
	_, stop := signal.NotifyContext(t.Context(), os.Interrupt)
	defer stop()
	// It waits without starting a program, which would miss a Ctrl-C that arrives during its start.
	r := script("stty size; read line; size=$(stty size); echo $size; read line")
	r.Terminal = &model.ConsoleSize{Cols: 100, Rows: 30}
	conn, _ := calling(t)
	input, screen := queued(), ""
	replies := map[string][]call.Frame{
		"30 100": {{Size: &model.ConsoleSize{Cols: 120, Rows: 40}}, {Data: []byte("\r")}},
		"40 120": {{Data: []byte("\x03")}},
	}
	end := must(conn.Run(t.Context(), r, input, func(f call.Frame) error {
		screen += string(f.Data)
		for prompt, frames := range replies {
			if strings.Contains(screen, prompt) {
				delete(replies, prompt)
				for _, f := range frames {
					input <- f
				}
			}
		}
		return nil
	}))(t)
	if want := signalBase + int(syscall.SIGINT); end.ExitCode != want {
		t.Errorf("got %+v after %q, want Ctrl-C to end the program with %d", end, screen, want)
	}
}

func TestHangingUpStopsTheProgram(t *testing.T) {
	for _, terminal := range []*model.ConsoleSize{nil, {Cols: 80, Rows: 24}} {
		r := script("sleep 1000 & echo $!; wait")
		r.Terminal = terminal
		conn, served := calling(t)
		var child int
		_, err := conn.Run(t.Context(), r, nil, func(f call.Frame) error {
			child = must(strconv.Atoi(strings.TrimSpace(string(f.Data))))(t)
			return context.Canceled
		})
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("got %v, want the caller's own error", err)
		}
		<-served
		awaitEnd(child)
	}
}

// awaitEnd waits for a process that need not be a child of the test.
func awaitEnd(pid int) {
	for range time.Tick(time.Millisecond) {
		stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
		if err != nil || slices.Contains(strings.Fields(string(stat)), "Z") {
			return
		}
	}
}

func TestTunnel(t *testing.T) {
	body := strings.Repeat("x", 3*call.MaxData)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
		conn, _ := calling(t)
		return conn.Tunnel(address)
	}}
	request := must(http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil))(t)
	answer, err := transport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if got := must(io.ReadAll(answer.Body))(t); string(got) != body {
		t.Errorf("got %d bytes, want %d", len(got), len(body))
	}

	server.Close()
	conn, _ := calling(t)
	tunnel := must(conn.Tunnel(server.Listener.Addr().String()))(t)
	if _, err := tunnel.Read(make([]byte, 1)); !strings.Contains(errText(err), "refused") {
		t.Errorf("got %v, want the node's own error", err)
	}
}

func TestTunnelToASocketEndsItsInput(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	listener := must(new(net.ListenConfig).Listen(t.Context(), "unix", socket))(t)
	defer listener.Close()
	go func() {
		if conn, err := listener.Accept(); err == nil {
			all, _ := io.ReadAll(conn)
			_, _ = conn.Write(all)
			_ = conn.Close()
		}
	}()
	conn, _ := calling(t)
	tunnel := must(conn.Tunnel(socket))(t)
	must(io.WriteString(tunnel, "echo"))(t)
	if err := tunnel.(interface{ CloseWrite() error }).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	if got := must(io.ReadAll(tunnel))(t); string(got) != "echo" {
		t.Errorf("got %q, want echo", got)
	}
}
