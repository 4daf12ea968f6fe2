package store

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func testConflicts(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	r, start := replica(t, s)
	start()
	must(t, s, func(tx *Tx) error { return accounts.Create(tx, &account{ID: "a"}) })
	const writers, each = 8, 5
	var runs atomic.Int64
	var wg sync.WaitGroup
	for i := range writers {
		at := []*Store{s, r}[i%2]
		wg.Go(func() {
			for range each {
				_, err := at.Update(testContext(t), "", func(tx *Tx) error {
					runs.Add(1)
					a, err := accounts.Get(tx, "a")
					if err != nil {
						return err
					}
					a.Used++
					return accounts.Put(tx, a)
				})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if a, _ := accounts.Get(s, "a"); a.Used != writers*each && s.WaitFor(testContext(t), r.Revision()) == nil {
		if a, _ = accounts.Get(s, "a"); a.Used != writers*each {
			t.Fatalf("got Used %d, want %d", a.Used, writers*each)
		}
	}
	t.Logf("%d increments took %d runs", writers*each, runs.Load())
}

// reserve adds a booking to an account, within the account's limit.
func reserve(tx *Tx, acct, id string, amount int) error {
	a, err := accounts.Get(tx, acct)
	if err != nil {
		return err
	}
	if a.Used+amount > a.Limit {
		return errOverLimit
	}
	a.Used += amount
	return errors.Join(accounts.Put(tx, a), bookings.Create(tx, &booking{ID: id, Account: acct, Amount: amount}))
}

var errOverLimit = errors.New("over the limit")

func testGroupedLedger(t *testing.T, options func(testing.TB) Options) {
	for _, maxOps := range []int{0, 24} { // with 24, the queue needs several commits
		o := options(t)
		o.MaxTxnOps = maxOps
		s := open(t, o)
		r, start := replica(t, s)
		start()
		const writers, each, limit = 64, 6, 250
		must(t, s, func(tx *Tx) error { return accounts.Create(tx, &account{ID: "a", Limit: limit}) })
		if err := r.WaitFor(testContext(t), s.Revision()); err != nil {
			t.Fatal(err)
		}
		var granted, refused atomic.Int64
		var wg sync.WaitGroup
		for w := range writers {
			at := s
			if w%8 == 0 {
				at = r // another replica adds a booking to the same account
			}
			wg.Go(func() {
				for i := range each {
					_, err := at.Update(testContext(t), "a", func(tx *Tx) error {
						return reserve(tx, "a", fmt.Sprintf("%d-%d", w, i), 1)
					})
					switch {
					case err == nil:
						granted.Add(1)
					case errors.Is(err, errOverLimit):
						refused.Add(1)
					default:
						t.Error(err)
					}
				}
			})
		}
		wg.Wait()
		if err := s.WaitFor(testContext(t), r.Revision()); err != nil {
			t.Fatal(err)
		}
		a, _ := accounts.Get(s, "a")
		n, _ := bookings.Count(s, Query{Index: "account", Value: "a"})
		if granted.Load() != limit || refused.Load() != writers*each-limit || a.Used != limit || n != limit {
			t.Fatalf("got %d granted, %d refused, Used %d and %d bookings; the limit is %d",
				granted.Load(), refused.Load(), a.Used, n, limit)
		}
	}
}

// testRefusalValidated checks that an update is not refused because of stale data, but runs
// again.
func testRefusalValidated(t *testing.T, options func(testing.TB) Options) {
	for _, group := range []string{"", "g"} {
		s := open(t, options(t))
		must(t, s, func(tx *Tx) error { return accounts.Create(tx, &account{ID: "a", Limit: 1, Used: 1}) })
		runs := 0
		_, err := s.Update(testContext(t), group, func(tx *Tx) error {
			runs++
			err := reserve(tx, "a", "e", 1)
			if runs == 1 {
				// Meanwhile, another update releases what it had reserved.
				must(t, s, func(tx *Tx) error { return accounts.Put(tx, &account{ID: "a", Limit: 1}) })
			}
			return err
		})
		if err != nil || runs != 2 {
			t.Fatalf("group %q: got error %v after %d runs, want success after 2", group, err, runs)
		}
	}
}

// testPhantom deletes an account that has no bookings, while another update adds one.
func testPhantom(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	notEmpty := errors.New("not empty")
	for name, check := range map[string]func(tx *Tx) (int, error){
		"Count": func(tx *Tx) (int, error) { return bookings.Count(tx, Query{Index: "account", Value: "a"}) },
		"List": func(tx *Tx) (int, error) {
			list, _, err := bookings.List(tx, Query{Index: "account", Value: "a", Limit: 1})
			return len(list), err
		},
		"ListAll": func(tx *Tx) (int, error) {
			list, _, err := bookings.List(tx, Query{})
			return len(list), err
		},
	} {
		must(t, s, func(tx *Tx) error { return accounts.Put(tx, &account{ID: "a"}) })
		runs := 0
		_, err := s.Update(testContext(t), "", func(tx *Tx) error {
			runs++
			n, err := check(tx)
			if err != nil {
				return err
			}
			if runs == 1 {
				must(t, s, func(tx *Tx) error {
					_, err := accounts.Get(tx, "a") // protects the booking if the account is deleted first
					return errors.Join(err, bookings.Create(tx, &booking{ID: "child", Account: "a"}))
				})
			}
			if n > 0 {
				return notEmpty
			}
			return accounts.Delete(tx, "a")
		})
		if !errors.Is(err, notEmpty) || runs != 2 {
			t.Errorf("%s: got error %v after %d runs, want %v after 2", name, err, runs, notEmpty)
		}
		must(t, s, func(tx *Tx) error { return bookings.Delete(tx, "child") })
	}
	// The other way round: the account is deleted while a booking is added.
	runs := 0
	_, err := s.Update(testContext(t), "", func(tx *Tx) error {
		runs++
		_, err := accounts.Get(tx, "a")
		if runs == 1 {
			must(t, s, func(tx *Tx) error { return accounts.Delete(tx, "a") })
		}
		return errors.Join(err, bookings.Create(tx, &booking{ID: "child", Account: "a"}))
	})
	if !errors.Is(err, ErrNotFound) || runs != 2 {
		t.Errorf("booking on a deleted account: got error %v after %d runs, want ErrNotFound after 2", err, runs)
	}
}

func testReplica(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	r, start := replica(t, s)
	rev := must(t, s, func(tx *Tx) error { return accounts.Create(tx, &account{ID: "a"}) })
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := r.WaitFor(ctx, rev); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("wait for a cache that is not updated: got error %v, want DeadlineExceeded", err)
	}
	if len(r.cache.waiters) != 0 {
		t.Fatal("the cache still has a waiter that gave up")
	}
	start()
	if err := r.WaitFor(testContext(t), rev); err != nil {
		t.Fatal(err)
	}
	if _, err := accounts.Get(r, "a"); err != nil {
		t.Fatal(err)
	}
	// Wait for a revision that another user of the same etcd created.
	put, err := s.etcd.client.Put(testContext(t), "/elsewhere"+s.etcd.prefix, "x")
	if err != nil {
		t.Fatal(err)
	}
	if err := r.WaitFor(testContext(t), Revision(put.Header.Revision)); err != nil {
		t.Fatal(err)
	}
}
