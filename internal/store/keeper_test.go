package store

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/model"
)

const smallQuota = 4 << 20

var errFull = model.ErrorOf(model.CodeStorageFull)

func secretOf(id, text string) *model.Secret {
	return &model.Secret{ID: id, Values: map[string][]byte{"k": []byte(text)}}
}

// until waits for a condition of etcd, which has no event.
func until(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for ctx := testContext(t); !ok(); retry.Pause(ctx, 20*time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

// fillUp writes until the store is full. The objects take their ids from id.
func fillUp(t *testing.T, s *Store, id func() string) {
	t.Helper()
	for {
		secret := secretOf(id(), noise(100<<10))
		_, err := s.Update(testContext(t), "", func(tx *Tx) error { return Secrets.Put(tx, secret) })
		if errors.Is(err, errFull) {
			return
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func sameID() string { return "history" }
func newID() string  { return noise(1) }

// leaveFull fills a store whose server does nothing about that, and closes it.
func leaveFull(t *testing.T, o Options, id func() string) {
	t.Helper()
	s := open(t, o)
	s.keeper.tending.Lock()
	fillUp(t, s, id)
	s.life.cancel(ErrClosed)
	s.keeper.tending.Unlock()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

func smallStores(t *testing.T, test func(*testing.T, Options)) {
	t.Run("embedded", func(t *testing.T) {
		o := embedded(t)
		o.Quota = smallQuota
		test(t, o)
	})
	t.Run("external", func(t *testing.T) { test(t, startExternal(t, 3, smallQuota).options(t)) })
}

func writable(t *testing.T, s *Store) func() bool {
	return func() bool { return s.Writable(testContext(t)) == nil }
}

func reasons(r Report) (all []string) {
	for _, f := range r.Findings() {
		all = append(all, f.Reason)
	}
	return all
}

func TestFullStoreRecovers(t *testing.T) {
	smallStores(t, func(t *testing.T, o Options) {
		s := open(t, o)
		fillUp(t, s, sameID)
		until(t, "room in the store", func() bool { return writable(t, s)() && !s.Report().Full() })
		put(t, s, "a", 1)
		until(t, "all members to shrink", func() bool {
			r, err := s.Inspect(testContext(t))
			return err == nil && r.Fullest().Quota == smallQuota && r.Fullest().Percent() < 25
		})
	})
}

func TestOpenFreesFullStore(t *testing.T) {
	smallStores(t, func(t *testing.T, o Options) {
		leaveFull(t, o, sameID)
		s := open(t, o)
		put(t, s, "a", 1)
		if _, err := Secrets.Get(s, sameID()); err != nil {
			t.Errorf("got error %v, want the object from before", err)
		}
	})
}

func TestStoreFullOfObjectsNeedsLargerQuota(t *testing.T) {
	o := embedded(t)
	o.Quota = smallQuota
	leaveFull(t, o, newID)
	o.Quota /= 2 // no slack remains, however etcd packs its pages
	s := open(t, o)
	if err := s.Writable(testContext(t)); !errors.Is(err, errFull) {
		t.Errorf("got error %v, want StorageFull", err)
	}
	if f := s.Report().Findings(); len(f) != 1 || f[0].Severity != Outage || !strings.Contains(f[0].Action, "store-quota") {
		t.Errorf("got findings %+v, want an outage that names store-quota", f)
	}
	if _, err := OpenOffline(testContext(t), o); !errors.Is(err, ErrInUse) {
		t.Errorf("offline beside a server: got error %v, want ErrInUse", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	offline := openOffline(t, o)
	if _, err := offline.Reclaim(testContext(t)); !errors.Is(err, errFull) {
		t.Errorf("Reclaim: got error %v, want StorageFull", err)
	}
	if err := offline.Close(); err != nil {
		t.Fatal(err)
	}
	// etcd measures its file only ten times a second, so quick writes take it far beyond the quota.
	o.Quota = 2 * s.Report().Fullest().Size
	put(t, open(t, o), "a", 1)
}

func openOffline(t *testing.T, o Options) *Offline {
	t.Helper()
	offline, err := OpenOffline(testContext(t), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := offline.Close(); err != nil {
			t.Errorf("Close: %v", err)
		}
	})
	return offline
}

// A server leaves the history of other programs alone. It opens for reading, and continues once an
// operator has freed space.
func TestFullEtcdOfOthersWaitsForOperator(t *testing.T) {
	o := startExternal(t, 1, smallQuota).options(t)
	offline := openOffline(t, o)
	if _, err := offline.etcd.client.Put(testContext(t), "/registry/pods", "theirs"); err != nil {
		t.Fatal(err)
	}
	leaveFull(t, o, sameID)
	s := open(t, o)
	if r := s.Report(); !r.Full() || r.Maintained || !r.NeverCompacted {
		t.Fatalf("got %+v, want a full etcd with all its history", r)
	}
	_, err := s.Update(testContext(t), "", func(tx *Tx) error { return accounts.Put(tx, &account{ID: "a"}) })
	if !errors.Is(err, errFull) || !errors.Is(s.Writable(testContext(t)), errFull) {
		t.Errorf("got errors %v and %v, want StorageFull", err, s.Writable(testContext(t)))
	}
	if err := s.Sync(testContext(t)); err != nil {
		t.Errorf("Sync: got error %v, want reads to work", err)
	}
	if snapshot, err := s.Snapshot(testContext(t)); err != nil || snapshot.Objects["secrets"] != 1 {
		t.Errorf("got a snapshot with %v, error %v; want one secret", snapshot.Objects, err)
	}
	if _, err := offline.Reclaim(testContext(t)); err != nil {
		t.Fatal(err)
	}
	until(t, "the server to join", writable(t, s))
	put(t, s, "a", 1)
	if c, err := s.guard.count(testContext(t)); err != nil || len(c.servers) != 1 {
		t.Errorf("got announcements %v, error %v; want one", c.servers, err)
	}
}

func TestCompaction(t *testing.T) {
	for _, c := range []struct {
		setting           Maintenance
		others, compacted bool
	}{{"", false, true}, {MaintenanceAuto, true, false}, {MaintenanceOn, true, true}, {MaintenanceOff, false, false}} {
		o := startExternal(t, 1, 0).options(t)
		o.Maintenance = c.setting
		s := open(t, o)
		if c.others {
			if _, err := s.etcd.client.Put(testContext(t), "zebra", "theirs"); err != nil {
				t.Fatal(err)
			}
		}
		has := func(rev Revision) bool {
			_, err := s.etcd.client.Get(testContext(t), o.Prefix, clientv3.WithRev(int64(rev)))
			return err == nil
		}
		old := s.Revision()
		s.keeper.tend(testContext(t))
		put(t, s, "a", 1)
		recent := s.Revision()
		put(t, s, "a", 2)
		if s.keeper.tend(testContext(t)); !has(old) {
			t.Errorf("%+v: got a compaction at once, want none before %v", c, history)
		}
		s.keeper.horizonTime = s.keeper.horizonTime.Add(-history)
		if s.keeper.tend(testContext(t)); has(old) == c.compacted || !has(recent) {
			t.Errorf("%+v: got the old revision kept %t and the recent one %t, want %t and true", c, has(old), has(recent), !c.compacted)
		}
		if slices.ContainsFunc(exported(t, s), func(p Pair) bool { return p.Key == tickKey }) {
			t.Errorf("got %s in a snapshot, want only what a restore accepts", tickKey)
		}
	}
}

func TestOnlyOneServerMaintains(t *testing.T) {
	o := startExternal(t, 1, 0).options(t)
	first, second := open(t, o), open(t, o)
	turn := func(s *Store) bool {
		mine, err := s.keeper.myTurn(testContext(t))
		if err != nil {
			t.Fatal(err)
		}
		return mine
	}
	if !turn(first) || turn(second) {
		t.Errorf("got turns %t and %t, want only the first server's", turn(first), turn(second))
	}
	if err := first.Close(); err != nil || !turn(second) {
		t.Errorf("after the first has left: got error %v and turn %t, want the second server's turn", err, turn(second))
	}
}

func TestCrowdedStoreIsShrunkInTime(t *testing.T) {
	s := open(t, startExternal(t, 1, 4*smallQuota).options(t))
	for r := (Report{}); !slices.Contains(reasons(r), "NearlyFull"); r, _ = s.Inspect(testContext(t)) {
		secret := secretOf(sameID(), noise(100<<10))
		must(t, s, func(tx *Tx) error { return Secrets.Put(tx, secret) })
	}
	until(t, "the store to shrink", func() bool {
		s.keeper.tend(testContext(t))
		if r := s.Report(); r.Full() {
			t.Fatalf("got %+v, want no alarm", r)
		}
		return s.Report().Fullest().Percent() < 50
	})
}

func TestCorruptionIsReportedAndNotDisarmed(t *testing.T) {
	s := open(t, startExternal(t, 1, 0).options(t))
	_, err := etcdserverpb.NewMaintenanceClient(s.etcd.client.ActiveConnection()).Alarm(testContext(t), &etcdserverpb.AlarmRequest{
		Action: etcdserverpb.AlarmRequest_ACTIVATE, Alarm: etcdserverpb.AlarmType_CORRUPT, MemberID: s.Report().Members[0].ID,
	})
	if err != nil {
		t.Fatal(err)
	}
	s.keeper.tend(testContext(t))
	if _, err := (&Offline{s.etcd}).Reclaim(testContext(t)); err == nil {
		t.Error("Reclaim: got no error, want a refusal")
	}
	if err := s.Writable(testContext(t)); !errors.Is(err, model.ErrorOf(model.CodeStoreUnavailable)) || reasons(s.Report())[0] != "Corrupt" {
		t.Errorf("got error %v and findings %v, want StoreUnavailable and Corrupt", err, reasons(s.Report()))
	}
}

// rootOnly hides what some versions of etcd show only to the role root.
type rootOnly struct{ clientv3.Maintenance }

func (rootOnly) Status(context.Context, string) (*clientv3.StatusResponse, error) {
	return nil, rpctypes.ErrGRPCPermissionDenied
}

func (rootOnly) AlarmList(context.Context) (*clientv3.AlarmResponse, error) {
	return nil, rpctypes.ErrPermissionDenied
}

func TestUserWithoutRoleRoot(t *testing.T) {
	o := startExternal(t, 1, smallQuota).options(t)
	s := open(t, o)
	ctx, admin := testContext(t), s.etcd.client
	succeed := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	succeed(admin.RoleAdd(ctx, "pleiad"))
	succeed(admin.RoleGrantPermission(ctx, "pleiad", o.Prefix, clientv3.GetPrefixRangeEnd(o.Prefix), clientv3.PermissionType(clientv3.PermReadWrite)))
	for _, name := range []string{"root", "pleiad"} {
		succeed(admin.UserAdd(ctx, name, "password"))
		succeed(admin.UserGrantRole(ctx, name, name))
	}
	succeed(admin.AuthEnable(ctx))
	client, err := clientv3.New(clientv3.Config{Endpoints: o.Endpoints, Username: "pleiad", Password: "password", Logger: zap.NewNop()})
	succeed(nil, err)
	defer client.Close()
	client.Maintenance = rootOnly{client.Maintenance}
	user := newStore(Options{Logger: s.log, Prefix: o.Prefix})
	user.etcd.client, user.etcd.endpoints = client, o.Endpoints

	succeed(nil, user.etcd.measureLimits(ctx))
	succeed(nil, user.Writable(ctx))
	if r, err := user.Inspect(ctx); err != nil || r.Maintained || !slices.Equal(reasons(r), []string{"StatusDenied"}) {
		t.Errorf("got %+v, error %v; want only StatusDenied, and no maintenance", r, err)
	}
	for err == nil {
		_, err = client.Put(ctx, o.Prefix+tickKey, noise(100<<10))
	}
	if err := user.Writable(ctx); !errors.Is(err, errFull) {
		t.Errorf("got error %v, want StorageFull", err)
	}
}

// A member whose directory is gone cannot create the copy of its file.
func TestFailedDefragmentationIsReportedAndNotRepeated(t *testing.T) {
	if os.Getenv(programEnv) != "" {
		t.Skip("needs the directory layout of the linked etcd")
	}
	x := startExternal(t, 1, smallQuota)
	s := open(t, x.options(t))
	files := filepath.Join(x.members[0].Dir, "member", "snap")
	if err := os.Rename(files, files+".away"); err != nil {
		t.Fatal(err)
	}
	fillUp(t, s, sameID)
	until(t, "the failure to be reported", func() bool { return slices.Contains(reasons(s.Report()), "MaintenanceFailed") })
	if err := os.Rename(files+".away", files); err != nil {
		t.Fatal(err)
	}
	if s.keeper.tend(testContext(t)); !slices.Equal(reasons(s.Report()), []string{"Full", "MaintenanceFailed"}) {
		t.Errorf("got findings %v, want no second attempt within %v", reasons(s.Report()), defragmentPause)
	}
	if _, err := (&Offline{s.etcd}).Reclaim(testContext(t)); err != nil {
		t.Fatal(err)
	}
	if s.keeper.tend(testContext(t)); len(reasons(s.Report())) > 0 {
		t.Errorf("got findings %v after Reclaim, want none", reasons(s.Report()))
	}
}

func TestCommitThatReachesTheQuotaCounts(t *testing.T) {
	s := open(t, startExternal(t, 1, 0).options(t))
	network := &lossy{KV: s.etcd.client.KV}
	s.etcd.client.KV = network
	network.lose = func(commit func() error) error { return errors.Join(commit(), rpctypes.ErrNoSpace) }
	must(t, s, createMany(0, 1))
	network.lose = func(func() error) error { return rpctypes.ErrNoSpace }
	if _, err := s.Update(testContext(t), "", createMany(1, 2)); !errors.Is(err, errFull) {
		t.Errorf("a refused commit: got error %v, want StorageFull", err)
	}
}

// countingWatcher counts requests for progress.
type countingWatcher struct {
	clientv3.Watcher
	requests atomic.Int64
}

func (w *countingWatcher) RequestProgress(ctx context.Context) error {
	w.requests.Add(1)
	return w.Watcher.RequestProgress(ctx)
}

func TestOldEtcdIsNotAskedForProgress(t *testing.T) {
	s := open(t, startExternal(t, 1, 0).options(t))
	watcher := &countingWatcher{Watcher: s.etcd.client.Watcher}
	s.etcd.client.Watcher = watcher
	s.keeper.noteVersions(Report{Members: []Member{{Endpoint: "a", Version: "3.6.0"}, {Endpoint: "b", Version: "3.4.23"}}})
	theirs, err := s.etcd.client.Put(testContext(t), "elsewhere", "")
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Sync(testContext(t)); err != nil || int64(s.Revision()) < theirs.Header.Revision {
		t.Errorf("got revision %d, error %v; want at least %d", s.Revision(), err, theirs.Header.Revision)
	}
	if n := watcher.requests.Load(); n > 0 {
		t.Errorf("got %d requests for progress, want none", n)
	}
}

func TestReportDecisions(t *testing.T) {
	for version, want := range map[string][2]bool{ // reports progress, defragments safely
		"3.3.27": {false, true}, "3.4.30": {false, true}, "3.4.31": {true, true}, "3.5.0-rc.1": {false, false}, "3.5.5": {false, false},
		"3.5.12": {false, true}, "3.5.13": {true, true}, "3.7.3": {true, true}, "": {false, true},
	} {
		m := Member{Version: version}
		if got := [2]bool{m.reportsProgress(), m.defragmentsSafely()}; got != want {
			t.Errorf("etcd %q: got %v, want %v", version, got, want)
		}
	}
	sized := func(size, inUse int64) Member { return Member{Version: "3.6.0", Size: size, InUse: inUse, Quota: 100} }
	down, full := Member{Endpoint: "b", Error: "timeout"}, []string{AlarmNoSpace}
	for _, c := range []struct {
		report     Report
		findings   string
		defragment bool
	}{
		{Report{Members: []Member{sized(69, 1)}}, "", false},
		{Report{Members: []Member{sized(70, 1)}}, "NearlyFull", true},
		{Report{Members: []Member{sized(70, 60)}}, "NearlyFull", false},
		{Report{Members: []Member{sized(70, 1), down}}, "NearlyFull,MemberDown b", false},
		{Report{Members: []Member{sized(70, 1)}, Unlisted: []string{"c"}, Maintained: true}, "NearlyFull,UnlistedMembers", false},
		{Report{Members: []Member{sized(100, 80)}, Alarms: full}, "Full", true},
		{Report{Members: []Member{sized(100, 80), down}, Alarms: full}, "Full,MemberDown b", false},
		{Report{Members: []Member{sized(100, 99)}, Alarms: full}, "Full", false},
		{Report{Members: []Member{{Version: "3.5.4", Size: 100, Quota: 100}}, Alarms: full}, "Full,OldVersion", false},
		{Report{Members: []Member{{Version: "3.6.0", Size: 100, Quota: -1}}}, "", false},
		{Report{Members: []Member{sized(1, 1)}, NeverCompacted: true, Revision: longHistory + 1}, "NeverCompacted", false},
	} {
		findings, defragment := strings.Join(reasons(c.report), ","), c.report.worthDefragmenting(c.report.Members[0], false)
		if findings != c.findings || defragment != c.defragment {
			t.Errorf("%+v: got findings %q and defragment %t, want %q and %t", c.report, findings, defragment, c.findings, c.defragment)
		}
	}
	order := Report{Members: []Member{{ID: 1, Leader: true}, {ID: 3}, down, {ID: 2}, {ID: 3}}}.inTurn()
	if want := []Member{{ID: 2}, {ID: 3}, {ID: 1, Leader: true}}; !slices.Equal(order, want) {
		t.Errorf("got the order %v, want %v", order, want)
	}
}
