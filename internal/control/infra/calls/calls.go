// Package calls connects the server to a node's agent, for logs and shells.
//
// Nodes accept no connections, so a call is announced on the node's link, and the agent connects to
// the replica that waits. That link may end at another replica. Each replica therefore publishes
// the calls that it waits for, and all replicas announce them.
package calls

import (
	"context"
	"crypto/rand"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/store"
)

// answerTimeout is how long a node has to connect. It is shorter than the time after which the Go
// client asks another replica.
const answerTimeout = 10 * time.Second

// waitingCalls are the calls that one replica waits for.
type waitingCalls struct {
	Replica string   `json:"replica"`
	URLs    []string `json:"urls"`
	// Nodes has the id of the node, by that of the call.
	Nodes map[string]string `json:"nodes"`
}

var shared = store.NewCollection("calls", store.Schema[waitingCalls]{
	ID: func(w *waitingCalls) string { return w.Replica }, Leased: true,
})

// Config holds the dependencies of a Switchboard.
type Config struct {
	tasks.Base
	// Replica is the id of this replica, and URLs are where nodes reach it.
	Replica string
	URLs    []string
	// Shared reports whether the store can have other replicas.
	Shared func() bool
	// Wake makes the links of a node ask for Pending again. It must not block.
	Wake func(nodeID string)
}

// Switchboard holds the calls that wait for their nodes.
type Switchboard struct {
	Config
	changed chan struct{} // holds one element if waiting must be published

	mu        sync.Mutex
	waiting   map[string]waiter        // by the id of the call
	elsewhere map[string]*waitingCalls // by replica
}

type waiter struct {
	nodeID   string
	answered chan io.ReadWriteCloser // holds one element
}

// New returns a Switchboard. It knows the calls of other replicas only while Run is running.
func New(cfg Config) *Switchboard {
	return &Switchboard{Config: cfg, changed: make(chan struct{}, 1), waiting: map[string]waiter{}, elsewhere: map[string]*waitingCalls{}}
}

// Call waits until a node has connected. The caller must close the connection.
func (s *Switchboard) Call(ctx context.Context, node *model.VM) (*call.Conn, error) {
	id, w := rand.Text(), waiter{node.ID, make(chan io.ReadWriteCloser, 1)}
	s.mu.Lock()
	s.waiting[id] = w
	s.mu.Unlock()
	s.announce(node.ID)

	var failure error
	select {
	case conn := <-w.answered:
		return call.NewConn(conn), nil
	case <-ctx.Done():
		failure = ctx.Err()
	case <-time.After(answerTimeout):
		failure = model.Errorf(model.CodeNodeNotReporting, "the agent of node %s did not answer within %s", node.Name, answerTimeout).With("node", node.Name).
			WithAction("try again, or restart the node with 'pleiad node restart %s'", node.Name)
	}
	if _, unanswered := s.take(node.ID, id); !unanswered {
		return call.NewConn(<-w.answered), nil
	}
	return nil, failure
}

// Answer hands a node's connection to the call that waits for it. If none does, it closes the connection.
func (s *Switchboard) Answer(nodeID, callID string, conn io.ReadWriteCloser) {
	if w, found := s.take(nodeID, callID); found {
		w.answered <- conn
	} else {
		_ = conn.Close()
	}
}

// Awaits reports whether this replica waits for a node to answer a call.
func (s *Switchboard) Awaits(nodeID, callID string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	w, found := s.waiting[callID]
	return found && w.nodeID == nodeID
}

// take ends the wait for a call. It succeeds only once.
func (s *Switchboard) take(nodeID, callID string) (w waiter, found bool) {
	s.mu.Lock()
	w, found = s.waiting[callID]
	if found = found && w.nodeID == nodeID; found {
		delete(s.waiting, callID)
	}
	s.mu.Unlock()
	if found {
		s.announce(nodeID)
	}
	return w, found
}

func (s *Switchboard) announce(nodeID string) {
	s.Wake(nodeID)
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Pending returns the calls that wait for a node on any replica, sorted by id.
func (s *Switchboard) Pending(nodeID string) (all []wire.Call) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, w := range s.waiting {
		if w.nodeID == nodeID {
			all = append(all, wire.Call{ID: id})
		}
	}
	for _, other := range s.elsewhere {
		for id, node := range other.Nodes {
			if node == nodeID {
				all = append(all, wire.Call{ID: id, URLs: other.URLs})
			}
		}
	}
	slices.SortFunc(all, func(a, b wire.Call) int { return strings.Compare(a.ID, b.ID) })
	return all
}

// Share publishes the calls that this replica waits for. It is a hook for Runner.OnSession.
func (s *Switchboard) Share(session *reconcile.Session) func(context.Context) {
	return func(ctx context.Context) {
		for s.Shared() {
			select {
			case <-s.changed:
			case <-ctx.Done():
				return
			}
			record := s.record()
			if err := session.Update(ctx, func(tx *store.Tx) error { return shared.Put(tx, record) }); err != nil && ctx.Err() == nil {
				s.Log.Warn("cannot share the calls of nodes with the other replicas", "error", err)
			}
		}
	}
}

func (s *Switchboard) record() *waitingCalls {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &waitingCalls{Replica: s.Replica, URLs: s.URLs, Nodes: map[string]string{}}
	for id, w := range s.waiting {
		r.Nodes[id] = w.nodeID
	}
	return r
}

// Run follows the calls of the other replicas until ctx ends.
func (s *Switchboard) Run(ctx context.Context) {
	for e := range shared.Watch(ctx, s.Store, store.WatchOptions{Present: true}) {
		if e.ID == s.Replica {
			continue
		}
		var nodes []string
		s.mu.Lock()
		if delete(s.elsewhere, e.ID); e.New != nil {
			s.elsewhere[e.ID], nodes = e.New, slices.Collect(maps.Values(e.New.Nodes))
		}
		s.mu.Unlock()
		for _, id := range nodes {
			s.Wake(id)
		}
	}
}
