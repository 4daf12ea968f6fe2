package node

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/base/retry/failover"
	"github.com/pleiad/pleiad/internal/node/wire"
)

const (
	// linkPause is how long a node uses long polls after a controller has refused a link, as those
	// before v0.6.0 do.
	linkPause = 5 * time.Minute
	// busyFirst and busyLimit bound the pause after controllers were too busy for a link. It spreads
	// the nodes that reconnect after a restart.
	busyFirst, busyLimit = 2 * time.Second, 30 * time.Second
)

// linkDelay keeps a node from opening a link before a time.
type linkDelay struct {
	until time.Time
	// cause is the error of requests meanwhile. If it is nil, they work without a link.
	cause error
	// since is the time of the first failure, and busy counts those of controllers that were running.
	since time.Time
	busy  int
}

// after returns the delay that follows a failure. A controller that is down costs nothing to ask. But
// one that takes long to start has many nodes, which must not all return at once.
func (d linkDelay) after(err error) linkDelay {
	now := time.Now()
	if d.cause = err; d.since.IsZero() {
		d.since = now
	}
	pause := retry.Jitter(min(now.Sub(d.since)/4, busyLimit))
	if dial, ok := errors.AsType[*net.OpError](err); !ok || dial.Op != "dial" || dial.Timeout() {
		pause = max(pause, retry.Delay(d.busy, busyFirst, busyLimit))
		d.busy++
	}
	d.until = now.Add(pause)
	return d
}

// uplink is the node's end of a link; see wire.PathLink.
type uplink struct {
	controller string
	conn       io.ReadWriteCloser
	state      atomic.Pointer[linkState]
	answered   chan struct{} // holds one element if the controller has answered a beat
	down       chan struct{} // closed when the link has ended
	calls      chan<- wire.Call
}

// linkState is the latest notice of a link.
type linkState struct {
	wire.Notice
	outdated chan struct{} // closed when another notice arrives
}

// startUplink reads from an upgraded connection until it ends. It returns after the first notice.
func startUplink(ctx context.Context, controller string, conn io.ReadWriteCloser, calls chan<- wire.Call) (*uplink, error) {
	l := &uplink{controller: controller, conn: conn, answered: make(chan struct{}, 1), down: make(chan struct{}), calls: calls}
	empty := &linkState{outdated: make(chan struct{})}
	l.state.Store(empty)
	go l.read()
	select {
	case <-empty.outdated:
		return l, nil
	case <-l.down:
	case <-ctx.Done():
	}
	l.close()
	return nil, fmt.Errorf("%s sent no notice over the link", controller)
}

func (l *uplink) read() {
	defer close(l.down)
	defer func() { _ = l.conn.Close() }()
	lines := bufio.NewScanner(l.conn)
	lines.Buffer(make([]byte, 512), wire.MaxAnswer)
	for lines.Scan() {
		if len(lines.Bytes()) == 0 {
			nudge(l.answered)
			continue
		}
		next := &linkState{outdated: make(chan struct{})}
		if json.Unmarshal(lines.Bytes(), &next.Notice) != nil {
			return
		}
		previous := l.state.Swap(next)
		close(previous.outdated)
		for _, c := range next.Calls {
			if !slices.ContainsFunc(previous.Calls, func(known wire.Call) bool { return known.ID == c.ID }) {
				l.announce(c)
			}
		}
	}
}

// announce does not block.
func (l *uplink) announce(c wire.Call) {
	if len(c.URLs) == 0 {
		c.URLs = []string{l.controller}
	}
	select {
	case l.calls <- c:
	default:
	}
}

// close ends the link, and waits for its reader. It works on a nil link.
func (l *uplink) close() {
	if l != nil {
		_ = l.conn.Close()
		<-l.down
	}
}

// isUp works on a nil link.
func (l *uplink) isUp() bool {
	if l == nil {
		return false
	}
	select {
	case <-l.down:
		return false
	default:
		return true
	}
}

// beat sends a heartbeat, and returns when the controller has answered or the link has ended.
func (l *uplink) beat() {
	if _, err := l.conn.Write([]byte{wire.Beat}); err != nil {
		l.close()
	}
	select {
	case <-l.answered:
	case <-l.down:
	}
}

// awaitOtherPlan reports whether the controller has a plan with another hash, or gets one in time.
func (l *uplink) awaitOtherPlan(ctx context.Context, hash string, wait time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		state := l.state.Load()
		if state.PlanHash != hash && state.PlanHash != "" {
			return true
		}
		select {
		case <-state.outdated:
		case <-l.down:
			return false
		case <-ctx.Done():
			return false
		}
	}
}

func (c *Client) hasLink() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.link.isUp()
}

// beatOverLink sends a heartbeat over the link, or by opening one. It returns nil if the node has no link.
func (c *Client) beatOverLink(ctx context.Context) (*wire.Notice, error) {
	c.mu.Lock()
	l, urls := c.link, c.urls
	c.mu.Unlock()
	if l.isUp() {
		limited, cancel := context.WithTimeout(ctx, requestTimeout)
		stop := context.AfterFunc(limited, func() {
			c.order.Avoid(urls, l.controller) // first, because the request for a plan opens the next link at once
			l.close()
		})
		l.beat()
		stop()
		cancel()
	}
	l, err := c.linked(ctx)
	if l == nil {
		return nil, err
	}
	return &l.state.Load().Notice, nil
}

// linked returns the node's link, and opens one if necessary. Without a link and without an error,
// the caller must use ordinary requests. Those also bring the reason for a refusal.
func (c *Client) linked(ctx context.Context) (*uplink, error) {
	select {
	case c.linking <- struct{}{}:
		defer func() { <-c.linking }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	c.mu.Lock()
	l, urls, cert, delay := c.link, c.urls, c.cert, c.linkDelay
	c.mu.Unlock()
	switch {
	case l.isUp():
		return l, nil
	case cert == nil || time.Now().Before(delay.until):
		return nil, delay.cause
	}
	err := c.order.Try(ctx, urls, func(base string) (_ failover.Outcome, err error) {
		if l, err = c.openLink(ctx, base); err != nil && !errors.Is(err, errNoUpgrade) {
			return failover.Failed, err
		}
		return failover.Answered, nil
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.cert != cert, ctx.Err() != nil: // the link has the node's previous identity, or is no longer wanted
		l.close()
		return nil, err
	case err != nil:
		c.linkDelay = delay.after(err)
	case l == nil:
		c.linkDelay = linkDelay{until: time.Now().Add(linkPause)}
	default:
		c.link, c.linkDelay = l, linkDelay{}
	}
	return l, err
}

var errNoUpgrade = errors.New("the controller refuses to upgrade the connection")

func (c *Client) openLink(ctx context.Context, base string) (*uplink, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	conn, err := c.upgrade(ctx, base+wire.PathLink, wire.LinkProtocol)
	if err != nil {
		return nil, err
	}
	return startUplink(ctx, base, conn, c.calls)
}

// upgrade returns a new connection that speaks another protocol than HTTP. It outlasts ctx.
func (c *Client) upgrade(ctx context.Context, url, protocol string) (io.ReadWriteCloser, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Connection", "Upgrade")
	req.Header.Set("Upgrade", protocol)
	c.mu.Lock()
	// With a TLS configuration of its own, a transport uses HTTP/1.1, which has upgrades.
	transport := &http.Transport{DialContext: c.dial, TLSClientConfig: c.tlsConfig(), TLSHandshakeTimeout: requestTimeout}
	c.mu.Unlock()
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", req.URL, err)
	}
	if conn, ok := resp.Body.(io.ReadWriteCloser); ok && resp.StatusCode == http.StatusSwitchingProtocols {
		return conn, nil
	}
	defer func() { _ = resp.Body.Close() }()
	if !isOverloaded(resp.StatusCode) {
		return nil, errNoUpgrade
	}
	answer, _ := io.ReadAll(io.LimitReader(resp.Body, wire.MaxAnswer)) // without it, the error has the status
	return nil, refusal(resp.StatusCode, answer)
}
