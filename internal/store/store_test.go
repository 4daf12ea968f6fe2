package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// account and booking model a ledger: bookings count against the limit of their account.
type account struct {
	ID    string
	Owner string
	Name  string
	Tags  []string
	Limit int
	Used  int
}

type booking struct {
	ID      string
	Account string
	Amount  int
}

var (
	accounts = NewCollection("test-accounts", Schema[account]{
		ID:      func(a *account) string { return a.ID },
		Version: 2,
		Unique:  map[string]func(*account) string{"name": func(a *account) string { return Key(a.Owner, a.Name) }},
		Index: map[string]func(*account) []string{
			"owner": func(a *account) []string { return []string{a.Owner} },
			"tag":   func(a *account) []string { return a.Tags },
		},
		Upgrade: func(version int, raw []byte) ([]byte, error) {
			return []byte(strings.Replace(string(raw), `"Holder"`, `"Owner"`, 1)), nil
		},
	})
	bookings = NewCollection("test-bookings", Schema[booking]{
		ID: func(e *booking) string { return e.ID },
		Index: map[string]func(*booking) []string{
			"account": func(e *booking) []string { return []string{e.Account} },
		},
	})
)

func testLogger(t testing.TB) *slog.Logger {
	if testing.Verbose() {
		return slog.New(slog.NewTextHandler(t.Output(), nil))
	}
	return nil
}

func testContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 60*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// embedded returns options for a new embedded store.
func embedded(t testing.TB) Options {
	dir := t.TempDir()
	return Options{DataDir: dir, Sealer: keyFile(t, filepath.Join(dir, "key")), UnsafeNoFsync: true, Logger: testLogger(t), MinFree: 1}
}

func keyFile(t testing.TB, path string) *FileSealer {
	t.Helper()
	f, err := NewFileSealer(path)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func open(t testing.TB, o Options) *Store {
	t.Helper()
	s, err := Open(testContext(t), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Errorf("Close: %v", err)
		}
	})
	return s
}

// replica returns a second store on the etcd of s, like that of another process with an
// external etcd. Its cache is not updated until start is called.
func replica(t testing.TB, s *Store) (r *Store, start func()) {
	t.Helper()
	r = newStore(Options{Logger: s.log, Sealer: s.keys.sealer, Prefix: s.etcd.prefix, MaxTxnOps: s.etcd.maxOps, Release: s.guard.release})
	r.etcd.client, r.etcd.maxBytes = s.etcd.client, s.etcd.maxBytes
	if err := r.prepare(testContext(t)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.life.cancel(ErrClosed); r.life.background.Wait() })
	return r, func() { r.life.background.Go(r.reflector.run) }
}

// must runs an update and fails the test if the update fails.
func must(t testing.TB, s *Store, fn func(tx *Tx) error) Revision {
	t.Helper()
	rev, err := s.Update(testContext(t), "", fn)
	if err != nil {
		t.Fatal(err)
	}
	return rev
}

// TestConformance runs the same suite with an embedded and with an external etcd.
func TestConformance(t *testing.T) {
	suite := []struct {
		name string
		test func(*testing.T, func(testing.TB) Options)
	}{
		{"CRUD", testCRUD},
		{"Unique", testUnique},
		{"UniqueConcurrent", testUniqueConcurrent},
		{"Paging", testPaging},
		{"Index", testIndex},
		{"Overlay", testOverlay},
		{"Conflicts", testConflicts},
		{"GroupedLedger", testGroupedLedger},
		{"RefusalValidated", testRefusalValidated},
		{"Phantom", testPhantom},
		{"Watch", testWatch},
		{"WatchSlow", testWatchSlow},
		{"WatchCompacted", testWatchCompacted},
		{"Replica", testReplica},
		{"Ownership", testOwnership},
		{"Session", testSession},
		{"Restore", testRestore},
		{"Rotation", testRotation},
	}
	engines := []struct {
		name    string
		options func(*testing.T) func(testing.TB) Options
	}{
		{"embedded", func(*testing.T) func(testing.TB) Options { return embedded }},
		{"external", func(t *testing.T) func(testing.TB) Options { return startExternal(t, 1, 0).options }},
		{"external3", func(t *testing.T) func(testing.TB) Options { return startExternal(t, 3, 0).options }},
	}
	for _, e := range engines {
		t.Run(e.name, func(t *testing.T) {
			options := e.options(t)
			for _, c := range suite {
				t.Run(c.name, func(t *testing.T) { c.test(t, options) })
			}
		})
	}
}

func testCRUD(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	if _, err := accounts.Get(s, "a"); !errors.Is(err, ErrNotFound) {
		t.Fatalf("Get of a missing object: got error %v, want ErrNotFound", err)
	}
	rev := must(t, s, func(tx *Tx) error { return accounts.Create(tx, &account{ID: "a", Limit: 1}) })
	if got, err := accounts.Get(s, "a"); err != nil || got.Limit != 1 {
		t.Fatalf("after Create: got %+v, error %v; want limit 1", got, err)
	}
	_, err := s.Update(testContext(t), "", func(tx *Tx) error { return accounts.Create(tx, &account{ID: "a"}) })
	if !errors.Is(err, ErrExists) {
		t.Fatalf("second Create: got error %v, want ErrExists", err)
	}
	rev2 := must(t, s, func(tx *Tx) error {
		a, err := accounts.Get(tx, "a")
		if err != nil {
			return err
		}
		a.Limit = 2
		return accounts.Put(tx, a)
	})
	if rev2 <= rev || s.Revision() < rev2 {
		t.Fatalf("got revisions %d, then %d, and the cache at %d; want them to grow", rev, rev2, s.Revision())
	}
	if got, _ := accounts.Get(s, "a"); got.Limit != 2 {
		t.Fatalf("after Put: got %+v, want limit 2", got)
	}
	must(t, s, func(tx *Tx) error { return accounts.Delete(tx, "a") })
	if _, err := accounts.Get(s, "a"); !errors.Is(err, ErrNotFound) {
		t.Fatalf("after Delete: got error %v, want ErrNotFound", err)
	}
	_, err = s.Update(testContext(t), "", func(tx *Tx) error { return accounts.Delete(tx, "a") })
	if !errors.Is(err, ErrNotFound) {
		t.Fatalf("second Delete: got error %v, want ErrNotFound", err)
	}
	// If the function fails, its writes are discarded.
	boom := errors.New("boom")
	_, err = s.Update(testContext(t), "", func(tx *Tx) error {
		return errors.Join(accounts.Create(tx, &account{ID: "b"}), boom)
	})
	if _, gone := accounts.Get(s, "b"); !errors.Is(err, boom) || !errors.Is(gone, ErrNotFound) {
		t.Fatalf("got error %v from a failed update, and %v for the object it created; want boom and ErrNotFound", err, gone)
	}
	if _, err := s.Update(testContext(t), "", func(tx *Tx) error { return accounts.Put(tx, &account{}) }); err == nil {
		t.Fatal("Put stored an object without an id, want an error")
	}
	if _, _, err := accounts.List(s, Query{Index: "nonsense"}); err == nil {
		t.Fatal("List accepted an unknown index, want an error")
	}
	if _, err := accounts.Find(s, "nonsense", ""); err == nil || errors.Is(err, ErrNotFound) {
		t.Fatalf("Find with an unknown unique key: got error %v, want another one", err)
	}
}

func testUnique(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	must(t, s, func(tx *Tx) error { return accounts.Create(tx, &account{ID: "1", Owner: "o", Name: "x"}) })
	_, err := s.Update(testContext(t), "", func(tx *Tx) error {
		return accounts.Create(tx, &account{ID: "2", Owner: "o", Name: "x"})
	})
	taken, ok := errors.AsType[*TakenError](err)
	if !ok || *taken != (TakenError{"test-accounts", "name", "o/x", "1"}) {
		t.Fatalf("second account with the same name: got error %v, want a TakenError", err)
	}
	// The same name is free under another owner, and key parts with slashes are not confused.
	must(t, s, func(tx *Tx) error { return accounts.Create(tx, &account{ID: "3", Owner: "o/x", Name: "x"}) })
	must(t, s, func(tx *Tx) error { return accounts.Create(tx, &account{ID: "4", Owner: "o", Name: "x/x"}) })
	if a, err := accounts.Find(s, "name", Key("o", "x/x")); err != nil || a.ID != "4" {
		t.Fatalf("Find: got %v, error %v; want account 4", a, err)
	}
	// Two accounts swap their names in one update.
	must(t, s, func(tx *Tx) error {
		a, err1 := accounts.Get(tx, "1")
		b, err2 := accounts.Get(tx, "4")
		a.Name, b.Name = "parked", "x"
		err3 := accounts.Put(tx, a)
		err4 := accounts.Put(tx, b)
		a.Name = "x/x"
		return errors.Join(err1, err2, err3, err4, accounts.Put(tx, a))
	})
	for id, name := range map[string]string{"1": "x/x", "4": "x"} {
		if a, err := accounts.Find(s, "name", Key("o", name)); err != nil || a.ID != id {
			t.Fatalf("after the swap: got holder %[2]v of name %[1]s, error %[3]v", name, a, err)
		}
	}
	must(t, s, func(tx *Tx) error { return accounts.Delete(tx, "1") })
	must(t, s, func(tx *Tx) error { return accounts.Create(tx, &account{ID: "5", Owner: "o", Name: "x/x"}) })
	must(t, s, func(tx *Tx) error {
		return errors.Join(accounts.Delete(tx, "5"), accounts.Create(tx, &account{ID: "6", Owner: "o", Name: "x/x"}))
	})
	must(t, s, func(tx *Tx) error {
		if a, err := accounts.Find(tx, "name", Key("o", "x/x")); err != nil || a.ID != "6" {
			return fmt.Errorf("Find with a Tx: got %v, error %w; want account 6", a, err)
		}
		return nil
	})
	if _, err := accounts.Find(s, "name", Key("o", "parked")); !errors.Is(err, ErrNotFound) {
		t.Fatalf("Find a name that was used only within an update: got error %v, want ErrNotFound", err)
	}
}

func testUniqueConcurrent(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	for round := range 5 {
		var wins, lost atomic.Int64
		var wg sync.WaitGroup
		for i := range 16 {
			wg.Go(func() {
				group := ""
				if i%2 == 0 {
					group = "g"
				}
				_, err := s.Update(testContext(t), group, func(tx *Tx) error {
					return accounts.Create(tx, &account{ID: fmt.Sprintf("%d-%d", round, i), Owner: "o", Name: fmt.Sprint(round)})
				})
				if _, ok := errors.AsType[*TakenError](err); ok {
					lost.Add(1)
				} else if err == nil {
					wins.Add(1)
				} else {
					t.Errorf("create: %v", err)
				}
			})
		}
		wg.Wait()
		if wins.Load() != 1 || lost.Load() != 15 {
			t.Fatalf("got %d accounts with the same name created and %d refused, want 1 and 15", wins.Load(), lost.Load())
		}
	}
}

func testPaging(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	const n = 25
	must(t, s, func(tx *Tx) error {
		var errs error
		for i := range n {
			errs = errors.Join(errs, accounts.Create(tx, &account{ID: fmt.Sprintf("%03d", 2*i), Owner: "o", Name: fmt.Sprint(i)}))
		}
		return errs
	})
	// Between the first two pages, delete the object that the token names, and create one
	// object before and one after it.
	seen := map[string]int{}
	q := Query{Index: "owner", Value: "o", Limit: 10}
	for pages := 0; ; pages++ {
		page, next, err := accounts.List(s, q)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range page {
			seen[a.ID]++
		}
		if next == "" {
			if pages != 2 {
				t.Fatalf("got %d pages, want 3", pages+1)
			}
			break
		}
		q.After = next
		if pages == 0 {
			must(t, s, func(tx *Tx) error {
				return errors.Join(accounts.Delete(tx, next),
					accounts.Create(tx, &account{ID: "001", Owner: "o", Name: "before"}),
					accounts.Create(tx, &account{ID: "031", Owner: "o", Name: "behind"}))
			})
		}
	}
	for i := range n {
		if id := fmt.Sprintf("%03d", 2*i); seen[id] != 1 {
			t.Errorf("got %s on %d pages, want 1", id, seen[id])
		}
	}
	if seen["001"] != 0 || seen["031"] != 1 {
		t.Errorf("created between pages: got the object before the token %d times, the one after it %d times; want 0 and 1",
			seen["001"], seen["031"])
	}
	// The last page has no token, even if it is full.
	if page, next, _ := accounts.List(s, Query{Limit: 26}); len(page) != 26 || next != "" {
		t.Errorf("full last page: got %d objects and token %q, want 26 and no token", len(page), next)
	}
}

func ids(list []*account) string {
	var s []string
	for _, a := range list {
		s = append(s, a.ID)
	}
	return strings.Join(s, " ")
}

func testIndex(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	must(t, s, func(tx *Tx) error {
		return errors.Join(
			accounts.Create(tx, &account{ID: "c", Owner: "o", Tags: []string{"x", "y", "x", ""}}),
			accounts.Create(tx, &account{ID: "a", Owner: "o", Tags: []string{"x"}}),
			accounts.Create(tx, &account{ID: "b", Owner: "p"}))
	})
	check := func(r Reader, index, value, want string) {
		t.Helper()
		list, _, err := accounts.List(r, Query{Index: index, Value: value})
		n, err2 := accounts.Count(r, Query{Index: index, Value: value})
		if got := ids(list); got != want || n != len(list) || err != nil || err2 != nil {
			t.Errorf("%s=%s: got %q, count %d, errors %v, %v; want %q", index, value, got, n, err, err2, want)
		}
	}
	check(s, "", "", "a b c")
	check(s, "owner", "o", "a c")
	check(s, "tag", "x", "a c")
	check(s, "tag", "y", "c")
	check(s, "tag", "", "")
	must(t, s, func(tx *Tx) error {
		c, _ := accounts.Get(tx, "c")
		c.Owner, c.Tags = "p", []string{"y", "z"}
		return errors.Join(accounts.Put(tx, c), accounts.Delete(tx, "a"))
	})
	check(s, "", "", "b c")
	check(s, "owner", "o", "")
	check(s, "owner", "p", "b c")
	check(s, "tag", "x", "")
	check(s, "tag", "z", "c")
	must(t, s, func(tx *Tx) error {
		check(tx, "owner", "p", "b c")
		check(tx, "owner", "o", "")
		return nil
	})
}

// testOverlay checks that a transaction sees its own writes, and gets copies of objects.
func testOverlay(t *testing.T, options func(testing.TB) Options) {
	s := open(t, options(t))
	must(t, s, func(tx *Tx) error {
		return errors.Join(accounts.Create(tx, &account{ID: "a", Owner: "o", Name: "a"}),
			accounts.Create(tx, &account{ID: "b", Owner: "o", Name: "b"}))
	})
	q := Query{Index: "owner", Value: "o"}
	must(t, s, func(tx *Tx) error {
		a, _ := accounts.Get(tx, "a")
		a.Owner = "changed, but not put"
		if again, _ := accounts.Get(tx, "a"); again.Owner != "o" {
			t.Error("changing a copy changed the object for the next Get")
		}
		err := errors.Join(accounts.Delete(tx, "a"), accounts.Create(tx, &account{ID: "c", Owner: "o", Name: "a"}))
		list, next, _ := accounts.List(tx, Query{Index: "owner", Value: "o", Limit: 1})
		if n, _ := accounts.Count(tx, q); ids(list) != "b" || next != "b" || n != 2 {
			t.Errorf("got first page %q, token %q, count %d; want b, b, 2", ids(list), next, n)
		}
		if list, next, _ := accounts.List(tx, Query{Index: "owner", Value: "o", Limit: 1, After: next}); ids(list) != "c" || next != "" {
			t.Errorf("got second page %q, token %q; want c and no token", ids(list), next)
		}
		if _, gone := accounts.Get(tx, "a"); !errors.Is(gone, ErrNotFound) {
			t.Errorf("Get after Delete in the same transaction: got error %v, want ErrNotFound", gone)
		}
		c, _ := accounts.Get(tx, "c")
		c.Owner = "p"
		err = errors.Join(err, accounts.Put(tx, c))
		if n, _ := accounts.Count(tx, q); n != 1 {
			t.Errorf("after a change of owner: got count %d, want 1", n)
		}
		return err
	})
	if list, _, _ := accounts.List(s, q); ids(list) != "b" {
		t.Errorf("after the commit: got %q, want b", ids(list))
	}
	// Put of an unchanged object writes nothing, so watchers do not wake up.
	before := must(t, s, func(tx *Tx) error { return accounts.Put(tx, &account{ID: "d"}) })
	must(t, s, func(tx *Tx) error { return accounts.Put(tx, &account{ID: "d"}) })
	if s.Revision() != before {
		t.Errorf("Put of an unchanged object: got revision %d, want %d", s.Revision(), before)
	}
}
