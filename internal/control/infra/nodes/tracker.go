package nodes

import (
	"maps"
	"slices"
	"sync"
)

// Tracker records each node's last heartbeat, and which nodes are waiting for a plan.
//
// It lives in memory, because committing every heartbeat of thousands of nodes would be too
// costly. Replicas exchange heartbeats periodically. After a restart, silence is measured from
// the start time.
type Tracker struct {
	urgent chan struct{} // signals that heartbeats should be published immediately

	mu      sync.Mutex
	started int64
	heard   map[string]int64     // last contact with this replica
	remote  map[string]int64     // last contact according to other replicas or the store
	beats   map[string]int64     // last real contact with any replica; a launch does not count
	waiting map[string][]*func() // called when the node's plan changes
}

// NewTracker returns an empty Tracker.
func NewTracker(now int64) *Tracker {
	return &Tracker{
		urgent: make(chan struct{}, 1), started: now,
		heard: map[string]int64{}, remote: map[string]int64{}, beats: map[string]int64{}, waiting: map[string][]*func(){},
	}
}

// Mirror gives the tracker of a fork of the store what the original knows now.
func (t *Tracker) Mirror(original *Tracker) {
	original.mu.Lock()
	defer original.mu.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()

	t.started = original.started
	t.heard, t.remote, t.beats = maps.Clone(original.heard), maps.Clone(original.remote), maps.Clone(original.beats)
}

// restart resets the silence of all nodes.
func (t *Tracker) restart(now int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.started = now
}

// Heard records a heartbeat of a node on this replica.
func (t *Tracker) Heard(id string, now int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heard[id], t.beats[id] = now, max(t.beats[id], now)
}

// Launched measures the silence of a new node from now, and notifies the other replicas immediately. It is no heartbeat.
func (t *Tracker) Launched(id string, now int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heard[id] = now
	select {
	case t.urgent <- struct{}{}:
	default:
	}
}

// HeardElsewhere records a heartbeat that another replica received.
func (t *Tracker) HeardElsewhere(id string, at int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.remote[id], t.beats[id] = max(t.remote[id], at), max(t.beats[id], at)
}

// LaunchedElsewhere records that another replica has started a new node.
func (t *Tracker) LaunchedElsewhere(id string, at int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.remote[id] = max(t.remote[id], at)
}

// LastHeartbeat returns when a node last contacted any replica, or 0 if this replica does not know.
// Unlike Silent, it ignores restarts of the server, and the node's launch.
func (t *Tracker) LastHeartbeat(id string) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.beats[id]
}

// onlyLaunched reports whether a node has been silent since this replica launched it.
func (t *Tracker) onlyLaunched(id string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.beats[id] < t.heard[id]
}

func (t *Tracker) forget(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.heard, id)
	delete(t.remote, id)
	delete(t.beats, id)
}

// Silent returns the milliseconds since a node's last heartbeat.
func (t *Tracker) Silent(id string, now int64) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return max(0, now-max(t.heard[id], t.remote[id], t.started))
}

// follow calls changed whenever the node's plan changes, until stop is called.
func (t *Tracker) follow(id string, changed func()) (stop func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waiting[id] = append(t.waiting[id], &changed)
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.waiting[id] = slices.DeleteFunc(t.waiting[id], func(f *func()) bool { return f == &changed })
		if len(t.waiting[id]) == 0 {
			delete(t.waiting, id)
		}
	}
}

// Notify wakes the links and the long polls of a node.
func (t *Tracker) Notify(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, changed := range t.waiting[id] {
		(*changed)()
	}
}

func (t *Tracker) notifyAll() {
	t.mu.Lock()
	ids := slices.Collect(maps.Keys(t.waiting))
	t.mu.Unlock()
	for _, id := range ids {
		t.Notify(id)
	}
}

// heardSince returns the nodes that have contacted this replica since the given time, and the
// age of each one's last heartbeat.
func (t *Tracker) heardSince(since, now int64) (ids []string, ages map[string]int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	ages = map[string]int64{}
	for id, at := range t.heard {
		if at >= since {
			ids = append(ids, id)
			ages[id] = max(0, now-at)
		}
	}
	slices.Sort(ids)
	return ids, ages
}
