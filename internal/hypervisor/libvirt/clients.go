package libvirt

import (
	"cmp"
	"context"
	"sync"
	"time"

	rpc "github.com/digitalocean/go-libvirt"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

const maxIdleClients = 4

// client is an open connection.
type client struct {
	*rpc.Libvirt
	wire *wire
}

// run calls f, and interrupts it by closing the connection when ctx ends.
func (c client) run(ctx context.Context, f func() error) error {
	closed := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		c.wire.Close()
		close(closed)
	})
	err := f()
	if !stop() {
		<-closed // or it could hit the next user of the connection
	}
	return c.wire.cause(err)
}

// close says goodbye first, because the daemon logs an error for a connection that just ends.
func (c client) close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.run(ctx, c.ConnectClose) // the connection may be broken already
	c.wire.Close()
}

// clients lends connections to one daemon.
type clients struct {
	dialer  dialer
	dialing driverkit.Locks

	mu     sync.Mutex
	idle   []client
	closed bool
}

// with lends a connection to f. It closes the connection after a failure, which may have left
// it in any state.
func (p *clients) with(ctx context.Context, f func(client) error) error {
	c, err := p.get(ctx)
	if err != nil {
		return err
	}
	err = c.run(ctx, func() error { return f(c) })
	if ignoreNotFound(err) != nil || !p.keep(c) {
		c.close()
	}
	return err
}

// keep adds a connection to the idle ones if there is room.
func (p *clients) keep(c client) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || len(p.idle) == maxIdleClients {
		return false
	}
	p.idle = append(p.idle, c)
	return true
}

// get tests an idle connection first, so that a restart of the daemon fails no later request.
func (p *clients) get(ctx context.Context) (client, error) {
	// A request with a long deadline must also notice soon that the daemon hangs.
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	for ctx.Err() == nil {
		c, ok := p.takeIdle()
		if !ok {
			c, err := p.open(ctx)
			if err != nil {
				err = cmp.Or(ctx.Err(), err)
			}
			return c, err
		}
		if c.run(ctx, func() error { _, err := c.ConnectGetLibVersion(); return err }) == nil {
			return c, nil
		}
		c.wire.Close()
	}
	return client{}, ctx.Err()
}

func (p *clients) takeIdle() (c client, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ok = len(p.idle) > 0; ok {
		c, p.idle = p.idle[0], p.idle[1:]
	}
	return c, ok
}

// open opens one connection at a time, because sshd drops logins if there are many at once.
func (p *clients) open(ctx context.Context) (client, error) {
	unlock, err := p.dialing.Lock(ctx, "")
	if err != nil {
		return client{}, err
	}
	defer unlock()
	w, err := p.dialer.dial(ctx)
	if err != nil {
		return client{}, err
	}
	defer close(w.opened)
	c := client{Libvirt: rpc.NewWithDialer(w), wire: w}
	if err = c.run(ctx, c.Connect); err != nil {
		w.Close()
	}
	return c, err
}

// close closes the idle connections now, and the others when they are returned.
func (p *clients) close() {
	p.mu.Lock()
	idle := p.idle
	p.idle, p.closed = nil, true
	p.mu.Unlock()
	for _, c := range idle {
		c.close()
	}
}
