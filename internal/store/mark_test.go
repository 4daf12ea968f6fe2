package store

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/model"
)

const nextRelease = "v90.0.0"

func ofRelease(o Options, release string) Options {
	o.Release = release
	return o
}

func markOf(t *testing.T, s *Store) string {
	t.Helper()
	c, err := s.guard.count(testContext(t))
	if err != nil {
		t.Fatal(err)
	}
	return c.marked
}

func wantRefusal(t *testing.T, err, kind error, text string) {
	t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got error %v, want %q with %q", err, kind, text)
	}
}

func TestOlderReleaseRefusesStoreAndBackup(t *testing.T) {
	o := embedded(t)
	s := open(t, ofRelease(o, nextRelease))
	pairs := exported(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	const want = "needs pleiad " + nextRelease + " or later, and this is " + version.Number
	_, err := Open(testContext(t), o)
	wantRefusal(t, err, ErrNewer, want)
	wantRefusal(t, pairs[0].Check(o.Sealer), ErrNewer, want)
	open(t, ofRelease(o, nextRelease))
}

// v0.3.0 and v0.4.0 decode every key as an object, in the order of the store or of the backup.
func TestMarkStopsReleasesThatDoNotKnowIt(t *testing.T) {
	s := open(t, embedded(t))
	must(t, s, func(tx *Tx) error {
		return errors.Join(Zones.Put(tx, &model.Zone{Meta: model.Meta{ID: "0"}}), AuditEntries.Put(tx, &model.AuditEntry{Meta: model.Meta{ID: "0"}}))
	})
	first := exported(t, s)[0]
	if !strings.HasPrefix(first.Key, "o/"+Zones.sch.name+"/") || !strings.HasSuffix(first.Key, version.Number) {
		t.Errorf("got %s as the first key of a backup, want a zone that names %s", first.Key, version.Number)
	}
	released := *Zones.sch
	released.version = 1
	if _, err := released.open(s.keys.sealer, first.Key, first.Value); err == nil || !strings.Contains(err.Error(), "newer version") {
		t.Errorf("got error %v for the mark as a zone, want one about a newer version", err)
	}
	contents, err := s.Contents(testContext(t))
	if cached, _ := Zones.Count(s, Query{}); err != nil || cached != 1 || contents.Objects[Zones.sch.name] != 1 {
		t.Errorf("got %d zones, contents %v and error %v, want one zone", cached, contents.Objects, err)
	}
}

func TestReleasesShareAStore(t *testing.T) {
	options := startExternal(t, 1, 0).options
	t.Run("mark follows the oldest server", func(t *testing.T) { testMarkFollows(t, options(t)) })
	t.Run("server that was cut off", func(t *testing.T) { testCutOffServer(t, options(t)) })
	t.Run("server that joins late", func(t *testing.T) { testLateServer(t, options(t)) })
	t.Run("running v0.4.0", func(t *testing.T) { testRunningV040(t, options(t)) })
	t.Run("unknown fields", func(t *testing.T) { testUnknownFields(t, options(t)) })
}

func testMarkFollows(t *testing.T, o Options) {
	t.Helper()
	first, second, third := open(t, o), open(t, ofRelease(o, nextRelease)), open(t, ofRelease(o, "v100.0.0"))
	if got := markOf(t, third); got != version.Number {
		t.Errorf("got mark %s while the first server runs, want %s", got, version.Number)
	}
	marks := third.etcd.client.Watch(testContext(t), o.Prefix+markKeys, clientv3.WithPrefix(), clientv3.WithFilterDelete(),
		clientv3.WithRev(int64(third.Revision())+1))
	for _, step := range []struct {
		leaves *Store
		want   string
	}{{first, nextRelease}, {second, "v100.0.0"}} {
		if err := step.leaves.Close(); err != nil {
			t.Fatal(err)
		}
		<-marks
		if got := markOf(t, third); got != step.want {
			t.Fatalf("got mark %s, want %s", got, step.want)
		}
	}
}

func testCutOffServer(t *testing.T, o Options) {
	t.Helper()
	// This server has a connection, but neither a lease nor a watch yet.
	older := newStore(Options{Logger: slog.New(slog.DiscardHandler), Sealer: o.Sealer, Prefix: o.Prefix, MaxTxnOps: 128, Release: version.Number})
	older.etcd.client = open(t, ofPrefix(o, "/cut-off/")).etcd.client
	t.Cleanup(func() { older.life.cancel(ErrClosed); older.life.background.Wait() })
	if err := older.prepare(testContext(t)); err != nil {
		t.Fatal(err)
	}
	older.announcer.end()
	open(t, ofRelease(o, nextRelease))
	resp, err := older.etcd.client.Txn(testContext(t)).If(older.cache.sealing().condition(o.Prefix)).Commit()
	if err != nil || resp.Succeeded {
		t.Errorf("the condition of the older server's commits still holds, or got error %v", err)
	}
	older.life.background.Go(older.reflector.run)
	select {
	case err := <-older.Failed():
		wantRefusal(t, err, ErrNewer, nextRelease)
	case <-time.After(time.Minute):
		t.Fatal("the older server did not stop")
	}
}

func testLateServer(t *testing.T, o Options) {
	t.Helper()
	s := open(t, o)
	before, err := s.guard.count(testContext(t))
	if err != nil {
		t.Fatal(err)
	}
	open(t, o)
	if err := s.guard.mark(testContext(t), before, nextRelease); err != nil || markOf(t, s) != version.Number {
		t.Errorf("got mark %s and error %v, want %s because a server has joined", markOf(t, s), err, version.Number)
	}
}

func testRunningV040(t *testing.T, o Options) {
	t.Helper()
	ctx, etcd := testContext(t), open(t, ofPrefix(o, "/other/")).etcd.client
	announce := func() {
		if _, err := etcd.Put(ctx, o.Prefix+presenceKeys+"1", `{"server":"old:42","keys":[]}`); err != nil {
			t.Fatal(err)
		}
	}
	announce()
	_, err := Open(ctx, o)
	wantRefusal(t, err, ErrOlderServers, "old:42")
	if marks, err := etcd.Get(ctx, o.Prefix+markKeys, clientv3.WithPrefix()); err != nil || marks.Count > 0 {
		t.Fatalf("got a mark or error %v, want that the old server can go on", err)
	}
	if _, err := etcd.Delete(ctx, o.Prefix+presenceKeys+"1"); err != nil {
		t.Fatal(err)
	}
	open(t, o)
	// An old server that tries to start again announces itself before it finds the mark.
	announce()
	open(t, o)
}

func ofPrefix(o Options, prefix string) Options {
	o.Prefix = prefix
	return o
}
