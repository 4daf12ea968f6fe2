package docker

import (
	"cmp"
	"context"
	"sync"
)

// counter counts users by key. Its zero value is ready.
type counter struct {
	mu   sync.Mutex
	keys map[string]*counted
}

type counted struct {
	users int
	idle  chan struct{} // closed when the last user is done
}

// add counts a user until done is called. last reports whether it was the only one left.
func (c *counter) add(key string) (done func() (last bool)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.keys == nil {
		c.keys = map[string]*counted{}
	}
	n := cmp.Or(c.keys[key], &counted{idle: make(chan struct{})})
	c.keys[key] = n
	n.users++
	return func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		if n.users--; n.users == 0 {
			delete(c.keys, key)
			close(n.idle)
		}
		return n.users == 0
	}
}

// await returns when a key has no users.
func (c *counter) await(ctx context.Context, key string) error {
	c.mu.Lock()
	n := c.keys[key]
	c.mu.Unlock()
	if n == nil {
		return nil
	}
	select {
	case <-n.idle:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// locks admits one user for each key. Its zero value is ready.
type locks struct{ held sync.Map }

func (l *locks) lock(ctx context.Context, key string) (unlock func(), _ error) {
	released := make(chan struct{})
	for {
		other, taken := l.held.LoadOrStore(key, released)
		if !taken {
			return func() {
				l.held.Delete(key)
				close(released)
			}, nil
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
