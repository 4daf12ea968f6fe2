package faults

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
	"github.com/pleiad/pleiad/test/etcdmember"
	"github.com/pleiad/pleiad/test/simhosts"
)

// role tells a re-executed test binary to run as an etcd member or as a server. The process
// exits when its standard input is closed, at the latest when the test exits.
type role struct {
	Etcd   *etcdmember.Member
	Server *replica
}

const roleEnv = "PLEIAD_TEST_FAULTS_ROLE"

func TestMain(m *testing.M) {
	text := os.Getenv(roleEnv)
	if text == "" {
		os.Exit(runTests(m))
	}
	var r role
	err := json.Unmarshal([]byte(text), &r)
	switch {
	case err != nil:
	case r.Etcd != nil:
		err = r.Etcd.Serve()
	default:
		err = r.Server.serve()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// etcdProgram is this test binary without the race detector, which would only slow etcd down.
var etcdProgram string

// runTests builds etcdProgram, runs the tests and returns the exit code.
func runTests(m *testing.M) int {
	dir, err := os.MkdirTemp("", "pleiad-faults-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	etcdProgram = filepath.Join(dir, "etcd")
	build := exec.Command("go", "test", "-c", "-vet=off", "-race=false", "-ldflags=-s -w", "-o", etcdProgram)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "build the etcd members: %v\n%s", err, out)
		return 1
	}
	return m.Run()
}

// process runs this binary in a role, optionally in a network namespace.
type process struct {
	t         *testing.T
	role      role
	namespace string
	mu        sync.Mutex
	cmd       *exec.Cmd
	exited    chan error
}

// start starts the process and returns the line it prints when it is ready.
func (p *process) start() string {
	p.t.Helper()
	text, err := json.Marshal(p.role)
	if err != nil {
		p.t.Fatal(err)
	}
	program := os.Args[0]
	if p.role.Etcd != nil {
		program = etcdProgram
	}
	cmd := exec.Command(program)
	if p.namespace != "" {
		cmd = exec.Command("ip", "netns", "exec", p.namespace, program)
	}
	cmd.Env = append(os.Environ(), roleEnv+"="+string(text))
	cmd.Stderr = os.Stderr
	_, err1 := cmd.StdinPipe() // closed when the test exits
	out, err2 := cmd.StdoutPipe()
	if err1 != nil || err2 != nil {
		p.t.Fatal(err1, err2)
	}
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	lines := bufio.NewReader(out)
	line, err := lines.ReadString('\n')
	if err != nil {
		p.t.Fatalf("process exited before it was ready: %v, %v", err, cmd.Wait())
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cmd, p.exited = cmd, exited
	return strings.TrimSpace(line)
}

// kill sends a signal to the process and returns the result of waiting for it.
func (p *process) kill(s syscall.Signal) error {
	p.mu.Lock()
	cmd, exited := p.cmd, p.exited
	p.cmd = nil
	p.mu.Unlock()
	if cmd == nil {
		return nil
	}
	if err := cmd.Process.Signal(s); err != nil {
		p.t.Error(err)
	}
	return <-exited
}

// startEtcd starts three members.
func startEtcd(t *testing.T) []*process {
	t.Helper()
	var members []*etcdmember.Member
	var cluster []string
	for i := range 3 {
		// No fsync is needed, because only processes fail, not the machine.
		m := &etcdmember.Member{Name: fmt.Sprintf("m%d", i), Dir: t.TempDir(), MaxTxnOps: 16384, MaxRequestBytes: 10 << 20,
			Client: "http://" + porttest.On(t, toEtcd.address), Peer: "http://" + porttest.Loopback(t)}
		members = append(members, m)
		cluster = append(cluster, m.Name+"="+m.Peer)
	}
	var processes []*process
	var started sync.WaitGroup
	for _, m := range members {
		m.Cluster = strings.Join(cluster, ",")
		p := &process{t: t, role: role{Etcd: m}}
		processes = append(processes, p)
		t.Cleanup(func() { _ = p.kill(syscall.SIGKILL) })
		started.Go(func() { p.start() }) // in parallel, because a member needs a quorum to become ready
	}
	started.Wait()
	if t.Failed() {
		t.FailNow()
	}
	return processes
}

// replica configures a Pleiad server.
type replica struct {
	Dir, SealKey, Listen string
	Etcd                 []string // URLs
	Hosts                string   // URL of the hosts
	Log                  string   // level
}

func (r *replica) serve() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(1) // the test is over
	}()
	var level slog.Level
	if err := level.UnmarshalText([]byte(r.Log)); err != nil {
		return err
	}
	host, _, err := net.SplitHostPort(r.Listen)
	if err != nil {
		return err
	}
	return server.Run(ctx, server.Options{
		DataDir: r.Dir, SealKey: r.SealKey, Listen: r.Listen, Advertise: []string{host}, EtcdEndpoints: r.Etcd,
		Kinds: kind.NewRegistry(kubernetes.Kind{}), Connectors: hypervisor.Connectors{"sim": simhosts.Connector{URL: r.Hosts}},
		Version: "test", Commit: "test",
		Logger: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level})).With("server", filepath.Base(r.Dir)),
		Ready:  func(address, fingerprint string) { fmt.Println(address, fingerprint) },
	})
}
