package trials_test

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// lab has the host h1, and a network on which a node answers at its floating address.
type lab struct {
	*controltest.World
	s    *controltest.Server
	host *sim.Host

	// greeting is what the floating address answers, and dialed where the server has connected.
	greeting, dialed atomic.Value
	unreachable      atomic.Bool
}

func newLab(t *testing.T, change func(*controltest.World, *model.HostFacts)) *lab {
	t.Parallel()
	l := &lab{}
	l.World = controltest.New(t, func(w *controltest.World) {
		facts := sim.DefaultFacts(16, 64*controltest.GiB, 1<<40)
		w.Nodes.Output = l.listen
		if change != nil {
			change(w, &facts)
		}
		l.host = w.Fleet.AddHost("h1", facts)
	})

	l.start()
	l.SetUp(l.s, controltest.Memory(0), "h1")

	return l
}

func (l *lab) start() {
	cfg := l.Config("a")
	cfg.DialTrial = l.dial
	l.s = controltest.Run(control.New(cfg))
	l.Serve(l.s)
}

// listen plays scripts/listen.sh.
func (l *lab) listen(_ bootstrap.Bootstrap, s plan.Step) string {
	if s.ID != "listen" {
		return ""
	}

	args := s.Command.Argv[4:]
	l.greeting.CompareAndSwap(nil, args[3])

	return args[1] + ":" + args[2] + "\n"
}

type answering struct {
	net.Conn
	answer io.Reader
}

func (a answering) Read(p []byte) (int, error) { return a.answer.Read(p) }
func (answering) SetDeadline(time.Time) error  { return nil }
func (answering) Close() error                 { return nil }

func (l *lab) dial(_ context.Context, _, address string) (net.Conn, error) {
	l.dialed.Store(address)
	if l.unreachable.Load() {
		return nil, errors.New("no route to host")
	}

	return answering{answer: strings.NewReader(l.greeting.Load().(string))}, nil
}

func (l *lab) begin() (*model.Task, error) {
	return l.s.Trials.TryHost(l.T.Context(), l.Hosts[0], model.HostTrialSpec{})
}

// try runs a trial to its end, after which nothing may be left.
func (l *lab) try() *model.Task {
	l.T.Helper()
	task := l.Finished(l.begin())
	l.expectNothingLeft()

	return task
}

func (l *lab) expectNothingLeft() {
	l.T.Helper()
	projects, _ := store.Projects.Count(l.Store, store.Query{})
	if len(l.host.Specs()) > 0 || len(l.host.DiskIDs()) > 0 || projects != 1 {
		l.T.Errorf("got VMs %v, disks %v and %d projects; want only the tenant's project", l.host.Specs(), l.host.DiskIDs(), projects)
	}

	l.AuditHosts()
}

// awaitProgress waits until a step of a task says what it is doing.
func (l *lab) awaitProgress(task *model.Task, step, progress string) {
	l.T.Helper()
	controltest.Await(l.World, store.Tasks, progress, func() bool {
		now, err := store.Tasks.Get(l.Store, task.ID)
		return err == nil && strings.Contains(stepOf(now, step).Progress, progress)
	})
}

func stepOf(task *model.Task, name string) model.Step {
	return task.Steps[slices.IndexFunc(task.Steps, func(s model.Step) bool { return s.Operation == name })]
}

func expectPassed(t *testing.T, task *model.Task) {
	t.Helper()
	if task.State != model.TaskCompleted {
		t.Fatalf("got %s, want a completed task", controltest.Describe(task))
	}
}

// expectFailure returns the error of the only step that has failed.
func expectFailure(t *testing.T, task *model.Task, step, words string) model.Error {
	t.Helper()
	failed := slices.DeleteFunc(slices.Clone(task.Steps), func(s model.Step) bool { return s.State != model.TaskError })
	hasFailedThere := task.State == model.TaskError && len(failed) == 1 && failed[0].Operation == step
	if !hasFailedThere || !strings.Contains(failed[0].Errors[0].Message, words) {
		t.Fatalf("got %s, want %s to fail with %q", controltest.Describe(task), step, words)
	}

	return failed[0].Errors[0]
}

func failing(op string, err error) func(context.Context, sim.Call, sim.Moment) error {
	return func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == op {
			return err
		}
		return nil
	}
}

func TestTrialDoesTheWork(t *testing.T) {
	l := newLab(t, func(_ *controltest.World, f *model.HostFacts) { f.RoutesFloating = true })
	var mu sync.Mutex
	var calls []string
	l.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		mu.Lock()
		defer mu.Unlock()
		calls = append(calls, c.Op)
		return nil
	})

	for range 2 {
		l.greeting = atomic.Value{}
		task := l.try()
		expectPassed(t, task)

		address, _, _ := strings.Cut(l.dialed.Load().(string), ":")
		if got := stepOf(task, model.StepTrialFloating); !strings.HasSuffix(got.Progress, "node at "+address) || len(got.Warnings) > 0 {
			t.Errorf("got %+v, want the server to have reached %s", got, address)
		}
	}

	mu.Lock()
	defer mu.Unlock()
	for _, op := range []string{"EnsureImage", "CreateVM", "StartVM", "CreateDisk", "AttachDisk", "RouteFloating", "DeleteVM", "DeleteDisk"} {
		if !slices.Contains(calls, op) {
			t.Errorf("got the calls %v, want %s", calls, op)
		}
	}
}

func TestTrialNamesWhatTheHostRefuses(t *testing.T) {
	for op, step := range map[string]string{
		"EnsureImage": model.StepTrialImage, "CreateVM": model.StepTrialStart, "StartVM": model.StepTrialStart,
		"CreateDisk": model.StepTrialDisk, "AttachDisk": model.StepTrialDisk, "RouteFloating": model.StepTrialFloating,
	} {
		t.Run(op, func(t *testing.T) {
			l := newLab(t, func(_ *controltest.World, f *model.HostFacts) { f.RoutesFloating = true })
			l.SetHook(failing(op, model.Errorf(model.CodeQuotaError, "LimitExceeded for %s", op).WithAction("raise it")))

			if cause := expectFailure(t, l.try(), step, "LimitExceeded for "+op); cause.Action != "raise it" {
				t.Errorf("got the advice %q, want the driver's", cause.Action)
			}
		})
	}
}

// A cluster would repeat such a request for a quarter of an hour.
func TestTrialDoesNotWaitForAPermission(t *testing.T) {
	l := newLab(t, nil)
	l.Update(func(tx *store.Tx) error {
		secret, err := store.Secrets.Get(tx, l.Hosts[0])
		if err != nil {
			return err
		}
		secret.Values = map[string][]byte{"password": []byte("hunter2hunter2")}
		return store.Secrets.Put(tx, secret)
	})
	l.SetHook(failing("CreateVM", model.Errorf(model.CodeHypervisorError, "UnauthorizedOperation for key hunter2hunter2").WithAction("allow it")))

	task, err := l.begin()
	l.awaitProgress(task, model.StepTrialStart, "trying again")
	l.Clock.Advance(61 * time.Second)

	if cause := expectFailure(t, l.Finished(task, err), model.StepTrialStart, "UnauthorizedOperation for key [secret]"); cause.Action != "allow it" {
		t.Errorf("got the advice %q, want the driver's", cause.Action)
	}
	l.expectNothingLeft()
}

func silent(w *controltest.World, _ *model.HostFacts) {
	w.Nodes.Boot = func(ctx context.Context, _ bootstrap.Bootstrap) { <-ctx.Done() }
}

func TestSilentNodeIsExplained(t *testing.T) {
	l := newLab(t, silent)
	task, err := l.begin()
	l.awaitProgress(task, model.StepTrialReport, "booting")
	l.host.WriteConsole(l.host.Specs()[0].ID, "token=abcdef\nno route to host\n")
	l.Clock.Advance(5 * time.Minute)

	cause := expectFailure(t, l.Finished(task, err), model.StepTrialReport, "has not reported")
	console := cause.Data["log"] // the simulated one begins with the user data
	isMasked := strings.HasSuffix(console, "token=[secret]\nno route to host\n") && !strings.Contains(console, "eyJ")
	if !isMasked || !strings.Contains(cause.Action, "https://100.64.0.1:9443") {
		t.Errorf("got %+v, want the console without the token, and the server's address", cause)
	}
	l.expectNothingLeft()
}

func failingStep(id string) func(*controltest.World, *model.HostFacts) {
	return func(w *controltest.World, _ *model.HostFacts) {
		w.Nodes.Do = func(_ context.Context, _ bootstrap.Bootstrap, s plan.Step) error {
			if s.ID == id {
				return &simnode.Failure{Cause: id + " says no"}
			}
			return nil
		}
	}
}

func TestDiskThatCannotBeFormatted(t *testing.T) {
	expectFailure(t, newLab(t, failingStep("mount")).try(), model.StepTrialDisk, "mount says no")
}

func TestFloatingAddress(t *testing.T) {
	t.Run("only the server has no route", func(t *testing.T) {
		l := newLab(t, nil)
		l.unreachable.Store(true)

		task := l.try()
		expectPassed(t, task)
		if got := stepOf(task, model.StepTrialFloating); len(got.Warnings) != 1 {
			t.Errorf("got %+v, want a warning", got)
		}
	})

	t.Run("the network drops it", func(t *testing.T) {
		l := newLab(t, failingStep("call"))
		l.unreachable.Store(true)
		expectFailure(t, l.try(), model.StepTrialFloating, "call says no")
	})

	t.Run("another machine has it", func(t *testing.T) {
		l := newLab(t, nil)
		l.greeting.Store("SSH-2.0-OpenSSH")
		expectFailure(t, l.try(), model.StepTrialFloating, "another machine answers")
	})
}

func TestForwardedAddress(t *testing.T) {
	const address = "203.0.113.7"
	forwards := func(_ *controltest.World, f *model.HostFacts) {
		f.Unsupported, f.ForwardedAddresses = []model.Capability{model.CapabilityFloatingAddresses}, []string{address}
	}

	t.Run("it arrives", func(t *testing.T) {
		l := newLab(t, forwards)
		task := l.try()
		expectPassed(t, task)
		if got := stepOf(task, model.StepTrialFloating); !strings.HasSuffix(got.Progress, "node at "+address) || l.host.Receiver(address) == "" {
			t.Errorf("got %+v, want a connection to the forwarded address", got)
		}
	})

	t.Run("the host refuses", func(t *testing.T) {
		l := newLab(t, forwards)
		l.SetHook(failing("RouteFloating", model.Errorf(model.CodeHypervisorError, "there is no router")))
		expectFailure(t, l.try(), model.StepTrialFloating, "there is no router")
	})
}

func TestTrialLeavesAMachineFree(t *testing.T) {
	l := newLab(t, func(w *controltest.World, f *model.HostFacts) {
		w.Fleet.TrialCost = "reboot the machine"
		f.TenantIsRoot, f.Unsupported = true, []model.Capability{model.CapabilityStandaloneVMs, model.CapabilityFloatingAddresses}
	})

	_, err := l.begin()
	if refusal := controltest.Refused(t, err, model.CodeInvalidEntity); !strings.Contains(refusal.Message, "will reboot the machine") {
		t.Errorf("got %v, want the cost", refusal)
	}

	for _, tenant := range []string{"", l.Tenant} {
		l.Done(l.s.Hosts.UpdateHost(t.Context(), l.Hosts[0], model.HostUpdateSpec{TenantID: &tenant}))
		expectPassed(t, l.Finished(l.s.Trials.TryHost(t.Context(), l.Hosts[0], model.HostTrialSpec{AcceptCost: true})))
		l.expectNothingLeft()

		if h, err := store.Hosts.Get(l.Store, l.Hosts[0]); err != nil || h.UsedBy != "" {
			t.Errorf("dedicated to %q: got %+v, %v; want a machine that no tenant has used", tenant, h, err)
		}
	}
}

// blockAt makes a call to the host hang, and returns a channel that is closed once it does.
func (l *lab) blockAt(op string, moment sim.Moment) <-chan struct{} {
	reached := make(chan struct{})
	var once atomic.Bool
	l.SetHook(func(ctx context.Context, c sim.Call, m sim.Moment) error {
		if c.Op != op || m != moment || once.Swap(true) {
			return nil
		}
		close(reached)
		<-ctx.Done()
		return ctx.Err()
	})

	return reached
}

func TestCancellationDeletesEverything(t *testing.T) {
	for _, op := range []string{"EnsureImage", "CreateVM", "CreateDisk", "AttachDisk"} {
		t.Run(op, func(t *testing.T) {
			l := newLab(t, nil)
			reached := l.blockAt(op, sim.After)
			task, err := l.begin()
			if err != nil {
				t.Fatal(err)
			}
			<-reached

			_, err = l.begin()
			_ = controltest.Refused(t, err, model.CodeConcurrentTask)

			l.Done(l.s.CancelTask(t.Context(), task.ID))
			l.expectNothingLeft()
		})
	}
}

func TestAnotherServerContinues(t *testing.T) {
	for _, op := range []string{"EnsureImage", "CreateVM", "StartVM", "CreateDisk", "AttachDisk", "DeleteVM", "DeleteDisk"} {
		t.Run(op, func(t *testing.T) {
			l := newLab(t, nil)
			reached := l.blockAt(op, sim.After)
			task, err := l.begin()
			if err != nil {
				t.Fatal(err)
			}
			<-reached

			l.Kill()
			l.start()
			expectPassed(t, l.Finished(task, nil))
			l.expectNothingLeft()
		})
	}
}

func TestEvacuationEndsTheTrial(t *testing.T) {
	l := newLab(t, silent)
	task, err := l.begin()
	l.awaitProgress(task, model.StepTrialReport, "booting")

	l.Done(l.s.Hosts.EnterMaintenance(t.Context(), l.Hosts[0]))
	expectFailure(t, l.Finished(task, err), model.StepTrialReport, "takes no nodes")
	l.expectNothingLeft()
}

func TestNodeThatCannotBeDeletedIsNamed(t *testing.T) {
	l := newLab(t, nil)
	l.SetHook(failing("DeleteVM", model.Errorf(model.CodeHypervisorError, "termination is not allowed")))
	task, err := l.begin()
	controltest.Await(l.World, store.VMs, "a failed deletion", func() bool {
		all, _, _ := store.VMs.List(l.Store, store.Query{})
		return len(all) == 1 && all[0].Deleting && len(all[0].Conditions) > 0
	})
	l.Clock.Advance(61 * time.Second)

	expectFailure(t, l.Finished(task, err), model.StepTrialDelete, "termination is not allowed")
	l.Audit()
}

func TestRefusalsReserveNothing(t *testing.T) {
	l := newLab(t, nil)
	l.Done(l.s.Tenancy.CreateFlavor(t.Context(), controltest.VMFlavor("huge", 100)))
	before := l.Dump()

	for code, spec := range map[model.Code]model.HostTrialSpec{
		model.CodeImageNotFound:   {ImageID: "none"},
		model.CodeNetworkNotFound: {SubnetID: "none"},
		model.CodeFlavorNotFound:  {Flavor: "none"},
		model.CodeNotEnoughMemory: {Flavor: "huge"},
	} {
		_, err := l.s.Trials.TryHost(t.Context(), l.Hosts[0], spec)
		_ = controltest.Refused(t, err, code)
	}
	controltest.Same(t, before, l.Dump())
}
