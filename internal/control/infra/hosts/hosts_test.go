package hosts_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A failed registration leaves no records, so the address can be registered again.
func TestHostRegistrationFails(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	ctx := context.Background()
	before := w.Dump()
	for name, c := range map[string]struct {
		change func(*model.HostCreateSpec)
		hook   error
		code   model.Code
	}{
		"unknown address":   {func(h *model.HostCreateSpec) { h.Address = "nowhere" }, nil, model.CodeHostUnreachable},
		"down":              {func(*model.HostCreateSpec) { w.Fleet.Host("h1").SetDown(true) }, nil, model.CodeHostUnreachable},
		"wrong certificate": {func(h *model.HostCreateSpec) { h.Fingerprint = strings.Repeat("ab", 32) }, nil, model.CodeHostCertificate},
		"wrong password":    {func(*model.HostCreateSpec) { w.Fleet.Host("h1").SetPassword("secret") }, nil, model.CodeHostUnauthorized},
		"wrong driver":      {func(*model.HostCreateSpec) {}, model.Errorf(model.CodeHostDriver, "this is a web server"), model.CodeHostDriver},
		"untyped error":     {func(*model.HostCreateSpec) {}, errors.New("secret driver detail"), model.CodeInternalError},
	} {
		t.Run(name, func(t *testing.T) {
			w.Host("h1", 64*controltest.GiB, nil)
			spec := controltest.HostSpec("h1")
			c.change(&spec)
			w.SetHook(func(_ context.Context, call sim.Call, _ sim.Moment) error { return c.hook })
			task := w.Finished(s.Hosts.CreateHost(ctx, spec))
			if e := controltest.FailedStep(t, task); e.Code != c.code || strings.Contains(e.Message, "secret") {
				t.Errorf("got %+v, want %s without secrets", e, c.code)
			}
			controltest.Same(t, before, w.Dump())
			w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
			w.Host("h1", 64*controltest.GiB, nil)
			w.Done(s.Hosts.DeleteHost(ctx, w.Done(s.Hosts.CreateHost(ctx, controltest.HostSpec("h1")))))
			controltest.Same(t, before, w.Dump())
		})
	}
}

func TestHostRefusals(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	ctx := context.Background()
	w.Host("h1", 64*controltest.GiB, nil)
	w.Done(s.Hosts.CreateHost(ctx, controltest.HostSpec("h1")))
	before, tasks := w.Dump(), controltest.CountTasks(w)
	for name, c := range map[string]struct {
		change func(*model.HostCreateSpec)
		code   model.Code
	}{
		"same address":      {func(*model.HostCreateSpec) {}, model.CodeDuplicateHost},
		"unknown driver":    {func(h *model.HostCreateSpec) { h.Driver = "esx" }, model.CodeHostDriver},
		"unknown zone":      {func(h *model.HostCreateSpec) { h.Address, h.AvailabilityZone = "h2", "x" }, model.CodeAvailabilityZoneNotFound},
		"unknown tag":       {func(h *model.HostCreateSpec) { h.UsageTags = []string{"STEAM"} }, model.CodeInvalidEntity},
		"no address":        {func(h *model.HostCreateSpec) { h.Address = "" }, model.CodeInvalidEntity},
		"a URL":             {func(h *model.HostCreateSpec) { h.Address = "https://h1/elsewhere" }, model.CodeInvalidEntity},
		"a relative socket": {func(h *model.HostCreateSpec) { h.Address = "unix:lxd.socket" }, model.CodeInvalidEntity},
	} {
		spec := controltest.HostSpec("h1")
		c.change(&spec)
		_, err := s.Hosts.CreateHost(ctx, spec)
		if e := model.AsError(err); err == nil || e.Code != c.code {
			t.Errorf("%s: got %v, want %s", name, err, c.code)
		}
		controltest.Same(t, before, w.Dump())
	}
	if n := controltest.CountTasks(w); n != tasks {
		t.Errorf("got %d new tasks, want 0", n-tasks)
	}
}

// Deleting a host during its registration fails the create task without waiting for the host.
func TestHostDeletedDuringRegistration(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.Host("h1", 64*controltest.GiB, nil)
	inside := make(chan struct{})
	w.SetHook(func(ctx context.Context, call sim.Call, m sim.Moment) error {
		if call.Op == "Facts" && m == sim.After {
			close(inside)
			<-ctx.Done()
			return ctx.Err()
		}
		return nil
	})
	before := w.Dump()
	task, err := s.Hosts.CreateHost(context.Background(), controltest.HostSpec("h1"))
	if err != nil {
		t.Fatal(err)
	}
	<-inside
	w.Done(s.Hosts.DeleteHost(context.Background(), task.Entity.ID))
	if e := controltest.FailedStep(t, w.Finished(task, nil)); e.Code != model.CodeConcurrentTask {
		t.Errorf("got %+v, want ConcurrentTask", e)
	}
	w.Stop() // wait for work in flight
	controltest.Same(t, before, w.Dump())
}

// An unreachable host keeps its facts, and its Reachable condition follows the outage.
func TestHostThatStopsAnswering(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.Host("h1", 64*controltest.GiB, nil)
	id := w.Done(s.Hosts.CreateHost(context.Background(), controltest.HostSpec("h1")))
	w.Stop()
	stepper := w.Step()
	checkHost := func() *model.Host {
		t.Helper()
		stepper.Check(id)
		h, err := store.Hosts.Get(w.Store, id)
		if err != nil || len(h.Conditions) != 1 || h.State != model.HostReady || h.Facts.Capacity.Memory != 64*controltest.GiB {
			t.Fatalf("got host %+v, %v; want READY with one condition and 64 GiB", h, err)
		}
		return h
	}
	up := checkHost()
	if c := up.Conditions[0]; c.Type != "Reachable" || c.Status != "True" {
		t.Errorf("got condition %+v, want Reachable=True", c)
	}
	w.Fleet.Host("h1").SetDown(true)
	w.Clock.Advance(hosts.FactsInterval)
	down := checkHost()
	if c := down.Conditions[0]; c.Status != "False" || c.Reason != string(model.CodeHostUnreachable) || c.Message == "" || c.Time <= up.Conditions[0].Time {
		t.Errorf("got condition %+v, want False with reason HostUnreachable, a message and a later time", c)
	}
	if st, err := stepper.Status(context.Background()); err != nil || st.Status != "PARTIAL_ERROR" {
		t.Errorf("got status %+v, %v; want PARTIAL_ERROR", st, err)
	}
	w.Clock.Advance(hosts.FactsInterval)
	if c := checkHost().Conditions[0]; c.Time != down.Conditions[0].Time {
		t.Errorf("got condition time %d, want it to stay %d", c.Time, down.Conditions[0].Time)
	}
	w.Fleet.Host("h1").SetDown(false)
	if c := checkHost().Conditions[0]; c.Status != "True" || c.Message != "" {
		t.Errorf("got condition %+v, want True without a message", c)
	}
	if st, err := stepper.Status(context.Background()); err != nil || st.Status != "READY" {
		t.Errorf("got status %+v, %v; want READY", st, err)
	}
}

// An eager image is copied to every host, including one that fails at first and one added later. A
// deleted host is removed from the image's record.
func TestEagerImageFollowsHosts(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	ctx := context.Background()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	failures := make(chan struct{}, 1)
	w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if call.Op == "EnsureImage" && call.Host == "h2" && m == sim.Before {
			select {
			case failures <- struct{}{}:
				return errors.New("connection reset by peer")
			default:
			}
		}
		return nil
	})
	id := w.Done(s.Images.CreateImage(ctx, "second", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	if len(failures) != 1 {
		t.Error("the injected failure was never triggered")
	}
	has := func(hosts int) bool { return controltest.ImageOn(w, id, hosts, "100%") }
	controltest.Await(w, store.Images, "the image to reach 2 hosts", func() bool { return has(2) })
	w.Host("h3", 64*controltest.GiB, nil)
	h3 := w.Done(s.Hosts.CreateHost(ctx, controltest.HostSpec("h3")))
	controltest.Await(w, store.Images, "the image to reach 3 hosts", func() bool { return has(3) })
	w.Done(s.Hosts.DeleteHost(ctx, h3))
	if !has(2) {
		t.Error("the image still lists the deleted host")
	}
	if err := w.Files.Delete(id); err != nil { // a missing file must not block the deletion
		t.Fatal(err)
	}
	w.Done(s.Images.DeleteImage(ctx, id))
	for _, h := range []string{"h1", "h2"} {
		for _, left := range w.Fleet.Host(h).Images() {
			if left == id {
				t.Errorf("host %s still has the image", h)
			}
		}
	}
}
