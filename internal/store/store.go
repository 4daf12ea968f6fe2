package store

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/base/version"
)

// Revision is a revision of etcd. Each commit creates a new one.
type Revision int64

// Options configure a store. Sealer is required, and either DataDir or Endpoints.
type Options struct {
	// DataDir is the data directory of the embedded etcd.
	DataDir string
	// Endpoints are the client URLs of an external etcd. If set, no etcd is embedded and
	// DataDir is ignored.
	Endpoints []string
	TLS       *tls.Config // for Endpoints; nil disables TLS
	// Maintenance says whether to compact and defragment the external etcd.
	Maintenance Maintenance
	// Quota limits the size of the embedded etcd in bytes; 0 means DefaultQuota.
	Quota  int64
	Sealer Sealer
	Logger *slog.Logger // nil discards all messages
	// Prefix of all keys; "/pleiad/" if empty. It must end with a slash.
	Prefix string
	// MaxTxnOps is the --max-txn-ops of etcd. If it is 0, the store measures it.
	MaxTxnOps int
	// MinFree is the space in bytes to keep free on DataDir's disk; 0 means 256 MiB, four
	// segments of etcd's log. Below it, writes fail with model.CodeStorageFull. Writes that
	// help to free space may use three quarters of it.
	MinFree uint64
	// Release is the release that opens the store; version.Number if empty.
	Release string
	// UnsafeNoFsync disables fsync in the embedded etcd: a crash may lose commits. For tests only.
	UnsafeNoFsync bool
}

const (
	requestTimeout = 5 * time.Second // one request to etcd
	sendTimeout    = 2 * time.Second // one attempt to send a transaction; an election in etcd may take that long
	openTimeout    = time.Minute
	updateTimeout  = 30 * time.Second // an Update with all its attempts
)

// Store is an open store.
type Store struct {
	log *slog.Logger

	// Each field depends only on the fields above it.
	life      *lifecycle
	etcd      *backend
	cache     *cache
	reflector *reflector
	committer *committer
	syncer    *syncer
	announcer *announcer
	keys      *keyManager
	guard     *releaseGuard
	keeper    *keeper

	// fork is set in the result of Fork, which has only a cache.
	fork *fork
}

// newStore returns a store that is not connected yet. The options must be complete.
func newStore(o Options) *Store {
	s := &Store{log: o.Logger, life: newLifecycle(o.Logger), cache: newCache()}
	s.etcd = &backend{life: s.life, prefix: o.Prefix, maxOps: o.MaxTxnOps, minFree: o.MinFree}
	s.reflector = &reflector{log: s.log, life: s.life, etcd: s.etcd, sealer: o.Sealer, cache: s.cache, release: o.Release}
	s.committer = &committer{
		log: s.log, life: s.life, etcd: s.etcd, sealer: o.Sealer, cache: s.cache,
		reflector: s.reflector, groups: map[string]*group{},
	}
	s.syncer = &syncer{life: s.life, etcd: s.etcd, reflector: s.reflector}
	s.announcer = &announcer{life: s.life, etcd: s.etcd, sealer: o.Sealer, release: o.Release}
	s.keys = &keyManager{
		log: s.log, life: s.life, etcd: s.etcd, sealer: o.Sealer, cache: s.cache,
		reflector: s.reflector, announcer: s.announcer,
	}
	s.guard = &releaseGuard{
		log: s.log, life: s.life, etcd: s.etcd, sealer: o.Sealer, cache: s.cache,
		reflector: s.reflector, release: o.Release,
	}
	s.keeper = &keeper{
		log: s.log, life: s.life, etcd: s.etcd, announcer: s.announcer,
		versions: map[string]Member{},
	}
	return s
}

// Open opens the store and loads it into memory. It gives up after a minute without progress; ctx
// limits only Open itself, not the life of the store. The error wraps ErrKeyMissing if the
// Sealer does not have the key of the stored data, ErrCorrupt if a value is invalid, and
// ErrNewer or ErrOlderServers if this release must not use the store.
//
// If the store is full, Open frees space where it may. If that is not enough, the store opens for
// reading, and accepts updates once there is room.
func Open(ctx context.Context, o Options) (*Store, error) {
	unlimited := ctx
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	if err := o.complete(); err != nil {
		return nil, err
	}
	s := newStore(o)
	if err := s.etcd.connect(ctx, o); err != nil {
		s.life.cancel(err)
		return nil, err
	}
	rescue, stop := context.WithTimeout(ctx, openTimeout/2)
	s.keeper.tend(rescue)
	stop()
	if err := s.prepare(unlimited); err != nil {
		s.announcer.end()
		return nil, errors.Join(err, s.Close())
	}
	ctx, cancel = context.WithTimeout(unlimited, openTimeout)
	defer cancel()
	s.etcd.ready.Store(true)
	s.life.background.Go(s.reflector.run)
	var err error
	if !s.etcd.readOnly.Load() {
		err = s.persist(ctx, s.join)
	}
	if s.etcd.readOnly.Load() || isFull(err) {
		s.etcd.readOnly.Store(true)
		s.life.background.Go(s.joinLater)
	} else if err != nil {
		s.announcer.end()
		return nil, errors.Join(err, s.Close())
	}
	s.life.background.Go(s.keeper.run)
	return s, nil
}

// persist repeats a step of Open until etcd answers it or ctx ends. An election in etcd loses requests.
func (s *Store) persist(ctx context.Context, step func(context.Context) error) error {
	for attempt := 0; ; attempt++ {
		err := step(ctx)
		if !unanswered(err) || !retry.Pause(ctx, retry.Delay(attempt, 20*time.Millisecond, time.Second)) {
			return err
		}
		s.log.Warn("etcd did not answer while the store opens; retrying", "error", err)
	}
}

// join marks the store, and starts to follow the other servers' releases and keys. The mark comes
// after loading: if this release cannot load the store, the previous one can still use it.
func (s *Store) join(ctx context.Context) error {
	marked, err := s.guard.advance(ctx)
	if err != nil {
		return err
	}
	if !marked {
		s.life.background.Go(s.guard.run)
	}
	s.life.background.Go(s.keys.run)
	return nil
}

// joinLater repeats the writes of Open that a full store has refused, and then allows updates.
func (s *Store) joinLater() {
	for ctx := s.life.ctx; ctx.Err() == nil; retry.Pause(ctx, markPoll) {
		err := s.life.outage(s.announcer.begin(ctx))
		if err == nil {
			err = s.join(ctx)
		}
		switch {
		case err == nil:
			s.etcd.readOnly.Store(false)
			s.log.Info("the store accepts changes again")
			return
		case errors.Is(err, ErrNewer), errors.Is(err, ErrOlderServers):
			s.life.fail(err)
		}
	}
	s.announcer.end()
}

// complete validates the options and sets defaults.
func (o *Options) complete() error {
	if o.Sealer == nil {
		return errors.New("store: no Sealer given")
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Prefix == "" {
		o.Prefix = "/pleiad/"
	}
	if !strings.HasSuffix(o.Prefix, "/") {
		return fmt.Errorf("store: prefix %q does not end with a slash", o.Prefix)
	}
	if o.Release == "" {
		o.Release = version.Number
	}
	if o.Quota == 0 {
		o.Quota = DefaultQuota
	}
	if o.MinFree == 0 {
		o.MinFree = 256 << 20
	}
	return nil
}

// prepare checks the sealing key before anything else is read or written, and loads the
// cache. That can take minutes, so only each page of it has a deadline.
func (s *Store) prepare(unlimited context.Context) error {
	ctx, cancel := context.WithTimeout(unlimited, openTimeout)
	defer cancel()
	if !s.etcd.shared() {
		// An embedded etcd has one user at a time, which holds the lock on the data directory.
		// So all leased keys belong to a dead process, and need not expire first.
		if err := s.etcd.deleteLeased(ctx); err != nil {
			return s.life.outage(err)
		}
	}
	if err := s.persist(ctx, s.keys.verify); err != nil {
		return s.life.outage(err)
	}
	if err := s.persist(ctx, s.guard.check); err != nil {
		return err
	}
	if err := s.persist(ctx, s.etcd.measureLimits); isFull(err) { // older versions of etcd do not answer then
		s.etcd.assumeLimits()
	} else if err != nil {
		return s.life.outage(err)
	}
	// Announce our keys before reading which key is in use, so that no other server can
	// switch to a key that we do not have. The same goes for our release and the mark.
	if err := s.persist(ctx, s.announcer.begin); isFull(err) {
		s.etcd.readOnly.Store(true)
	} else if err != nil {
		return s.life.outage(err)
	}
	loaded, err := despiteCompaction(func() (loaded, error) { return s.reflector.load(unlimited) })
	if err != nil {
		return s.life.outage(err)
	}
	s.cache.replace(loaded)
	return nil
}

// Close waits for running updates, refuses new ones, and stops the embedded etcd.
func (s *Store) Close() error {
	if !s.life.stop() {
		return nil
	}
	return s.etcd.close()
}

// Failed yields one error when the store can no longer work, because the embedded etcd
// died, a value is invalid, or a newer release has marked the store. The process must then stop.
func (s *Store) Failed() <-chan error { return s.life.failed }

// Shared reports whether other processes may write to this etcd.
func (s *Store) Shared() bool { return s.fork == nil && s.etcd.shared() }

// Update runs fn and commits its writes if nothing that fn has read changed in the
// meantime. Otherwise it waits a little and runs fn again. fn must not block, call Update
// or have side effects, except that it may set variables that each run overwrites.
//
// If fn returns an error, nothing is written. Update returns that error unchanged once
// etcd has confirmed what fn read; if something has changed, fn runs again.
//
// Updates with the same group name run one after the other and commit together; each sees
// the writes of those before it. Updates in group "" commit alone.
//
// When Update returns, reads through s show the commit. It takes at most 30 seconds, or
// until ctx ends. The error wraps ErrUnknownOutcome if etcd did not answer and ErrTooLarge
// if fn reads or writes more than fits in a transaction. It is a model.Error with
// CodeStorageFull if there is no space left.
func (s *Store) Update(ctx context.Context, groupName string, fn func(*Tx) error) (Revision, error) {
	if s.fork != nil {
		return s.fork.update(ctx, fn)
	}
	return s.committer.update(ctx, groupName, nil, fn)
}

// Revision returns the revision of the in-memory cache.
func (s *Store) Revision() Revision { return s.cache.revision() }

// WaitFor waits until reads through s show revision r. A client that passes on the
// revision of its last write reads its own writes from any replica.
//
// If etcd has not reached r, then r dates from before a restore, and WaitFor does
// not wait for it.
func (s *Store) WaitFor(ctx context.Context, r Revision) error { return s.reflector.waitFor(ctx, r) }

// Sync waits until reads through s show everything that any process committed before the
// call. This makes the reads that follow linearizable. Concurrent calls share one request
// to etcd. An embedded etcd has no other writers, so Sync returns at once.
func (s *Store) Sync(ctx context.Context) error {
	if !s.Shared() {
		return nil
	}
	return s.syncer.sync(ctx)
}
