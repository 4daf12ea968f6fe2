package controltest

import (
	"context"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/store"
)

// Stepper is a controller that reconciles only what the test asks it to.
type Stepper struct {
	*control.Controller
	*reconcile.Manual
	w *World
}

// Step returns a Stepper that owns all shards until the test ends.
func (w *World) Step() *Stepper {
	w.T.Helper()
	ctx := context.Background()
	session, err := w.Store.OpenSession(ctx, "stepper", 5*time.Second)
	if err != nil {
		w.T.Fatal(err)
	}
	w.T.Cleanup(func() {
		if err := session.Close(ctx); err != nil {
			w.T.Error(err)
		}
	})
	owner, err := session.Campaign(ctx, "stepper", "stepper")
	if err != nil {
		w.T.Fatal(err)
	}
	c := w.Controller("stepper")
	w.T.Cleanup(c.Sessions.Close)
	return &Stepper{Controller: c, Manual: c.Replicas.NewManual(owner), w: w}
}

// Check checks the health of a host, and updates the placement fleet.
func (s *Stepper) Check(hostID string) {
	s.w.T.Helper()
	if _, err := s.Reconcile(context.Background(), hosts.Noun, hostID); err != nil {
		s.w.T.Fatal(err)
	}
	if err := s.Ledger.Refresh(); err != nil {
		s.w.T.Fatal(err)
	}
}

// Silence takes a host down and checks it.
func (s *Stepper) Silence(name, id string) {
	s.w.T.Helper()
	s.w.Fleet.Host(name).SetDown(true)
	s.Check(id)
	if h, err := store.Hosts.Get(s.w.Store, id); err != nil || h.Answers() {
		s.w.T.Fatalf("got host %+v, %v; want one that does not answer", h, err)
	}
}

// Serve reconciles like a replica until the test ends.
func (s *Stepper) Serve() {
	ctx, cancel := context.WithCancel(context.Background())
	wait := s.Manual.Serve(ctx)
	s.w.T.Cleanup(func() { cancel(); wait() })
}
