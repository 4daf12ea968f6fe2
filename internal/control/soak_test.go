package control_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// soaking reports whether PLEIAD_SOAK, a duration, requests a long run.
func soaking() bool { return os.Getenv("PLEIAD_SOAK") != "" }

// chooseSeed returns PLEIAD_SEED if it is set, or a random seed. The seed does not control goroutine
// scheduling, so a repeated run is similar but not identical.
func chooseSeed(t *testing.T) uint64 {
	t.Helper()
	seed := rand.Uint64()
	if s := os.Getenv("PLEIAD_SEED"); s != "" {
		var err error
		if seed, err = strconv.ParseUint(s, 10, 64); err != nil {
			t.Fatalf("PLEIAD_SEED: %v", err)
		}
	}
	t.Logf("PLEIAD_SEED=%d", seed)
	return seed
}

// Users create, resize and delete clusters, and cancel and supersede tasks, at random while hosts fail,
// controllers restart and events are duplicated. Once the faults stop, the system must converge with
// nothing lost, duplicated or leaked. The test runs twice, or for the duration in PLEIAD_SOAK. To repeat
// a run, use the seed in its name.
func TestSoak(t *testing.T) {
	controltest.Slow(t)
	t.Parallel()
	const runs = 2
	var duration time.Duration
	if s := os.Getenv("PLEIAD_SOAK"); s != "" {
		var err error
		if duration, err = time.ParseDuration(s); err != nil {
			t.Fatalf("PLEIAD_SOAK: %v", err)
		}
	}
	seed, began := chooseSeed(t), time.Now()
	for run := uint64(0); run < runs || time.Since(began) < duration; run++ {
		t.Run(fmt.Sprintf("PLEIAD_SEED=%d", seed+run), func(t *testing.T) {
			if !soaking() {
				t.Parallel()
			}
			newStorm(t, seed+run).run()
		})
	}
}

// storm is one run of TestSoak.
type storm struct {
	*controltest.World
	mu      sync.Mutex
	random  *rand.Rand
	crashed bool          // a host crashed or lost a VM
	jumps   time.Duration // total of the clock jumps
	count   map[string]int
}

// Each user has one cluster, and occasionally operates on another user's.
const (
	stormUsers       = 4
	stormRequests    = 8  // per user
	stormDisruptions = 12 // in addition to failing calls
)

func newStorm(t *testing.T, seed uint64) *storm {
	s := &storm{random: rand.New(rand.NewPCG(seed, 0)), count: map[string]int{}}
	s.World = controltest.New(t, func(w *controltest.World) {
		w.Nodes.Do = func(_ context.Context, _ bootstrap.Bootstrap, _ plan.Step) error {
			if s.rand(50) == 0 {
				return &simnode.Failure{Cause: "exit status 1"}
			}
			return nil
		}
	})
	return s
}

func (s *storm) rand(n int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.random.IntN(n)
}

func (s *storm) record(what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count[what]++
}

func (s *storm) run() {
	t := s.T
	names := []string{"h1", "h2", "h3"}
	for _, h := range names {
		s.Host(h, 12*controltest.GiB, nil)
	}
	s.SetUp(s.Start(), controltest.Memory(30), names...)
	before := s.Dump()
	s.SetHook(s.fault)
	_, stopWatching := watchLimits(s.World)

	ctx, cancel := context.WithTimeout(context.Background(), 4*controltest.Timeout)
	defer cancel()
	var users sync.WaitGroup
	for i := range stormUsers {
		users.Go(func() {
			for range stormRequests {
				if err := s.request(ctx, fmt.Sprintf("c%d", i)); err != nil {
					t.Errorf("user %d: %v", i, err)
				}
			}
		})
	}
	for range stormDisruptions {
		s.awaitVMChanges(s.Store)
		s.disrupt(names)
		s.Audit()
	}
	users.Wait()

	started := make(chan struct{}, 1)
	s.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if call.Op == "StartVM" && m == sim.After {
			select {
			case started <- struct{}{}:
			default:
			}
		}
		return nil
	})
	for _, h := range names {
		s.Fleet.Host(h).SetDown(false)
	}
	if s.crashed { // restart to check the hosts now, rather than in up to a minute
		s.Stop()
		s.Start()
		for !s.running(ctx) {
			select {
			case <-started:
			case <-ctx.Done():
				t.Fatal("timed out waiting for the stopped VMs to restart")
			}
		}
	}
	// A controller counts silence from the start of its session, so it must be working by now.
	s.awaitReachableHosts(ctx)
	s.Clock.Advance(lostAfter)
	s.converge(ctx)
	for _, c := range s.clusters() {
		s.Done(s.Server.Clusters.DeleteCluster(ctx, c.ID))
	}
	s.awaitReachableHosts(ctx)
	s.AuditHosts()
	stopWatching()
	controltest.Same(t, before, s.Dump())
	t.Log(s.count)
}

// awaitReachableHosts has the hosts checked until all answer. A call that met one of the last faults
// can end after the first check.
func (s *storm) awaitReachableHosts(ctx context.Context) {
	unreachable := func(h *model.Host) bool {
		return model.ConditionOf(h.Conditions, model.ConditionReachable).Status == "False"
	}
	for again := true; again && ctx.Err() == nil; {
		s.checkHosts()
		controltest.Await(s.World, store.Hosts, "the hosts to be checked", func() bool {
			all, _, err := store.Hosts.List(s.Store, store.Query{})
			again = slices.ContainsFunc(all, unreachable)
			return err == nil && !slices.ContainsFunc(all, hosts.CheckRequested)
		})
	}
}

// fault is a host hook that delays or fails calls at random.
func (s *storm) fault(ctx context.Context, call sim.Call, _ sim.Moment) error {
	if (call.Op == "Facts" || call.Op == "Connect") && s.rand(10) > 0 {
		return nil // keep these faults rare: an unreachable host is only retried after seconds
	}
	wait := time.Duration(0)
	var err error
	switch n := s.rand(200); {
	case n < 8:
		err = errors.New("connection reset by peer")
	case n < 12:
		err = model.Errorf(model.CodeHostUnreachable, "host %s does not answer", call.Host)
	case n < 14: // the caller cannot tell whether the call took effect
		wait, err = 300*time.Millisecond, errors.New("timeout")
	case n < 30:
		wait = time.Duration(s.rand(20)) * time.Millisecond
	default:
		return nil
	}
	s.record("host faults")
	slow := time.NewTimer(wait)
	defer slow.Stop()
	select {
	case <-slow.C:
	case <-ctx.Done():
	}
	return err
}

// awaitVMChanges waits for a few VM changes, or for at most 300 ms.
func (s *storm) awaitVMChanges(of store.Source) {
	ctx, cancel := context.WithTimeout(context.Background(), 300*time.Millisecond)
	defer cancel()
	left := 1 + s.rand(8)
	for range store.VMs.Watch(ctx, of, store.WatchOptions{}) {
		if left--; left == 0 {
			return
		}
	}
}

const orphanAfter = hosts.OrphanAfter

// disrupt injects one random disruption.
func (s *storm) disrupt(hosts []string) {
	h := s.Fleet.Host(hosts[s.rand(len(hosts))])
	switch s.rand(9) {
	case 8:
		s.removeNode()
	case 7:
		s.record("evacuations")
		s.evacuate(h.Name)
	case 0:
		s.record("kills")
		s.Kill()
		s.Start()
	case 1:
		s.record("stops")
		s.Stop()
		s.Start()
	case 2:
		s.record("handovers")
		next := s.World.Run(fmt.Sprintf("b%d", s.rand(1000)))
		s.Stop()
		s.Serve(next)
	case 3:
		s.record("host outages")
		h.SetDown(true)
		s.awaitVMChanges(s.Store)
		h.SetDown(false)
	case 4:
		s.record("host crashes")
		s.crashed = true
		h.Crash()
		s.awaitVMChanges(s.Store)
		h.SetDown(false)
		s.checkHosts()
	case 5:
		s.record("duplicate events")
		s.duplicateEvents()
	case 6: // failed deletions become orphans early
		if s.jumps < 2*orphanAfter {
			s.record("clock jumps")
			s.jumps += orphanAfter
			s.Clock.Advance(orphanAfter)
		}
	}
}

// lostAfter is how long a node with a missing VM must be silent to count as lost.
const lostAfter = 61 * time.Second

// removeNode deletes a random node directly on its host, if its cluster can survive the loss.
func (s *storm) removeNode() {
	if s.unsettledNode() != "" || s.Unfinished() != "" {
		return
	}
	clusters := s.clusters()
	if len(clusters) == 0 {
		return
	}
	c := clusters[s.rand(len(clusters))]
	vms := controltest.ListNodes(s.World, c.ID)
	v := vms[s.rand(len(vms))]
	lone := (v.Pool == "" && c.ControlPlane.Count == 1 && c.Service.Count == 0) || (v.Pool == model.ServiceGroup && c.Service.Count == 1)
	if c.State == model.ClusterReady && !lone && v.State == model.VMStarted && s.Fleet.Host(v.Host).Remove(v.ID) {
		s.record("deleted " + v.Role + "s")
		s.crashed = true
	}
}

// checkHosts requests the health checks that would otherwise come within a minute.
func (s *storm) checkHosts() {
	if _, err := s.Server.Hosts.SyncHosts(s.T.Context()); err != nil {
		s.T.Fatal(err)
	}
}

// sendHeartbeats sends a heartbeat for every running node and triggers host checks, so that the
// controller detects the lost nodes.
func (s *storm) sendHeartbeats(ctx context.Context) {
	if s.unsettledNode() == "" {
		return
	}
	for _, id := range s.Hosts {
		if h, err := store.Hosts.Get(s.Store, id); err == nil && h.State == model.HostReady {
			controltest.TriggerHostCheck(s.World, s.Server, id)
		}
	}
	for _, c := range s.clusters() {
		for _, v := range controltest.ListNodes(s.World, c.ID) {
			if s.power(ctx, v) == hypervisor.Running {
				_ = s.Server.Nodes.Heartbeat(ctx, v.ID) // the VM may just have been deleted
			}
		}
		controltest.TouchCluster(s.World, c.ID)
	}
}

// evacuate puts a host into maintenance briefly.
func (s *storm) evacuate(name string) {
	ctx, cancel := context.WithTimeout(context.Background(), controltest.Timeout)
	defer cancel()
	id := ""
	for _, h := range s.Hosts {
		if known, err := store.Hosts.Get(s.Store, h); err == nil && known.Address == name {
			id = h
		}
	}
	for _, do := range []func(c *controltest.Server) (*model.Task, error){
		func(c *controltest.Server) (*model.Task, error) { return c.Hosts.EnterMaintenance(ctx, id) },
		func(c *controltest.Server) (*model.Task, error) { return c.Hosts.ExitMaintenance(ctx, id) },
	} {
		if _, err := s.retry(ctx, do); err != nil && !errors.Is(err, model.ErrorOf(model.CodeStateError)) {
			s.T.Errorf("evacuation of %s: %v", name, err)
		}
		s.awaitVMChanges(s.Store)
	}
}

// duplicateEvents rewrites objects unchanged, so that watchers see them again.
func (s *storm) duplicateEvents() {
	rewrite(s.World, store.VMs)
	rewrite(s.World, store.Clusters)
	rewrite(s.World, store.Hosts)
	rewrite(s.World, store.Images)
	rewrite(s.World, nodes.Plans)
	rewrite(s.World, nodes.Reports)
}

// rewrite uses one transaction per collection. On a busy machine, one for all of them would conflict
// with the controllers until its deadline.
func rewrite[T any](w *controltest.World, c *store.Collection[T]) {
	w.Update(func(tx *store.Tx) (err error) {
		for _, v := range controltest.MustList(w, tx, c) {
			err = errors.Join(err, c.Put(tx, v))
		}
		return err
	})
}

// request submits a random cluster operation and usually waits for its task. It returns only
// unexpected errors.
func (s *storm) request(ctx context.Context, own string) error {
	name := own
	if s.rand(5) == 0 {
		name = fmt.Sprintf("c%d", s.rand(stormUsers))
	}
	what, size, force, masters, etcd := s.rand(8), s.rand(4), s.rand(2) == 0, 1+2*s.rand(2), 1+2*s.rand(2)
	cancel := s.rand(2) == 0
	task, err := s.retry(ctx, func(c *controltest.Server) (*model.Task, error) {
		id, running, has := "", "", 0
		all, _, err := store.Clusters.List(c.Nodes.Store, store.Query{})
		if err != nil {
			return nil, err
		}
		for _, cl := range all {
			if cl.Name == name {
				id, running, has = cl.ID, cl.TaskID, cl.Service.Count
			}
		}
		switch {
		case id == "":
			spec := controltest.WithMasters(name, masters, size)
			if what < 3 {
				spec.EtcdCount = etcd
			}
			return c.Clusters.CreateCluster(ctx, s.Project, spec)
		case running != "" && cancel:
			return c.CancelTask(ctx, running)
		case what < 2:
			return c.Clusters.DeleteCluster(ctx, id)
		default:
			op := controltest.Workers(size)
			if what < 4 {
				op = controltest.ControlPlane(masters)
			} else if what < 5 && has > 0 {
				op = controltest.EtcdNodes(etcd)
			}
			op.Force = force
			task, err := c.Clusters.ResizeCluster(ctx, id, op)
			if err == nil && running != "" {
				s.record("superseded resizes")
			} else if errors.Is(err, model.ErrorOf(model.CodeStateError)) {
				s.awaitVMChanges(c.Nodes.Store) // the cluster is busy, so back off
			}
			return task, err
		}
	})
	if err != nil {
		s.record("refusals " + string(model.AsError(err).Code))
		if !slices.Contains([]model.Code{
			model.CodeQuotaError, model.CodeNotEnoughMemory, model.CodeInsufficientCapacity,
			model.CodeStateError, model.CodeConcurrentTask, model.CodeClusterNotFound, model.CodeNameTaken,
		}, model.AsError(err).Code) {
			return err
		}
	} else {
		s.record(task.Operation)
	}
	if err != nil {
		return nil
	}
	if s.rand(3) == 0 || task.Operation == model.OpResizeCluster && s.rand(2) == 0 {
		if c, err := s.Dial(ctx); err == nil && s.rand(2) == 0 { // let the next request meet the task halfway
			s.awaitVMChanges(c.(*controltest.Server).Nodes.Store)
		}
		return nil
	}
	_, err = s.retry(ctx, func(c *controltest.Server) (*model.Task, error) {
		ended := false
		err := c.WatchTask(ctx, task.ID, func(now model.Task) error { ended = now.State.Finished(); return nil })
		if err == nil && !ended {
			err = store.ErrClosed
		}
		return nil, err
	})
	if err != nil {
		return fmt.Errorf("task %s %s: %w", task.Operation, task.ID, err)
	}
	return nil
}

// retry repeats a request that was interrupted by a controller restart. The interrupted attempt may
// already have taken effect.
func (s *storm) retry(ctx context.Context, send func(*controltest.Server) (*model.Task, error)) (*model.Task, error) {
	for {
		c, err := s.Dial(ctx)
		if err != nil {
			return nil, err
		}
		task, err := send(c.(*controltest.Server))
		gone := errors.Is(err, store.ErrClosed) || errors.Is(err, store.ErrUnknownOutcome) || errors.Is(err, context.Canceled)
		if !gone || ctx.Err() != nil {
			return task, err
		}
		s.record("interrupted requests")
	}
}
