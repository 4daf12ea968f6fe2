package control_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// Two projects request 1,000 clusters concurrently, with capacity for 20. One project hits its quota
// and the other fills the hosts. Rejected clients retry when capacity is freed; successful ones delete
// their cluster, READY or not, once their project has met its limit. The test ends after 60 successes
// (all 1,000 in a soak). No limit may be exceeded at any revision, and nothing may leak.
func TestContention(t *testing.T) {
	controltest.Slow(t) // and not parallel, because its goroutines would starve other tests
	const asked, wanted = 1000, 60
	seed := chooseSeed(t)
	w := controltest.New(t, nil)
	s := w.Start()
	for _, h := range []string{"h1", "h2"} {
		w.Host(h, 30*controltest.GiB, nil) // a master and a worker need 3 GiB
	}
	w.SetUp(s, controltest.Memory(1030), "h1", "h2")
	ctx := context.Background()
	rest := []model.QuotaLineItem{{Key: "vm.memory", Value: 30, Unit: model.UnitGB}}
	w.Update(func(tx *store.Tx) error { // raise the ticket's limit for a second project
		ticket, err := store.ResourceTickets.Get(tx, w.Ticket)
		if err == nil {
			ticket.Limits = controltest.Memory(1060)
			err = store.ResourceTickets.Put(tx, ticket)
		}
		return err
	})
	small := w.Done(s.Tenancy.CreateProject(ctx, w.Tenant, model.ProjectCreateSpec{Name: "small",
		ResourceTicket: model.ResourceTicketReservation{Name: "gold", Limits: rest}}))
	before := w.Dump()
	versions, stop := watchLimits(w)

	// Each deletion wakes three clients, so that they compete for the freed capacity.
	again, gone := make(chan struct{}, 3*asked), make(chan struct{}, asked)
	waitCtx, cancel := context.WithTimeout(ctx, 4*controltest.Timeout)
	defer cancel()
	ofMemory, ofQuota := newShortage(), newShortage()
	var served atomic.Int64
	contended := func() bool {
		bothMet := ofMemory.refusals.Load() > 0 && ofQuota.refusals.Load() > 0
		return bothMet && served.Load() >= wanted && versions.Load() >= wanted
	}
	enough := make(chan struct{})
	finish := sync.OnceFunc(func() { close(enough) })
	serve := func(i int, r *rand.Rand) error {
		project, limit := w.Project, ofMemory
		if i%2 == 1 {
			project, limit = small, ofQuota
		}
		spec := controltest.ClusterSpec(fmt.Sprintf("c%d", i), r.IntN(2))
		var task *model.Task
		for {
			var err error
			if task, err = s.Clusters.CreateCluster(ctx, project, spec); err == nil {
				break
			}
			e := model.AsError(err)
			switch {
			case e.Code == model.CodeConcurrentTask: // lost the race on every attempt
				continue
			case e.Code == model.CodeQuotaError && project == small && e.Data["key"] == "vm.memory" && strings.Contains(e.Message, "limit is 30 GB"):
				ofQuota.refuse()
			case e.Code == model.CodeNotEnoughMemory && strings.Contains(e.Message, "memory"):
				ofMemory.refuse()
			default:
				return err
			}
			select {
			case <-enough:
				return nil
			default:
			}
			select {
			case <-enough:
				return nil
			case <-again:
			case <-waitCtx.Done():
				return fmt.Errorf("timed out waiting for free capacity; last error: %w", err)
			}
		}
		if r.IntN(10) == 0 {
			if err := s.WatchTask(waitCtx, task.ID, func(model.Task) error { return nil }); err != nil {
				return err
			}
		}
		select {
		case <-limit.met: // otherwise deletions can keep up with creations, and nothing runs short
		case <-waitCtx.Done():
			return errors.New("timed out waiting for the project to meet its limit")
		}
		task, err := s.Clusters.DeleteCluster(ctx, task.Entity.ID)
		if err != nil {
			return err
		}
		if err := s.WatchTask(waitCtx, task.ID, func(now model.Task) error { task = &now; return nil }); err != nil {
			return err
		}
		if task.State != model.TaskCompleted {
			return errors.New(controltest.Describe(task))
		}
		for range 3 {
			again <- struct{}{}
		}
		gone <- struct{}{}
		served.Add(1)
		if contended() && !soaking() {
			finish()
		}
		return nil
	}
	var wg sync.WaitGroup
	for i := range asked {
		wg.Go(func() {
			if err := serve(i, rand.New(rand.NewPCG(seed, uint64(i)))); err != nil {
				t.Errorf("cluster %d: %v", i, err)
			}
		})
	}
	audited, done := 0, make(chan struct{})
	go func() { wg.Wait(); close(done) }()
	for busy := true; busy; {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		if err := w.AuditWithin(ctx); err == nil {
			audited++
		} else if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
		cancel()
		select {
		case <-done:
			busy = false
		case <-gone:
		}
	}
	w.AuditHosts()
	stop()
	controltest.Same(t, before, w.Dump())
	t.Logf("%d of %d served, refused for quota %d times, for memory %d times; %d versions of ledgers seen, %d audits",
		served.Load(), asked, ofQuota.refusals.Load(), ofMemory.refusals.Load(), versions.Load(), audited)
	if !contended() {
		t.Errorf("too little contention: want both types of refusal, and at least %d clusters and ledger versions", wanted)
	}
}

// A shortage counts the refusals at one limit, and closes met at the first.
type shortage struct {
	refusals atomic.Int64
	met      chan struct{}
}

func newShortage() *shortage { return &shortage{met: make(chan struct{})} }

func (s *shortage) refuse() {
	if s.refusals.Add(1) == 1 {
		close(s.met)
	}
}

// When a shard owner stops, another replica finishes its work.
func TestShardHandover(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	a := w.Start()
	w.SetUp(a, controltest.Memory(10), "h1", "h2")
	b := w.Run("b")
	defer func() {
		if err := b.Halt(); err != nil {
			t.Error(err)
		}
	}()
	reached, released := make(chan struct{}), make(chan struct{})
	var once sync.Once
	w.SetHook(func(ctx context.Context, call sim.Call, m sim.Moment) error {
		if call.Op != "CreateVM" || m != sim.After {
			return nil
		}
		once.Do(func() { close(reached) })
		select {
		case <-released:
		case <-ctx.Done():
		}
		return nil
	})
	task, err := b.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 2)) // any replica accepts requests
	if err != nil {
		t.Fatal(err)
	}
	<-reached
	w.Stop()
	close(released)
	w.Serve(b)
	w.Done(task, nil)
	w.Serve(nil) // the deferred call stops b
	w.Audit()
}

// watchLimits checks that no host or project exceeds its limit at any revision, and counts the versions
// that it has seen.
func watchLimits(w *controltest.World) (seen *atomic.Int64, stop func()) {
	seen = new(atomic.Int64)
	hosts := map[string]*model.Host{}
	all, _, err := store.Hosts.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, h := range all {
		hosts[h.ID] = h
	}
	onValue := func(key string, plain []byte) {
		switch {
		case strings.HasPrefix(key, "o/host-usages/"):
			var u model.HostUsage
			if err := json.Unmarshal(plain, &u); err != nil {
				w.T.Errorf("%s: %v", key, err)
				return
			}
			h := hosts[u.HostID]
			if h == nil {
				return
			}
			if has := h.Facts.Capacity; u.Used.Memory > has.Memory || u.Used.Disk > has.Disk || u.Used.Memory < 0 || u.Nodes < 0 {
				w.T.Errorf("host %s: got usage %+v, want between zero and %+v", h.Address, u, has)
			}
		case strings.HasPrefix(key, "o/projects/"):
			var p model.Project
			if err := json.Unmarshal(plain, &p); err != nil {
				w.T.Errorf("%s: %v", key, err)
				return
			}
			limits, err1 := quota.Parse("limits", p.ResourceTicket.Limits)
			usage, err2 := quota.Parse("usage", p.ResourceTicket.Usage)
			if err := errors.Join(err1, err2, quota.Check(limits, quota.Set{}, usage)); err != nil {
				w.T.Errorf("project %s: %v", p.Name, err)
			}
		default:
			return
		}
		seen.Add(1)
	}
	w.Witness.OnValue.Store(&onValue)
	return seen, func() { w.Witness.OnValue.Store(nil) }
}
