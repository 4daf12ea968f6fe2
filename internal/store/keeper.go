package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/base/retry"
)

const (
	// history is how long old revisions are kept. Only an interrupted watch needs them, and
	// without them it loads all objects again.
	history = 10 * time.Minute
	// inspections is how often the keeper looks at etcd during that time.
	inspections = 20
	// rescuePause is the least time between two rounds that a refused write has caused.
	rescuePause = 2 * time.Second
	// defragmentPause is how long the keeper leaves an external etcd alone after it has failed to
	// defragment. Older versions crash if their disk has no room for that.
	defragmentPause = 10 * time.Minute
	// remindEvery is how often the log repeats a finding.
	remindEvery = time.Hour
)

// keeper watches the condition of etcd, and keeps it within its quota.
type keeper struct {
	log       *slog.Logger
	life      *lifecycle
	etcd      *backend
	announcer *announcer

	// tending serializes tend, and guards the fields below it.
	tending     sync.Mutex
	horizon     Revision // the next compaction discards what is older
	horizonTime time.Time
	failedTime  time.Time            // when defragmenting last failed
	versions    map[string]Member    // the last answer of each endpoint
	logged      map[string]time.Time // by the reason of a finding

	// Changing these needs both locks.
	mu      sync.Mutex
	failure error // of the last attempt to free space
	last    Report
}

// Report returns the condition of etcd as of the last inspection, which is at most half a minute old
// while etcd answers.
func (s *Store) Report() Report {
	s.keeper.mu.Lock()
	defer s.keeper.mu.Unlock()
	return s.keeper.complete(s.keeper.last)
}

// Inspect returns the current condition of etcd.
func (s *Store) Inspect(ctx context.Context) (Report, error) {
	r, err := s.etcd.inspect(ctx)
	s.keeper.mu.Lock()
	defer s.keeper.mu.Unlock()
	return s.keeper.complete(r), err
}

// complete adds to a report what only this server knows. The caller must hold mu.
func (k *keeper) complete(r Report) Report {
	r.MaxTxnOps, r.MaxRequestBytes = k.etcd.maxOps, k.etcd.requestBytes
	if k.failure != nil {
		r.MaintenanceError = k.failure.Error()
	}
	return r
}

// run tends etcd regularly, and when it has refused a write, until the store ends.
func (k *keeper) run() {
	tick := time.NewTicker(history / inspections)
	defer tick.Stop()
	for {
		select {
		case <-k.life.ctx.Done():
			return
		case <-tick.C:
			k.tend(k.life.ctx)
		case <-k.life.full:
			k.tend(k.life.ctx)
			retry.Pause(k.life.ctx, rescuePause)
		}
	}
}

// tend inspects etcd, frees space if that is due, and logs what remains wrong.
func (k *keeper) tend(ctx context.Context) {
	k.tending.Lock()
	defer k.tending.Unlock()
	r, err := k.etcd.inspect(ctx)
	k.noteVersions(r)
	var failure error
	if err == nil && r.Maintained {
		r, failure = k.maintain(ctx, r)
	}
	if k.life.ctx.Err() != nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if err != nil {
		k.log.Warn("cannot inspect etcd", "error", err)
		k.last.Members = r.Members
		return
	}
	k.last, k.failure = r, failure
	k.logFindings(k.complete(r))
}

// noteVersions lets the reflector ask for progress only if every member is known to answer correctly.
func (k *keeper) noteVersions(r Report) {
	trusted := true
	for _, m := range r.Members {
		if m.answers() {
			k.versions[m.Endpoint] = m
		}
		trusted = trusted && k.versions[m.Endpoint].reportsProgress()
	}
	k.etcd.faultyProgress.Store(!trusted)
}

// maintain does what is due, and returns the condition after that.
func (k *keeper) maintain(ctx context.Context, r Report) (Report, error) {
	crowded := r.Fullest().crowded()
	if (crowded || r.Full()) && time.Since(k.failedTime) < defragmentPause {
		return r, k.failure
	}
	// The embedded etcd compacts itself while there is room. An opening store must not write yet.
	routine := k.etcd.ready.Load() && (crowded || !r.Embedded && time.Since(k.horizonTime) >= history)
	if !routine && !r.Full() {
		return r, nil
	}
	if mine, err := k.myTurn(ctx); err != nil || !mine {
		return r, err
	}
	if r.Full() {
		after, err := k.reclaim(ctx, r, r.Revision)
		if err == nil && !after.Full() {
			k.log.Warn("the store was full; the server has freed space", "before", r.Usage(), "after", after.Usage())
		}
		return after, err
	}
	if k.horizon != 0 {
		var err error
		if r, err = k.reclaim(ctx, r, k.horizon); err != nil {
			return r, err
		}
	}
	// A watch that resumes exactly at a compacted revision misses its deletions in older versions of
	// etcd. So the horizon is a revision of its own, which deletes nothing.
	rev, err := k.etcd.tick(ctx)
	if err != nil {
		return r, k.life.outage(err)
	}
	k.horizon, k.horizonTime = rev, time.Now()
	return r, nil
}

// reclaim discards the history before rev, and defragments where that is safe.
func (k *keeper) reclaim(ctx context.Context, r Report, rev Revision) (Report, error) {
	after, err := k.etcd.reclaim(ctx, r, rev, r.worthDefragmenting)
	if errors.Is(err, errDefragment) && !r.Embedded && ctx.Err() == nil {
		k.failedTime = time.Now()
	}
	return after, err
}

// myTurn reports whether this server maintains etcd: the one that has run longest does. A lock would
// need a write, which a full etcd refuses. A server that could not even announce itself also acts.
func (k *keeper) myTurn(ctx context.Context) (bool, error) {
	lease := k.announcer.lease()
	if lease == 0 {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	folder := k.etcd.prefix + presenceKeys
	resp, err := k.etcd.client.Get(ctx, folder, clientv3.WithFirstCreate()...)
	if err != nil {
		return false, fmt.Errorf("store: etcd does not answer: %w", err)
	}
	return len(resp.Kvs) == 0 || string(resp.Kvs[0].Key) == folder+strconv.FormatInt(int64(lease), 16), nil
}

// logFindings logs each finding when it appears, and then once an hour.
func (k *keeper) logFindings(r Report) {
	logged := map[string]time.Time{}
	for _, f := range r.Findings() {
		if logged[f.Reason] = k.logged[f.Reason]; time.Since(logged[f.Reason]) < remindEvery {
			continue
		}
		logged[f.Reason] = time.Now()
		level := slog.LevelWarn
		if f.Severity == Outage {
			level = slog.LevelError
		}
		k.log.Log(context.Background(), level, f.Message, "action", f.Action)
	}
	k.logged = logged
}
