package controltest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
	"github.com/pleiad/pleiad/internal/store/storetest"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// Timeout is how long a test waits for an expected event before it fails.
const Timeout = 30 * time.Second

// GiB is the number of bytes in a gibibyte.
const GiB = int64(1) << 30

// World is a controller's environment: a real store, and simulated hosts and nodes. It outlives the
// controllers that a test stops or kills.
type World struct {
	T       testing.TB
	Opts    store.Options
	Witness *witness // observes every committed value
	Store   *store.Store
	Files   *imagefile.Store
	ID      *control.Identity
	Fleet   *sim.Fleet
	Manager *sim.Manager // the driver "managed"
	Nodes   *simnode.Nodes
	Clock   *clock
	// Restic turns data backups on.
	Restic []string
	// Repaired lets a test turn off a fault that it injected.
	Repaired  atomic.Bool
	hook      atomic.Pointer[func(context.Context, sim.Call, sim.Moment) error]
	backupDir string

	Mu      sync.Mutex
	Server  *Server       // the server that nodes connect to, or nil
	changed chan struct{} // closed when Server changes

	// IDs of the objects created during setup.
	Tenant, Ticket, Project, Image, Newer, Subnet, Master, Worker string
	Hosts                                                         []string
}

// clock is real time plus an offset that the test advances.
type clock struct{ ahead atomic.Int64 }

func (c *clock) Now() time.Time          { return time.Now().Add(time.Duration(c.ahead.Load())) }
func (c *clock) Advance(d time.Duration) { c.ahead.Add(int64(d)) }

// New returns an empty installation. If change is not nil, it can adjust the World before the store
// opens.
func New(t testing.TB, change func(*World)) *World {
	t.Helper()
	w := &World{T: t, Opts: storetest.Options(t), Fleet: sim.New(), Nodes: &simnode.Nodes{}, Clock: &clock{}, changed: make(chan struct{})}
	w.Witness = &witness{Sealer: w.Opts.Sealer}
	w.Opts.Sealer = w.Witness
	w.Manager = &sim.Manager{Fleet: w.Fleet}
	w.backupDir = t.TempDir()
	w.Nodes.Dial = w.Dial
	w.Fleet.Agent = w.Nodes.Run
	w.Fleet.Hook = func(ctx context.Context, c sim.Call, m sim.Moment) error {
		if h := w.hook.Load(); h != nil {
			return (*h)(ctx, c, m)
		}
		return nil
	}
	if change != nil {
		change(w)
	}
	var err error
	if w.Files, err = imagefile.Open(filepath.Join(t.TempDir(), "images")); err != nil {
		t.Fatal(err)
	}
	ca, err := pki.NewAuthority("Test", pki.AuthorityValidity, w.Clock.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := pki.NewKeyPair()
	if err != nil {
		t.Fatal(err)
	}
	tokens, err := pki.NewTokens(pair.Key, w.Clock.Now)
	if err != nil {
		t.Fatal(err)
	}
	w.ID = &control.Identity{ID: "test", CA: ca, Tokens: tokens}
	w.Open()
	t.Cleanup(func() {
		w.Stop()
		w.Fleet.Close()
		if err := w.Store.Close(); err != nil {
			t.Errorf("closing the store: %v", err)
		}
	})
	w.Update(func(tx *store.Tx) error {
		return store.Deployments.Put(tx, &model.Deployment{
			Meta: model.Meta{ID: deployment.ID, Kind: "deployment"}, State: model.StateReady,
			ImageDatastores: []string{}, ClusterConfigurations: []model.ClusterConfiguration{},
		})
	})
	return w
}

// SetHook sets the function that simulated hosts run before and after each call.
func (w *World) SetHook(hook func(context.Context, sim.Call, sim.Moment) error) { w.hook.Store(&hook) }

// Open opens the store.
func (w *World) Open() {
	w.T.Helper()
	s, err := store.Open(context.Background(), w.Opts)
	if err != nil {
		w.T.Fatal(err)
	}
	w.Store = s
}

// Update runs fn in a transaction and fails the test on error.
func (w *World) Update(fn func(*store.Tx) error) {
	w.T.Helper()
	if _, err := w.Store.Update(context.Background(), "", fn); err != nil {
		w.T.Fatal(err)
	}
}

// Server is a running controller.
type Server struct {
	*control.Controller
	ctx   context.Context
	quit  context.CancelFunc
	done  chan error
	calls sync.WaitGroup // node calls in flight
}

// Controller returns a new controller without starting it.
func (w *World) Controller(replica string) *control.Controller { return control.New(w.Config(replica)) }

// Config returns the controller configuration for a replica.
func (w *World) Config(replica string) control.Config {
	log := slog.New(slog.DiscardHandler)
	if testing.Verbose() && os.Getenv("PLEIAD_TEST_LOG") != "" {
		log = slog.New(slog.NewTextHandler(os.Stderr, nil))
	}
	return control.Config{
		Store: w.Store, Kinds: kind.NewRegistry(kubernetes.Kind{}), Connectors: hypervisor.Connectors{"sim": w.Fleet, "managed": w.Manager},
		Library: new(declared.Library), Images: w.Files, Identity: w.ID, NodeEndpoints: []string{"https://100.64.0.1:9443"},
		Replica: replica, ReplicaName: "server " + replica, Logger: log, Clock: w.Clock.Now,
		BackupDir: filepath.Join(w.backupDir, replica), ChangesDir: filepath.Join(w.backupDir, "changes", replica),
		ImportsDir:  filepath.Join(w.backupDir, "imports", replica),
		ContentsDir: w.ContentsDir(), Restic: w.Restic,
	}
}

// Run starts an additional replica.
func (w *World) Run(replica string) *Server { return Run(w.Controller(replica)) }

// Run starts c in the background.
func Run(c *control.Controller) *Server {
	s := &Server{Controller: c, done: make(chan error, 1)}
	s.ctx, s.quit = context.WithCancel(context.Background())
	go func() { s.done <- s.Run(s.ctx) }()
	return s
}

// Start starts a controller and directs nodes to it.
func (w *World) Start() *Server {
	s := w.Run("a")
	w.Serve(s)
	return s
}

// Serve directs nodes to s.
func (w *World) Serve(s *Server) {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	w.Server = s
	close(w.changed)
	w.changed = make(chan struct{})
}

// Stop shuts down the current controller gracefully.
func (w *World) Stop() {
	w.T.Helper()
	w.Mu.Lock()
	s := w.Server
	w.Server = nil
	w.Mu.Unlock()
	if s != nil {
		s.quit()
		w.Witness.Release()
		if err := s.Halt(); err != nil {
			w.T.Errorf("stopping the controller: %v", err)
		}
	}
}

// Halt stops the server and waits for it and for all node calls in flight.
func (s *Server) Halt() error {
	s.quit()
	s.calls.Wait()
	return <-s.done
}

// Kill simulates a crash: it closes the store before it stops the controller, so the controller cannot
// write anything on its way out. It then reopens the store.
func (w *World) Kill() {
	w.T.Helper()
	w.Mu.Lock()
	s := w.Server
	w.Server = nil
	w.Mu.Unlock()
	closed := make(chan error, 1)
	go func() { closed <- w.Store.Close() }()
	w.Witness.Release()
	if err := <-closed; err != nil {
		w.T.Fatal(err)
	}
	_ = s.Halt() // an error about the closed store is expected
	w.Open()
}

// Dial returns the current controller, waiting for one if necessary.
func (w *World) Dial(ctx context.Context) (simnode.Controller, error) {
	for {
		w.Mu.Lock()
		s, changed := w.Server, w.changed
		w.Mu.Unlock()
		if s != nil {
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// beginCall tracks a node's call and cancels it when the server stops, like a closed connection.
func (s *Server) beginCall(ctx context.Context) (context.Context, func()) {
	s.calls.Add(1)
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.ctx, cancel)
	return ctx, func() { stop(); cancel(); s.calls.Done() }
}

// Register implements simnode.Controller.
func (s *Server) Register(ctx context.Context, token string, csrPEM []byte) (certificate, ca []byte, err error) {
	ctx, done := s.beginCall(ctx)
	defer done()
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	return s.Controller.Nodes.Register(ctx, token, csrPEM)
}

// Plan implements simnode.Controller.
func (s *Server) Plan(ctx context.Context, id, hash string, wait time.Duration) (*plan.Plan, error) {
	ctx, done := s.beginCall(ctx)
	defer done()
	p, err := s.Controller.Nodes.Plan(ctx, id, hash, wait)
	if p == nil && err == nil {
		err = ctx.Err()
	}
	return p, err
}

// Report implements simnode.Controller.
func (s *Server) Report(ctx context.Context, id string, r plan.Report) error {
	ctx, done := s.beginCall(ctx)
	defer done()
	return s.Controller.Nodes.Report(ctx, id, r)
}

// Host adds a host to the simulated fleet without registering it.
func (w *World) Host(name string, memory int64, limits map[string]int64) *sim.Host {
	facts := sim.DefaultFacts(512, memory, 1<<50)
	facts.Limits = limits
	return w.Fleet.AddHost(name, facts)
}

// SetUp creates the prerequisites of a cluster: the named hosts (64 GiB unless already added), a node
// image, flavors (master 2 GB, worker 1 GB), a subnet, and a tenant and project with quota.
func (w *World) SetUp(s *Server, quota []model.QuotaLineItem, hosts ...string) {
	w.T.Helper()
	ctx := context.Background()
	for _, name := range hosts {
		if w.Fleet.Host(name) == nil {
			w.Host(name, 64*GiB, nil)
		}
		w.Hosts = append(w.Hosts, w.Done(s.Hosts.CreateHost(ctx, HostSpec(name))))
	}
	w.Image = w.Done(s.Images.CreateImage(ctx, "k8s-node", "EAGER", bytes.NewReader(NodeImage(w.T))))
	w.Master = w.Done(s.Tenancy.CreateFlavor(ctx, VMFlavor(nodespec.DefaultMasterFlavor, 2)))
	w.Worker = w.Done(s.Tenancy.CreateFlavor(ctx, VMFlavor(nodespec.DefaultOtherFlavor, 1)))
	w.Done(s.Tenancy.CreateFlavor(ctx, model.FlavorCreateSpec{Name: nodespec.DefaultDiskFlavor, Kind: model.FlavorEphemeralDisk,
		Cost: []model.QuotaLineItem{{Key: "ephemeral-disk.cost", Value: 1, Unit: model.UnitCount}}}))
	w.Done(s.Clusters.EnableClusterType(ctx, model.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: w.Image}))
	w.Subnet = w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "net", PortGroups: model.PortGroups{Names: []string{"vmnet"}},
		CIDR: "100.64.0.0/18", Gateway: "100.64.0.1", DNS: []string{"100.64.0.2"}}))
	w.Tenant = w.Done(s.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: "acme"}))
	w.Ticket = w.Done(s.Tenancy.CreateResourceTicket(ctx, w.Tenant, model.ResourceTicketCreateSpec{Name: "gold", Limits: quota}))
	w.Project = w.Done(s.Tenancy.CreateProject(ctx, w.Tenant, model.ProjectCreateSpec{Name: "web",
		ResourceTicket: model.ResourceTicketReservation{Name: "gold", Limits: quota}}))
}

// Memory returns a quota that limits only VM memory.
func Memory(gb float64) []model.QuotaLineItem {
	return []model.QuotaLineItem{{Key: "vm.memory", Value: gb, Unit: model.UnitGB}}
}

// HostSpec returns the spec that registers a simulated host.
func HostSpec(name string) model.HostCreateSpec {
	return model.HostCreateSpec{Address: name, Driver: "sim", UsageTags: []string{model.UsageCloud}}
}

// VMFlavor returns the spec of a VM flavor with one CPU.
func VMFlavor(name string, memoryGB float64) model.FlavorCreateSpec {
	return model.FlavorCreateSpec{Name: name, Kind: model.FlavorVM, Cost: []model.QuotaLineItem{
		{Key: "vm.cpu", Value: 1, Unit: model.UnitCount}, {Key: "vm.memory", Value: memoryGB, Unit: model.UnitGB}}}
}

// ClusterSpec returns the spec of a Kubernetes cluster with one master.
func ClusterSpec(name string, workers int) model.ClusterCreateSpec {
	return model.ClusterCreateSpec{Name: name, Type: "KUBERNETES", WorkerCount: &workers}
}

// Version is the Kubernetes version of NodeImage.
const Version = archivetest.Version

// NodeImage returns a minimal node image archive.
func NodeImage(t testing.TB) []byte { return archivetest.Kubernetes(t, []byte("root file system")) }

// NewerVersion is a valid upgrade target for Version.
const NewerVersion = "v9.8.8"

// NewImage uploads a node image of the given version and returns its ID.
func (w *World) NewImage(s *Server, name, version string) string {
	w.T.Helper()
	return w.Done(s.Images.CreateImage(context.Background(), name, "EAGER",
		bytes.NewReader(archivetest.KubernetesOf(w.T, version, []byte("root file system")))))
}

// Slow skips the test in short mode.
func Slow(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow test; run `make faults`")
	}
}

// Await waits until cond returns true, checking after every change to the collection. On timeout it
// fails the test with "waiting for <what>".
func Await[T any](w *World, of *store.Collection[T], what string, cond func() bool) {
	w.T.Helper()
	ctx, cancel := untilStalled(w.Store)
	defer cancel()
	changes := of.Watch(ctx, w.Store, store.WatchOptions{Present: true})
	if cond() {
		return
	}
	for range changes {
		if cond() {
			return
		}
	}
	w.T.Fatalf("waiting for %s: %v", what, context.Cause(ctx))
}

// Finished waits for a task to succeed or fail, and returns it.
func (w *World) Finished(task *model.Task, err error) *model.Task {
	w.T.Helper()
	if err != nil {
		w.T.Fatal(err)
	}
	ctx, cancel := untilStalled(w.Store)
	defer cancel()
	var last model.Task
	err = w.Controller("watcher").WatchTask(ctx, task.ID, func(t model.Task) error { last = t; return nil })
	if err != nil || !last.State.Finished() {
		w.T.Fatalf("waiting for task %s to finish: %v\n%s", task.Operation, cmp.Or(context.Cause(ctx), err), Describe(&last))
	}
	return &last
}

// Done waits for a task to succeed and returns the ID of its entity.
func (w *World) Done(task *model.Task, err error) string {
	w.T.Helper()
	last := w.Finished(task, err)
	if last.State != model.TaskCompleted {
		w.T.Fatalf("task failed:\n%s", Describe(last))
	}
	return last.Entity.ID
}

// Describe formats a task and its steps for a failure message.
func Describe(t *model.Task) string {
	out := fmt.Sprintf("%s %s", t.Operation, t.State)
	for _, s := range t.Steps {
		out += fmt.Sprintf("\n  %s %s %s", s.Operation, s.State, s.Progress)
		for _, e := range s.Errors {
			out += "\n    " + e.Error()
		}
	}
	return out
}

// Refused checks that err is a *model.Error with the given code, and returns it.
func Refused(t testing.TB, err error, code model.Code) *model.Error {
	t.Helper()
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code != code {
		t.Fatalf("got %v, want %s", err, code)
	}
	return e
}

// ContentsDir returns the directory with the files of data backups.
func (w *World) ContentsDir() string { return filepath.Join(w.backupDir, "contents") }

// WithRestic turns data backups on, with the version that the packages have.
func WithRestic(w *World) { w.Restic = []string{"/usr/local/lib/pleiad-test/restic-0.18.1"} }
