package store

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// show formats an event as "id:old>new" with the accounts' Used, or "-" for no account.
func show(e Event[account]) string {
	used := func(a *account) string {
		if a == nil {
			return "-"
		}
		return fmt.Sprint(a.Used)
	}
	return e.ID + ":" + used(e.Old) + ">" + used(e.New)
}

// expect checks the next events.
func expect(t *testing.T, next func() (Event[account], bool), want ...string) {
	t.Helper()
	for i, w := range want {
		e, ok := next()
		if !ok {
			t.Fatalf("the watch ended before event %d, want %s", i, w)
		}
		if got := show(e); got != w {
			t.Fatalf("event %d: got %s, want %s", i, got, w)
		}
	}
}

func pull(t *testing.T, seq iter.Seq[Event[account]]) func() (Event[account], bool) {
	next, stop := iter.Pull(seq)
	t.Cleanup(stop)
	return next
}

func put(t *testing.T, s *Store, id string, used int) Revision {
	return must(t, s, func(tx *Tx) error { return accounts.Put(tx, &account{ID: id, Used: used}) })
}

func remove(t *testing.T, s *Store, id string) Revision {
	return must(t, s, func(tx *Tx) error { return accounts.Delete(tx, id) })
}

func testWatch(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	put(t, s, "b", 1)
	put(t, s, "a", 2)
	ctx, cancel := context.WithCancel(testContext(t))
	defer cancel()
	all := pull(t, accounts.Watch(ctx, s, WatchOptions{Present: true}))
	fromNow := pull(t, accounts.Watch(ctx, s, WatchOptions{}))
	only := pull(t, accounts.Watch(ctx, s, WatchOptions{ID: "b", Present: true}))
	expect(t, all, "a:->2", "b:->1")
	must(t, s, func(tx *Tx) error { return bookings.Put(tx, &booking{ID: "another collection"}) })
	rev := put(t, s, "b", 3)
	e, _ := fromNow()
	if show(e) != "b:1>3" || e.Revision != rev {
		t.Fatalf("got event %s at revision %d, want b:1>3 at %d", show(e), e.Revision, rev)
	}
	expect(t, all, "b:1>3")
	remove(t, s, "a")
	put(t, s, "c", 4)
	expect(t, fromNow, "a:2>-", "c:->4")
	expect(t, all, "a:2>-", "c:->4")
	expect(t, only, "b:->3")
	cancel()
	if e, ok := all(); ok {
		t.Fatalf("got event %s after the context ended, want none", show(e))
	}
}

// testWatchSlow checks that a slow watcher blocks nobody, and then gets the latest state of each
// object once.
func testWatchSlow(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	put(t, s, "kept", 0)
	put(t, s, "gone", 0)
	put(t, s, "remade", 1)
	next := pull(t, accounts.Watch(testContext(t), s, WatchOptions{}))
	for i := range 50 {
		put(t, s, "kept", i+1)
	}
	put(t, s, "gone", 1)
	remove(t, s, "gone")
	put(t, s, "unseen", 1)
	remove(t, s, "unseen")
	remove(t, s, "remade")
	put(t, s, "remade", 2)
	put(t, s, "last", 1)
	expect(t, next, "kept:0>50", "gone:0>-", "remade:1>2", "last:->1")
}

// testWatchCompacted checks that a replica reads everything again if etcd has compacted the
// changes it missed, and that its watchers miss nothing.
func testWatchCompacted(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	put(t, s, "same", 1)
	put(t, s, "changed", 1)
	put(t, s, "gone", 1)
	r, start := replica(t, s)
	next := pull(t, accounts.Watch(testContext(t), r, WatchOptions{}))
	put(t, s, "changed", 2)
	remove(t, s, "gone")
	rev := put(t, s, "new", 3)
	if _, err := s.etcd.client.Compact(testContext(t), int64(rev), clientv3.WithCompactPhysical()); err != nil {
		t.Fatal(err)
	}
	if _, err := s.etcd.client.Get(testContext(t), "x", clientv3.WithRev(int64(r.Revision()))); err == nil {
		t.Fatal("the old revision still exists, want it compacted")
	}
	start()
	if err := r.WaitFor(testContext(t), rev); err != nil {
		t.Fatal(err)
	}
	expect(t, next, "gone:1>-", "changed:1>2", "new:->3")
	list, _, err := accounts.List(r, Query{})
	if err != nil || ids(list) != "changed new same" {
		t.Fatalf("after loading again: got %q, error %v; want changed new same", ids(list), err)
	}
	put(t, s, "new", 4)
	expect(t, next, "new:3>4")
}

// TestUndecodable checks that the store fails when it reads an invalid value, and that Open
// does too.
func TestUndecodable(t *testing.T) {
	for name, value := range map[string]func(s *Store, key string) ([]byte, error){
		"garbage": func(*Store, string) ([]byte, error) { return []byte("garbage"), nil },
		"moved": func(s *Store, key string) ([]byte, error) {
			return seal(s.keys.sealer, key+"x", 1, []byte(`{"ID":"a"}`))
		},
		"newer":    func(s *Store, key string) ([]byte, error) { return seal(s.keys.sealer, key, 3, []byte(`{"ID":"a"}`)) },
		"not JSON": func(s *Store, key string) ([]byte, error) { return seal(s.keys.sealer, key, 2, []byte(`{`)) },
	} {
		t.Run(name, func(t *testing.T) {
			o := embedded(t)
			s := open(t, o)
			key := "o/test-accounts/a"
			raw, err := value(s, key)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := s.etcd.client.Put(testContext(t), s.etcd.prefix+key, string(raw)); err != nil {
				t.Fatal(err)
			}
			select {
			case err = <-s.Failed():
			case <-testContext(t).Done():
				t.Fatal("timed out after 60s waiting for the store to fail")
			}
			if _, err2 := s.Update(testContext(t), "", func(*Tx) error { return nil }); !errors.Is(err2, err) {
				t.Errorf("update after the failure: got error %v, want %v", err2, err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if _, err := Open(testContext(t), o); err == nil {
				t.Fatal("opened a store with an invalid value, want an error")
			} else {
				t.Log(err)
			}
		})
	}
}

// TestOlderSubnet reads a subnet from schema version 1, where portGroups was a list.
func TestOlderSubnet(t *testing.T) {
	o := embedded(t)
	s := open(t, o)
	const key = "o/subnets/a"
	raw, err := seal(s.keys.sealer, key, 1, []byte(`{"id":"a","name":"net","portGroups":["br0","br1"]}`))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.etcd.client.Put(testContext(t), s.etcd.prefix+key, string(raw)); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = open(t, o)
	list, _, err := Subnets.List(s, Query{Index: "portGroup", Value: "br1"})
	if err != nil || len(list) != 1 || list[0].Name != "net" || len(list[0].PortGroups.Names) != 2 {
		t.Errorf("got %+v, error %v; want the upgraded subnet", list, err)
	}
}

// TestOlderVersion checks that old values are upgraded when they are read and written in the new
// format, and that collections of a newer version remain unchanged.
func TestOlderVersion(t *testing.T) {
	o := embedded(t)
	s := open(t, o)
	for key, plain := range map[string]string{"o/test-accounts/a": `{"ID":"a","Holder":"o"}`, "o/from-the-future/x": `{}`} {
		raw, err := seal(s.keys.sealer, key, 1, []byte(plain))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.etcd.client.Put(testContext(t), s.etcd.prefix+key, string(raw)); err != nil {
			t.Fatal(err)
		}
	}
	put(t, s, "z", 1)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = open(t, o)
	if list, _, err := accounts.List(s, Query{Index: "owner", Value: "o"}); err != nil || ids(list) != "a" {
		t.Fatalf("old value: got %q, error %v; want a", ids(list), err)
	}
	must(t, s, func(tx *Tx) error {
		a, err := accounts.Get(tx, "a")
		if err != nil {
			return err
		}
		a.Used = 7
		return accounts.Put(tx, a)
	})
	resp, err := s.etcd.client.Get(testContext(t), s.etcd.prefix+"o/test-accounts/a")
	if err != nil {
		t.Fatal(err)
	}
	if version, _, err := unseal(s.keys.sealer, "o/test-accounts/a", resp.Kvs[0].Value); err != nil || version != 2 {
		t.Fatalf("rewritten value: got schema version %d, error %v; want 2", version, err)
	}
	resp, err = s.etcd.client.Get(testContext(t), s.etcd.prefix+"o/from-the-future/x")
	if err != nil || len(resp.Kvs) != 1 {
		t.Fatalf("object of an unknown collection: got %v, error %v; want it unchanged", resp, err)
	}
}
