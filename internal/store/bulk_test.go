package store

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/test/etcdmember"
)

func TestLimitsAreMeasured(t *testing.T) {
	for _, c := range []struct {
		set        etcdmember.Member
		ops, bytes int
	}{
		{etcdmember.Member{}, 128, 1536 << 10},
		{etcdmember.Member{MaxTxnOps: 10000, MaxRequestBytes: 4 << 20}, 10000, 4 << 20},
		{etcdmember.Member{MaxTxnOps: 64, MaxRequestBytes: 1 << 20}, 64, 1 << 20},
		{etcdmember.Member{MaxTxnOps: 20000, MaxRequestBytes: 10 << 20}, embeddedTxnOps, embeddedRequestBytes},
	} {
		s := open(t, startMembers(t, 1, c.set).options(t))
		if r := s.Report(); r.MaxTxnOps != c.ops || r.MaxRequestBytes != c.bytes {
			t.Errorf("got limits of %d operations and %d bytes, want %d and %d", r.MaxTxnOps, r.MaxRequestBytes, c.ops, c.bytes)
		}
		load := noise(2600 << 10)
		_, err := s.Update(testContext(t), "", func(tx *Tx) error { return Secrets.Put(tx, secretOf("large", load)) })
		if fits := c.bytes >= 4<<20; fits && err != nil || !fits && !errors.Is(err, ErrTooLarge) {
			t.Errorf("2.6 MB with a limit of %d bytes: got error %v, want success %t", c.bytes, err, fits)
		}
	}
}

func numbered(i int) string { return fmt.Sprintf("%04d", i) }

func createMany(from, to int) func(*Tx) error {
	return func(tx *Tx) error {
		for i := from; i < to; i++ {
			if err := accounts.Create(tx, &account{ID: numbered(i), Owner: "o", Name: numbered(i), Tags: []string{numbered(i)}}); err != nil {
				return err
			}
		}
		return nil
	}
}

func TestLargeUpdateCommitsOnceWithDefaultLimits(t *testing.T) {
	s := open(t, startExternal(t, 1, 0).options(t))
	network := &lossy{KV: s.etcd.client.KV}
	s.etcd.client.KV = network
	network.lose = func(commit func() error) error { return errors.Join(commit(), errLost) }
	rev := must(t, s, createMany(0, 3000))
	// The store's own keys also advance its revision, so only the objects show the number of commits.
	stored, err := s.etcd.client.Get(testContext(t), s.etcd.prefix+"o/test-accounts/", clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		t.Fatal(err)
	}
	if stored.Count != 3000 {
		t.Fatalf("got %d keys, want 3000", stored.Count)
	}
	for _, kv := range stored.Kvs {
		if kv.Version != 1 || Revision(kv.ModRevision) != rev {
			t.Fatalf("%s: got %d writes, the last at revision %d; want one at %d", kv.Key, kv.Version, kv.ModRevision, rev)
		}
	}
	if n, _ := accounts.Count(s, Query{}); n != 3000 {
		t.Fatalf("got %d objects, want 3000", n)
	}
	must(t, s, func(tx *Tx) (err error) {
		for i := 0; i < 3000 && err == nil; i++ {
			err = accounts.Delete(tx, numbered(i))
		}
		return err
	})
	if n, _ := accounts.Count(s, Query{}); n != 0 {
		t.Errorf("got %d objects after deleting all, want 0", n)
	}
}

// A large update runs again after any change to what it has read, although its conditions are merged.
func TestLargeUpdateNoticesConflicts(t *testing.T) {
	s := open(t, startExternal(t, 1, 0).options(t))
	must(t, s, createMany(0, 300))
	readAll := func(tx *Tx) {
		for i := range 600 { // half of them do not exist
			_, _ = accounts.Get(tx, numbered(i))
			_, _ = accounts.Find(tx, "name", Key("free", numbered(i)))
		}
	}
	listAll := func(tx *Tx) {
		for i := range 600 {
			_, _, _ = accounts.List(tx, Query{Index: "tag", Value: numbered(i)})
		}
	}
	write := func(a *account) func(*Tx) error { return func(tx *Tx) error { return accounts.Put(tx, a) } }
	drop := func(id string) func(*Tx) error { return func(tx *Tx) error { return accounts.Delete(tx, id) } }
	for _, c := range []struct {
		name  string
		read  func(*Tx)
		rival func(*Tx) error
		runs  int
	}{
		{"the first changes", readAll, write(&account{ID: "0000", Owner: "o", Name: "0000", Tags: []string{"0000"}, Used: 1}), 2},
		{"the last changes", readAll, write(&account{ID: "0299", Owner: "o", Name: "0299", Tags: []string{"0299"}, Used: 1}), 2},
		{"one is deleted", readAll, drop("0150"), 2},
		{"a missing one appears", readAll, write(&account{ID: "0599", Owner: "p", Name: "a"}), 2},
		{"a free name is taken", readAll, write(&account{ID: "x", Owner: "free", Name: "0007"}), 2},
		{"a list grows", listAll, write(&account{ID: "y", Owner: "p", Name: "b", Tags: []string{"0400"}}), 2},
		{"a listed one is deleted", listAll, drop("0100"), 2},
		{"another collection changes", readAll, func(tx *Tx) error { return bookings.Put(tx, &booking{ID: "other"}) }, 1},
	} {
		runs := 0
		must(t, s, func(tx *Tx) error {
			c.read(tx)
			if runs++; runs == 1 {
				must(t, s, c.rival)
			}
			return Secrets.Put(tx, secretOf("result", c.name))
		})
		if runs != c.runs {
			t.Errorf("%s: got %d runs, want %d", c.name, runs, c.runs)
		}
	}
}

// longestPath counts operations like etcd does for its limit, and collects the keys.
func longestPath(ops []clientv3.Op, keys map[string]int) int {
	below := 0
	for _, op := range ops {
		if op.IsTxn() {
			_, then, _ := op.Txn()
			below = max(below, longestPath(then, keys))
		} else {
			keys[string(op.KeyBytes())]++
		}
	}
	return len(ops) + below
}

func TestNestKeepsEveryWriteWithinTheLimit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		limit := 64 + random.IntN(200)
		writes := make([]clientv3.Op, limit+1+random.IntN(embeddedTxnOps-limit))
		for i := range writes {
			writes[i] = clientv3.OpDelete(fmt.Sprint(i))
		}
		writes[random.IntN(len(writes))] = clientv3.OpPut("put", "")
		keys := map[string]int{}
		nested := nest(writes, limit)
		withConditions := longestPath(nested, keys) - len(nested) + limit/2
		if withConditions > limit || len(nested) > limit/2 || len(keys) != len(writes) {
			t.Fatalf("%d writes: got a path of %d operations and %d keys, want at most %d and all", len(writes), withConditions, len(keys), limit)
		}
		if !nested[len(nested)-1].IsPut() {
			t.Fatalf("%d writes: got no put on the outermost level, want one for etcd's quota", len(writes))
		}
	}
}
