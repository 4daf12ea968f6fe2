package store

import (
	"context"
	"errors"
	"testing"
	"time"
)

// presence is a leased object.
type presence struct {
	ID string
	N  int
}

var presences = NewCollection("test-presences", Schema[presence]{ID: func(p *presence) string { return p.ID }, Leased: true})

func present(x *Session, id string, n int) func(*Tx) error {
	return func(tx *Tx) error {
		tx.Under(x)
		return presences.Put(tx, &presence{id, n})
	}
}

// waitDeleted waits until the leased object with this id is deleted.
func waitDeleted(t *testing.T, s *Store, id string) {
	t.Helper()
	changes := presences.Watch(testContext(t), s, WatchOptions{ID: id})
	if _, err := presences.Get(s, id); errors.Is(err, ErrNotFound) {
		return
	}
	for e := range changes {
		if e.New == nil {
			return
		}
	}
	t.Fatalf("timed out waiting for the deletion of %s", id)
}

func testSession(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	ctx := testContext(t)
	x, err := s.OpenSession(ctx, "me", 5*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	for n := range 2 {
		if _, err := s.Update(ctx, "", present(x, "me", n)); err != nil {
			t.Fatal(err)
		}
	}
	if p, err := presences.Get(s, "me"); err != nil || p.N != 1 {
		t.Fatalf("got %+v, error %v; want N 1", p, err)
	}
	if _, err := s.Update(ctx, "", func(tx *Tx) error { return presences.Put(tx, &presence{ID: "other"}) }); err == nil {
		t.Error("a leased object was written without a session, want an error")
	}
	o, err := x.Campaign(ctx, "shard", "me")
	if err != nil {
		t.Fatal(err)
	}

	// A new process with the same id ends the previous session at once.
	y := openSession(t, s, "me", 5*time.Second)
	if _, err := s.Fenced(o).Update(ctx, "", func(tx *Tx) error { return accounts.Create(tx, &account{ID: "late"}) }); !errors.Is(err, ErrFenced) {
		t.Errorf("write by the previous process: got error %v, want ErrFenced", err)
	}
	if _, err := s.Update(ctx, "", present(x, "me", 2)); !errors.Is(err, errSessionEnded) {
		t.Errorf("leased object of an ended session: got error %v, want %v", err, errSessionEnded)
	}
	waitDeleted(t, s, "me")
	if err := x.Close(ctx); err != nil {
		t.Error(err)
	}
	if _, err := x.Campaign(ctx, "shard", "me"); !errors.Is(err, errSessionEnded) {
		t.Errorf("campaign in an ended session: got error %v, want %v", err, errSessionEnded)
	}

	// Closing a session ends its ownerships and its objects.
	if _, err := y.Campaign(ctx, "shard", "me"); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Update(ctx, "", present(y, "me", 1)); err != nil {
		t.Fatal(err)
	}
	if err := y.Close(ctx); err != nil {
		t.Fatal(err)
	}
	wait(t, "the end of the session", y.Done())
	waitDeleted(t, s, "me")
	if _, err := campaign(ctx, t, s, "shard", "another"); err != nil {
		t.Fatal(err)
	}
}

// TestLostOwnershipFailsOnlyItsUpdates checks a group of updates with different owners. If one ownership is
// lost, only its updates fail, and the others do not see their writes.
func TestLostOwnershipFailsOnlyItsUpdates(t *testing.T) {
	s := open(t, embedded(t))
	ctx := testContext(t)
	kept, err1 := campaign(ctx, t, s, "a", "one")
	lost, err2 := campaign(ctx, t, s, "b", "one")
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	put(t, s, "sum", 0)
	if err := lost.Resign(ctx); err != nil {
		t.Fatal(err)
	}
	// All four are in the queue before the first commits.
	add := func(n int) func(*Tx) error {
		return func(tx *Tx) error {
			a, err := accounts.Get(tx, "sum")
			if err != nil {
				return err
			}
			a.Limit += n
			return accounts.Put(tx, a)
		}
	}
	began, hold := make(chan struct{}), make(chan struct{})
	errs := make(chan error, 1)
	go func() {
		first := true
		_, err := s.Update(ctx, "g", func(*Tx) error {
			if first {
				first = false
				close(began)
				<-hold
			}
			return nil
		})
		errs <- err
	}()
	<-began
	results := make([]chan error, 4)
	for i, fence := range []*Ownership{kept, lost, nil, lost} {
		results[i] = make(chan error, 1)
		queued := s.committer.queued("g")
		go func() {
			_, err := s.committer.update(ctx, "g", fence, add(1<<i))
			results[i] <- err
		}()
		tick := time.NewTicker(time.Millisecond)
		for s.committer.queued("g") == queued && ctx.Err() == nil {
			<-tick.C
		}
		tick.Stop()
	}
	close(hold)
	if err := <-errs; err != nil {
		t.Fatal(err)
	}
	for i, want := range []error{nil, ErrFenced, nil, ErrFenced} {
		if err := <-results[i]; !errors.Is(err, want) {
			t.Errorf("update %d: got error %v, want %v", i, err, want)
		}
	}
	if a, err := accounts.Get(s, "sum"); err != nil || a.Limit != 1<<0+1<<2 {
		t.Errorf("got %+v, error %v; want limit %d", a, err, 1<<0+1<<2)
	}
}

// queued returns the number of waiting updates in a group.
func (c *committer) queued(name string) int {
	c.life.mu.Lock()
	defer c.life.mu.Unlock()
	if g := c.groups[name]; g != nil {
		return len(g.queue)
	}
	return 0
}

// lateContext calls delay before it returns its channel.
type lateContext struct {
	context.Context
	delay func()
}

func (c lateContext) Done() <-chan struct{} {
	c.delay()
	return c.Context.Done()
}

// TestSync checks that reads after Sync show what another replica has committed, and that Sync
// fails if etcd does not answer.
func TestSync(t *testing.T) {
	x := startExternal(t, 1, 0)
	writer, reader := open(t, x.options(t)), (*Store)(nil)
	o := x.options(t)
	o.Prefix, o.Sealer = writer.etcd.prefix, writer.keys.sealer
	reader = open(t, o)
	for n := range 50 {
		put(t, writer, "a", n)
		if err := reader.Sync(testContext(t)); err != nil {
			t.Fatal(err)
		}
		if a, err := accounts.Get(reader, "a"); err != nil || a.Used != n {
			t.Fatalf("after write %d: got %+v, error %v from the other replica", n, a, err)
		}
	}
	brief, cancel := context.WithCancel(t.Context())
	cancel()
	// A caller that is descheduled finds that etcd has answered too.
	late := lateContext{brief, func() { _ = reader.Sync(testContext(t)) }}
	for range 20 {
		if err := reader.Sync(late); !errors.Is(err, context.Canceled) {
			t.Fatalf("cancelled Sync: got error %v, want Canceled", err)
		}
	}
	if err := x.members[0].process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := reader.Sync(testContext(t)); err == nil {
		t.Error("Sync succeeded with a dead etcd, want an error")
	}
}
