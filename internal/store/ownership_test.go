package store

import (
	"context"
	"crypto/rand"
	"errors"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func wait(t *testing.T, what string, ch <-chan struct{}) {
	t.Helper()
	select {
	case <-ch:
	case <-testContext(t).Done():
		t.Fatalf("timed out after 60s waiting for %s", what)
	}
}

// openSession opens a session and closes it when the test ends.
func openSession(t testing.TB, s *Store, id string, ttl time.Duration) *Session {
	t.Helper()
	x, err := s.OpenSession(testContext(t), id, ttl)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := x.Close(context.Background()); err != nil && s.life.ctx.Err() == nil {
			t.Errorf("closing the session: %v", err)
		}
	})
	return x
}

// campaign campaigns in a new session.
func campaign(ctx context.Context, t testing.TB, s *Store, name, id string) (*Ownership, error) {
	t.Helper()
	return openSession(t, s, rand.Text(), 5*time.Second).Campaign(ctx, name, id)
}

func testOwnership(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	ctx := testContext(t)
	first, err := campaign(ctx, t, s, "shard", "one")
	if err != nil {
		t.Fatal(err)
	}
	// Another name can have another owner, and a campaign can be cancelled.
	other, err := campaign(ctx, t, s, "other", "one")
	if err != nil {
		t.Fatal(err)
	}
	soon, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
	defer cancel()
	if _, err := campaign(soon, t, s, "shard", "two"); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("campaign for an owned name: got error %v, want DeadlineExceeded", err)
	}

	write := func(id string) func(tx *Tx) error {
		return func(tx *Tx) error { return accounts.Create(tx, &account{ID: id}) }
	}
	for _, group := range []string{"", "g"} {
		if _, err := s.Fenced(first).Update(ctx, group, write("by the first "+group)); err != nil {
			t.Fatal(err)
		}
	}
	won := make(chan *Ownership)
	two := openSession(t, s, "two", 5*time.Second)
	campaignTwo := func() {
		o, err := two.Campaign(ctx, "shard", "two")
		if err != nil {
			t.Error(err)
		}
		won <- o
	}
	go campaignTwo()
	start := time.Now()
	if err := first.Resign(ctx); err != nil {
		t.Fatal(err)
	}
	wait(t, "the end of the first ownership", first.Done())
	second := <-won
	t.Logf("a new owner took over %v after the resignation", time.Since(start).Round(time.Millisecond))

	// The first session has lost ownership, so its updates return ErrFenced even if their function fails.
	for _, group := range []string{"", "g"} {
		if _, err := s.Fenced(first).Update(ctx, group, write("too late")); !errors.Is(err, ErrFenced) {
			t.Fatalf("write without ownership: got error %v, want ErrFenced", err)
		}
		_, err := s.Fenced(first).Update(ctx, group, func(*Tx) error { return errOverLimit })
		if !errors.Is(err, ErrFenced) {
			t.Fatalf("refusal without ownership: got error %v, want ErrFenced", err)
		}
	}
	if _, err := accounts.Get(s, "too late"); !errors.Is(err, ErrNotFound) {
		t.Fatalf("object written without ownership: got error %v, want ErrNotFound", err)
	}
	if _, err := s.Fenced(second).Update(ctx, "", write("by the second")); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Fenced(other).Update(ctx, "", write("by the other")); err != nil {
		t.Fatal(err)
	}

	// The second stops without resigning, like a killed process, so its lease must expire.
	three := openSession(t, s, "three", 5*time.Second)
	go func() {
		o, err := three.Campaign(ctx, "shard", "three")
		if err != nil {
			t.Error(err)
		}
		won <- o
	}()
	start = time.Now()
	two.lease.Orphan()
	third := <-won
	t.Logf("a new owner took over %v after the previous one died", time.Since(start).Round(time.Millisecond))
	if _, err := s.Fenced(second).Update(ctx, "", write("by a dead owner")); !errors.Is(err, ErrFenced) {
		t.Fatalf("write by a dead owner: got error %v, want ErrFenced", err)
	}
	if _, err := s.Fenced(third).Update(ctx, "", write("by the third")); err != nil {
		t.Fatal(err)
	}
}

// TestOwnershipKeyDeleted checks that an update fails if the ownership's key is deleted while it
// runs.
func TestOwnershipKeyDeleted(t *testing.T) {
	s := open(t, embedded(t))
	ctx := testContext(t)
	o, err := campaign(ctx, t, s, "shard", "one")
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.Fenced(o).Update(ctx, "", func(tx *Tx) error {
		if _, err := s.etcd.client.Delete(ctx, o.key); err != nil {
			return err
		}
		return accounts.Create(tx, &account{ID: "a"})
	})
	if !errors.Is(err, ErrFenced) {
		t.Fatalf("got error %v, want ErrFenced", err)
	}
}

// TestOwnershipAfterCrash checks that a restarted process does not wait for its previous lease.
func TestOwnershipAfterCrash(t *testing.T) {
	o := embedded(t)
	s := open(t, o)
	x, err := s.OpenSession(testContext(t), "me", time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := x.Campaign(testContext(t), "shard", "one"); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Update(testContext(t), "", present(x, "me", 1)); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = open(t, o)
	resp, err := s.etcd.client.Get(testContext(t), s.etcd.prefix+"l/", clientv3.WithPrefix())
	if err != nil || len(resp.Kvs) != 0 {
		t.Fatalf("got ownership keys %v, error %v; want none", resp, err)
	}
	if left, _, err := presences.List(s, Query{}); err != nil || len(left) > 0 {
		t.Fatalf("got leased objects %v, error %v; want none", left, err)
	}
	if _, err := campaign(testContext(t), t, s, "shard", "two"); err != nil {
		t.Fatal(err)
	}
}

// lateWrites cancels a caller during its Put. If that ends the request, the write still arrives later, as it can in etcd.
type lateWrites struct {
	clientv3.KV
	cancelCaller, arrive func()
}

func (l *lateWrites) Put(ctx context.Context, key, value string, options ...clientv3.OpOption) (*clientv3.PutResponse, error) {
	l.cancelCaller()
	if ctx.Err() == nil {
		return l.KV.Put(ctx, key, value, options...)
	}

	l.arrive = func() { _, _ = l.KV.Put(context.WithoutCancel(ctx), key, value, options...) }
	return nil, ctx.Err()
}

func TestCancelledCampaignLeavesTheQueue(t *testing.T) {
	s := open(t, embedded(t))
	session := openSession(t, s, "one", 5*time.Second)
	ctx, cancel := context.WithCancel(testContext(t))
	defer cancel()

	late := &lateWrites{session.etcd.client.KV, cancel, func() {}}
	cancelled := &Session{etcd: &backend{client: &clientv3.Client{KV: late}}, lease: session.lease}
	if _, err := cancelled.acquire(ctx, "/queue/", "one"); err == nil {
		t.Fatal("got the ownership, want the cancellation")
	}
	late.arrive()

	queue, err := late.Get(testContext(t), "/queue/", clientv3.WithPrefix())
	if err != nil || queue.Count != 0 {
		t.Errorf("got the queue %v, error %v; want an empty one", queue, err)
	}
}
