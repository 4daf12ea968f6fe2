package driverkit

import (
	"context"
	"sync"
)

// Locks provides one mutex per key. A caller stops waiting when its context ends. The
// zero value is ready for use.
type Locks struct {
	mu   sync.Mutex
	held map[string]*keyedLock
}

type keyedLock struct {
	token chan struct{}
	users int
}

// Do calls f while it holds the lock of a key.
func (m *Locks) Do(ctx context.Context, key string, f func() error) error {
	unlock, err := m.Lock(ctx, key)
	if err != nil {
		return err
	}
	defer unlock()
	return f()
}

// Lock locks a key and returns the function that unlocks it.
func (m *Locks) Lock(ctx context.Context, key string) (func(), error) {
	m.mu.Lock()
	if m.held == nil {
		m.held = map[string]*keyedLock{}
	}
	l := m.held[key]
	if l == nil {
		l = &keyedLock{token: make(chan struct{}, 1)}
		m.held[key] = l
	}
	l.users++
	m.mu.Unlock()
	leave := func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if l.users--; l.users == 0 {
			delete(m.held, key)
		}
	}
	select {
	case l.token <- struct{}{}:
		return func() { <-l.token; leave() }, nil
	case <-ctx.Done():
		leave()
		return nil, context.Cause(ctx)
	}
}
