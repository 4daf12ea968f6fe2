package devbox

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// asCLI is an environment variable that turns the test program into the command line that
// setUp runs.
const asCLI = "PLEIAD_DEVBOX_TEST_AS_CLI"

func TestMain(m *testing.M) {
	if os.Getenv(asCLI) != "" {
		os.Exit(cli.Run(context.Background(), cli.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}, os.Args[1:]))
	}
	os.Exit(m.Run())
}

// transcript is the output of setUp. A test can wait for a text in it.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
	want string
	seen chan struct{}
}

func (w *transcript) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text.Write(p)
	if w.want != "" && strings.Contains(w.text.String(), w.want) {
		w.want = ""
		close(w.seen)
	}
	return len(p), nil
}

// await clears the transcript and returns a channel that is closed once it contains want.
func (w *transcript) await(want string) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text.Reset()
	w.want, w.seen = want, make(chan struct{})
	return w.seen
}

func (w *transcript) shows(text string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Contains(w.text.String(), text)
}

// agentless is Kubernetes on VMs without an agent. A cluster is ready once they have started.
type agentless struct {
	kubernetes.Kind
	fail *atomic.Value // the ID of the cluster whose creation fails
}

func (k agentless) Decide(v kind.View) kind.Decision {
	d := k.Kind.Decide(v)
	if k.fail.Load() == v.Cluster.ID {
		d.Failed = model.Errorf(model.CodeNodeStepFailed, "failed by the test")
		return d
	}
	d.Ready = len(d.Issue) == 0 && d.Failed == nil
	for _, n := range v.Nodes {
		d.Ready = d.Ready && n.VM.State == model.VMStarted
	}
	if d.Ready {
		d.Endpoint = "https://127.0.0.1:6443"
	}
	return d
}

// site is a real server with a simulated host, in the directory of a devbox.
type site struct {
	*Options
	t      *testing.T
	st     state
	out    *transcript
	client *client.Client
	fail   atomic.Value
	held   atomic.Pointer[hold]
}

// hold blocks one operation of the host until it is released.
type hold struct {
	op       string
	released chan struct{}
}

func newSite(t *testing.T) *site {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(asCLI, "1")
	t.Setenv("GORACE", "atexit_sleep_ms=0")           // the race detector would delay each command by a second
	t.Setenv("PLEIAD_TARGET", "https://user.example") // the user's settings, which the devbox must ignore
	t.Setenv("PLEIAD_TOKEN", "of the user")
	s := &site{t: t, out: &transcript{}}
	s.Options = &Options{Dir: t.TempDir(), Exe: exe, Bridge: "vmnet", Address: DefaultAddress, Cluster: "demo", Workers: new(1), Out: s.out}
	s.Image = kubernetesImage(t)
	fleet := sim.New()
	fleet.AddHost("host", sim.DefaultFacts(64, 64<<30, 1<<40))
	fleet.Hook = func(ctx context.Context, c sim.Call, m sim.Moment) error {
		if h := s.held.Load(); h != nil && h.op == c.Op && m == sim.Before {
			select {
			case <-h.released:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return nil
	}
	ready := make(chan state, 1)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() {
		done <- server.Run(ctx, server.Options{
			DataDir: s.path("server"), Listen: "127.0.0.1:0", UnsafeNoFsync: true, Logger: slog.New(slog.DiscardHandler),
			Kinds: kind.NewRegistry(agentless{fail: &s.fail}), Connectors: hypervisor.Connectors{"sim": fleet},
			Ready: func(address, fingerprint string) {
				if err := os.WriteFile(s.readyFile(), []byte(fingerprint+"\n"), 0o600); err != nil {
					t.Error(err)
				}
				ready <- state{URL: "https://" + address}
			},
		})
	}()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("the server exited with error %v", err)
		}
		fleet.Close()
		if t.Failed() {
			t.Logf("output of the devbox:\n%s", s.out.text.String())
		}
	})
	select {
	case s.st = <-ready:
	case err := <-done:
		done <- nil
		t.Fatalf("the server did not start: %v", err)
	}
	token, err := os.ReadFile(s.path("server", "admin.token"))
	if err != nil {
		t.Fatal(err)
	}
	fingerprint, err := os.ReadFile(s.readyFile())
	if err != nil {
		t.Fatal(err)
	}
	s.client, err = client.New(client.Options{
		Endpoints: []string{s.st.URL}, Token: strings.TrimSpace(string(token)), CAFingerprint: strings.TrimSpace(string(fingerprint)),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.client.Close)
	s.waitTask(s.client.Hosts.Create(t.Context(), "default", types.HostCreateSpec{Address: "host", Driver: "sim", UsageTags: []string{"CLOUD"}}))
	return s
}

// kubernetesImage builds a node image with a kubectl that logs its arguments. Its first "wait" fails,
// as if the cluster's API was not available yet.
func kubernetesImage(t *testing.T) string {
	t.Helper()
	const kubectl = `#!/bin/sh
echo "$*" >>"$0.log"
case "$*" in *" wait "*)
	[ -e "$0.ready" ] || { : >"$0.ready"; echo "connection refused" >&2; exit 1; }
esac
echo "NAME STATUS"
`
	dir := t.TempDir()
	root := filepath.Join(dir, "root", "usr", "bin")
	if err := os.MkdirAll(root, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, "kubectl"), []byte(kubectl), 0o755); err != nil {
		t.Fatal(err)
	}
	const name = "rootfs.squashfs"
	if out, err := exec.Command("mksquashfs", filepath.Join(dir, "root"), filepath.Join(dir, name), "-quiet", "-no-progress").CombinedOutput(); err != nil {
		t.Fatalf("mksquashfs: %v: %s", err, out)
	}
	rootfs, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "node.tar")
	if err := os.WriteFile(file, archivetest.Kubernetes(t, rootfs), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// waitTask waits for a task, which must succeed.
func (s *site) waitTask(task *types.Task, err error) {
	s.t.Helper()
	if err == nil {
		_, err = s.client.Tasks.Wait(s.t.Context(), task.ID, nil)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) tryUp() error {
	image, err := readImage(s.Image)
	if err != nil {
		return err
	}

	return s.setUp(s.t.Context(), s.st, nil, image)
}

// up runs the part of Up that follows the start of the server, and checks the cluster.
func (s *site) up() {
	s.t.Helper()
	if err := s.tryUp(); err != nil {
		s.t.Fatalf("set up: %v", err)
	}
	if c := s.demoCluster(); c.State != types.ClusterReady {
		s.t.Errorf("got cluster state %s, want %s", c.State, types.ClusterReady)
	}
}

// demoCluster returns the cluster that the command line lists.
func (s *site) demoCluster() (c types.Cluster) {
	s.t.Helper()
	var out bytes.Buffer
	if err := s.quiet(s.t.Context(), &out, "cluster", "list", "-o", "json"); err != nil {
		s.t.Fatal(err)
	}
	var all []types.Cluster
	if err := json.Unmarshal(out.Bytes(), &all); err != nil || len(all) != 1 || all[0].Name != "demo" {
		s.t.Fatalf("got clusters %s, %v, want only demo", &out, err)
	}
	return all[0]
}

func (s *site) tasks() int {
	s.t.Helper()
	all, err := s.client.Tasks.List(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	return len(all)
}

// forget removes keys from the context file, as if the commands that write them had not run.
func (s *site) forget(keys ...string) {
	s.t.Helper()
	b, err := os.ReadFile(configFile(s.Dir))
	if err != nil {
		s.t.Fatal(err)
	}
	var c map[string]any
	if err := json.Unmarshal(b, &c); err != nil {
		s.t.Fatal(err)
	}
	for _, k := range keys {
		if c[k] == nil {
			s.t.Fatalf("got context file %s, want the key %s in it", b, k)
		}
		delete(c, k)
	}
	if b, err = json.Marshal(c); err != nil {
		s.t.Fatal(err)
	}
	if err := os.WriteFile(configFile(s.Dir), b, 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// create starts to create the cluster, like an Up that is interrupted.
func (s *site) create() {
	s.t.Helper()
	if err := s.quiet(s.t.Context(), io.Discard, "-n", "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "1", "--no-wait"); err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) delete() {
	s.t.Helper()
	s.waitTask(s.client.Clusters.Delete(s.t.Context(), s.demoCluster().ID))
}

// hold blocks an operation of the host until release.
func (s *site) hold(op string) {
	s.held.Store(&hold{op, make(chan struct{})})
}

func (s *site) release() { close(s.held.Swap(nil).released) }

// releaseMonitored waits for setUp to monitor the task, then runs the before callback and
// releases the host.
func (s *site) releaseMonitored(before func()) {
	seen, ctx := s.out.await("$ pleiad task monitor"), s.t.Context()
	var released sync.WaitGroup
	released.Go(func() {
		select {
		case <-seen:
			before()
		case <-ctx.Done(): // setUp did not monitor the task
		}
		s.release()
	})
	s.t.Cleanup(released.Wait)
}

// TestSetUp checks that setUp completes whatever an earlier one has not done, and does nothing else.
func TestSetUp(t *testing.T) {
	s := newSite(t)
	s.up()
	calls, err := os.ReadFile(s.path("bin", "kubectl.log"))
	if err != nil {
		t.Fatal(err)
	}
	if w, g := strings.Count(string(calls), " wait "), strings.Index(string(calls), "get nodes"); w != 2 || g < strings.LastIndex(string(calls), " wait ") {
		t.Errorf("got kubectl calls\n%s\nwant two waits, and then get nodes", calls)
	}

	if !s.out.shows(`ada does not have the permission "view" on the system`) || !s.out.shows("audit list") {
		t.Error("setUp did not show the tenant's and the administrator's side")
	}

	if s.out.shows("tenant demo: it joins the set") {
		t.Error("setUp applied the tenant twice")
	}

	missing := func(name string, undo func()) {
		t.Run(name, func(t *testing.T) {
			s.t = t
			undo()
			before := s.tasks()
			s.out.await("")
			s.up()
			if after := s.tasks(); after != before {
				t.Errorf("got %d new tasks, want none", after-before)
			}
		})
	}
	missing("nothing", func() {})
	if s.out.shows("target login") {
		t.Error("setUp logged in again although the token is valid")
	}
	if err := s.quiet(t.Context(), io.Discard, "diff", "-f", s.path("devbox.yaml"), "--prune"); err != nil {
		t.Errorf("got %v, want a devbox that matches its file", err)
	}
	missing("a change by hand", func() {
		s.waitTask(s.client.Deployments.Update(t.Context(), "default", types.DeploymentUpdateSpec{CPUOvercommit: new(8.0)}))
	})
	missing("login", func() { s.forget("token", "tenant", "project") })
	missing("current tenant and project", func() { s.forget("tenant", "project") })
	missing("current project", func() { s.forget("project") })

	for _, c := range []struct {
		name    string
		prepare func()
		same    bool // setUp must keep the cluster instead of replacing it
	}{
		{"a cluster that is being created", func() {
			s.delete()
			s.hold("CreateVM")
			s.create()
			s.releaseMonitored(func() {})
		}, true},
		{"a cluster that failed", func() {
			s.delete()
			s.hold("CreateVM")
			s.create()
			c := s.demoCluster()
			s.fail.Store(c.ID)
			s.release()
			if _, err := s.client.Tasks.Wait(s.t.Context(), c.TaskID, nil); err == nil {
				s.t.Fatal("the task succeeded, want an error")
			}
		}, false},
		{"a cluster that fails while setUp waits for it", func() {
			s.delete()
			s.hold("CreateVM")
			s.create()
			id := s.demoCluster().ID
			s.releaseMonitored(func() { s.fail.Store(id) })
		}, false},
		{"a cluster that is being deleted", func() {
			s.hold("DeleteVM")
			if _, err := s.client.Clusters.Delete(s.t.Context(), s.demoCluster().ID); err != nil {
				s.t.Fatal(err)
			}
			s.releaseMonitored(func() {})
		}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s.t = t
			c.prepare()
			before := s.demoCluster().ID
			s.up()
			if same := s.demoCluster().ID == before; same != c.same {
				t.Errorf("got the same cluster: %v, want %v", same, c.same)
			}
		})
	}
}
