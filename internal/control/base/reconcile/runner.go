package reconcile

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// leaseTTL is how long the other replicas wait before they take over from one that crashed.
	leaseTTL = 5 * time.Second
	// retryPause is the time between attempts to reach the store or to own a shard.
	retryPause = time.Second
)

// Config describes this replica.
type Config struct {
	Store *store.Store
	Clock func() time.Time
	Log   *slog.Logger
	// Causes explains the errors that repeat.
	Causes *tasks.Causes
	// Replica identifies this process among those that share the store, and survives restarts.
	// ReplicaName and Version are only displayed.
	Replica, ReplicaName, Version string
	// Endpoints are the URLs at which users, nodes and other replicas reach this one.
	Endpoints []string
	// MachineIDs are published in the replica's record.
	MachineIDs []string
	// Workers is how many objects of each noun are reconciled at once. Workers mostly wait for
	// hosts, so there can be many more of them than cores.
	Workers int
}

// Runner reconciles this replica's share of all nouns.
type Runner struct {
	tasks.Base
	cfg     Config
	store   *store.Store
	users   tasks.Writer
	started int64 // milliseconds
	contact contact
	nouns   []Noun
	byName  map[string]Noun
	hooks   []func(*Session) func(context.Context)
}

// New returns a Runner that reconciles only replica records. Register adds other nouns.
func New(cfg Config) *Runner {
	base := tasks.Base{Store: cfg.Store, Clock: cfg.Clock, Log: cfg.Log, Causes: cfg.Causes}
	r := &Runner{Base: base, cfg: cfg, store: cfg.Store, users: tasks.NewUserWriter(cfg.Store)}
	r.byName = map[string]Noun{}
	r.started = r.Now()
	r.Register(replicas{r.Base})
	return r
}

// Register adds nouns to reconcile. It must be called before Run.
func (r *Runner) Register(nouns ...Noun) {
	r.nouns = append(r.nouns, nouns...)
	for _, n := range nouns {
		r.byName[n.Name()] = n
	}
}

// OnSession registers a hook that is called at the start of each session, before any
// reconciler. The function that the hook returns runs until the session ends. Call OnSession
// before Run.
func (r *Runner) OnSession(begin func(*Session) func(context.Context)) {
	r.hooks = append(r.hooks, begin)
}

func (r *Runner) noun(name string) Noun { return r.byName[name] }

func (r *Runner) place(k key) string {
	if n := r.noun(k.Noun); n != nil {
		place, _ := n.Place(k.ID)
		return place
	}
	return ""
}

// Run does this replica's share of the work. It returns when ctx has ended and
// running reconcilers have reached a point from which the next owner can continue.
func (r *Runner) Run(ctx context.Context) {
	for ctx.Err() == nil {
		lease, err := r.store.OpenSession(ctx, r.cfg.Replica, leaseTTL)
		if err != nil {
			if ctx.Err() == nil {
				r.Log.Warn("cannot open a session with the store; retrying", "error", err)
				retry.Pause(ctx, retryPause)
			}
			continue
		}
		err = r.newSession(lease).run(ctx)
		leave, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaseTTL)
		if cerr := lease.Close(leave); cerr != nil {
			r.Log.Warn("the session did not close; other replicas take over when it expires", "error", cerr)
		}
		cancel()
		if err != nil && ctx.Err() == nil {
			r.Log.Warn("cannot start reconciling; retrying", "error", err)
			retry.Pause(ctx, retryPause)
		}
	}
}

// Session holds the state that lasts as long as one lease of this replica: its shards and its
// work queue.
type Session struct {
	*Runner
	lease   *store.Session
	queue   *queue
	streaks streaks

	mu      sync.Mutex
	shards  [Shards]*shard // nil if another replica owns it
	changed chan struct{}  // signals that the replica's record is stale
}

// shard is a shard that this replica owns.
type shard struct {
	writer  *Writer
	life    context.Context // ends when the shard is given up or lost
	end     context.CancelFunc
	running sync.WaitGroup // reconcilers
}

func (r *Runner) newSession(lease *store.Session) *Session {
	s := &Session{Runner: r, lease: lease, changed: make(chan struct{}, 1)}
	names := make([]string, len(r.nouns))
	for i, n := range r.nouns {
		names[i] = n.Name()
	}
	s.queue = newQueue(s.reconcile, names...)
	s.queue.place = r.place
	return s
}

// run reconciles until ctx or the session ends. It returns an error only if it cannot start.
func (s *Session) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := s.announce(ctx); err != nil {
		return err
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, begin := range s.hooks {
		work := begin(s)
		wg.Go(func() { work(ctx) })
	}
	s.contact.begin()
	wg.Go(func() {
		select {
		case <-s.lease.Done():
			s.contact.end()
			s.Log.Warn("lost the session with the store; reconciling stops")
			cancel()
		case <-ctx.Done():
		}
	})
	s.startWatches(ctx, &wg, s.nouns)
	wg.Go(func() { s.claimShards(ctx) })
	wg.Go(func() { s.recordShards(ctx) })
	s.queue.serve(ctx, s.cfg.Workers)
	cancel()
	return nil
}

// Update commits what fn writes, without fencing. Objects in leased collections expire with the
// session.
func (s *Session) Update(ctx context.Context, fn func(tx *store.Tx) error) error {
	return s.users.Update(ctx, func(tx *store.Tx) error {
		tx.Under(s.lease)
		return fn(tx)
	})
}

// Owns reports whether this replica owns the shard of a place.
func (s *Session) Owns(place string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shards[ShardOf(place)] != nil
}

// owns reports whether this replica owns the shard of a key. A stale false is harmless, because
// a replica enqueues the whole shard when it acquires it.
func (s *Session) owns(k key) bool {
	place, ok := s.noun(k.Noun).Place(k.ID)
	return ok && s.Owns(place)
}

func (s *Session) set(i int, owned *shard) {
	s.mu.Lock()
	s.shards[i] = owned
	s.mu.Unlock()
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// owned returns the numbers of the shards that this replica owns.
func (s *Session) owned() []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	var owned []int
	for i, sh := range s.shards {
		if sh != nil {
			owned = append(owned, i)
		}
	}
	return owned
}

// addShard adds everything in a shard to the queue, so that work continues where its
// former owner left it.
func (s *Session) addShard(i int) {
	for _, n := range s.nouns {
		ids, err := n.IDs()
		if err != nil {
			s.Log.Error("cannot list the objects of a shard", "noun", n.Name(), "shard", i, "error", err)
		}
		for _, id := range ids {
			if place, ok := n.Place(id); ok && ShardOf(place) == i {
				s.queue.add(key{n.Name(), id})
			}
		}
	}

	s.addFailures(i)
}
