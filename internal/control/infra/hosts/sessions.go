package hosts

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Sessions keeps one session with each host. Connecting to one host does not delay
// connecting to another.
type Sessions struct {
	store      store.Reader
	connectors hypervisor.Connectors
	// certificate and key are the client credentials for hypervisors, in PEM.
	certificate, key []byte
	clock            func() time.Time
	rejections       rejections

	mu       sync.Mutex
	sessions map[string]*session
}

// NewSessions returns Sessions that connect with the given client certificate.
func NewSessions(base tasks.Base, connectors hypervisor.Connectors, certificate, key []byte) *Sessions {
	return &Sessions{
		store: base.Store, clock: base.Clock, connectors: connectors, certificate: certificate, key: key,
		sessions: map[string]*session{}, rejections: rejections{last: map[account]rejection{}},
	}
}

// session ends when its host is dropped, which also cancels an attempt to connect.
type session struct {
	life   context.Context
	end    context.CancelFunc
	lock   chan struct{} // holds one token, taken while driver is set or being connected
	driver hypervisor.Driver
	login  login // that driver was opened with
}

// connecting takes the session's lock. It returns a context that ends with ctx or the
// session, and a function that releases the lock.
func (s *session) connecting(ctx context.Context) (context.Context, func(), error) {
	select {
	case <-s.lock:
	case <-ctx.Done():
		return nil, nil, context.Cause(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.life, cancel)
	return ctx, func() { stop(); cancel(); s.lock <- struct{}{} }, nil
}

// Failed reports whether an error means that the whole host is unavailable. The caller should
// then trigger a health check.
func Failed(err error) bool {
	return errors.Is(err, model.ErrorOf(model.CodeHostUnreachable)) || errors.Is(err, model.ErrorOf(model.CodeHostUnauthorized)) ||
		errors.Is(err, model.ErrorOf(model.CodeHostCertificate))
}

// Reach returns the session with a host. If the host is marked unreachable, Reach fails
// immediately; the health check wakes the waiting work when the host is back.
func (p *Sessions) Reach(ctx context.Context, h *model.Host) (hypervisor.Driver, error) {
	if err := h.Unreachable(); err != nil {
		return nil, err
	}
	return p.Driver(ctx, h)
}

// Do calls do with the session of a host that answers.
func (p *Sessions) Do(ctx context.Context, hostID string, do func(hypervisor.Driver) error) error {
	h, err := store.Hosts.Get(p.store, hostID)
	if err != nil {
		return err
	}
	d, err := p.Reach(ctx, h)
	if err != nil {
		return err
	}
	return do(d)
}

// Driver returns the session with a host. It connects if there is none, or if any replica has
// changed the host's login since.
func (p *Sessions) Driver(ctx context.Context, h *model.Host) (hypervisor.Driver, error) {
	s := p.session(h.ID)
	ctx, done, err := s.connecting(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	l, err := p.storedLogin(p.store, h.ID)
	if err != nil {
		return nil, err
	}
	if s.driver != nil && s.login.equal(l) {
		return s.driver, nil
	}
	s.disconnect()
	d, err := p.open(ctx, l)
	if err != nil {
		return nil, err
	}
	s.driver, s.login = d, l
	return d, nil
}

// firstContact inspects a new host and asks for its facts. Dropping the host cancels it.
func (p *Sessions) firstContact(ctx context.Context, id string) (fingerprint string, facts model.HostFacts, err error) {
	ctx, done, err := p.session(id).connecting(ctx)
	if err != nil {
		return "", facts, err
	}
	defer done()
	l, err := p.storedLogin(p.store, id)
	if err != nil {
		return "", facts, err
	}
	if err := l.admit(ctx, p.clock); err != nil {
		return "", facts, err
	}
	return l.facts(ctx)
}

// dial opens a session that the caller must close.
func (p *Sessions) dial(ctx context.Context, h *model.Host) (hypervisor.Driver, error) {
	l, err := p.storedLogin(p.store, h.ID)
	if err != nil {
		return nil, err
	}
	return p.open(ctx, l)
}

// open connects to a host, unless it has recently rejected the password.
func (p *Sessions) open(ctx context.Context, l login) (hypervisor.Driver, error) {
	if err := p.rejections.check(l.account(), p.clock()); err != nil {
		return nil, err
	}
	d, _, err := l.connector.Connect(ctx, l.Target)
	p.rejections.record(l.account(), err, p.clock())
	return d, err
}

func (p *Sessions) session(id string) *session {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.sessions[id]
	if s == nil {
		s = &session{lock: make(chan struct{}, 1)}
		s.lock <- struct{}{}
		s.life, s.end = context.WithCancel(context.Background())
		p.sessions[id] = s
	}
	return s
}

// Drop closes a host's session; the next use opens another.
func (p *Sessions) Drop(id string) {
	p.mu.Lock()
	s := p.sessions[id]
	delete(p.sessions, id)
	p.mu.Unlock()
	if s != nil {
		s.close()
	}
}

// Close closes all sessions.
func (p *Sessions) Close() {
	p.mu.Lock()
	all := p.sessions
	p.sessions = map[string]*session{}
	p.mu.Unlock()
	for _, s := range all {
		s.close()
	}
}

func (s *session) close() {
	s.end() // cancels an attempt to connect
	<-s.lock
	defer func() { s.lock <- struct{}{} }()
	s.disconnect()
}

// disconnect must be called with the lock held.
func (s *session) disconnect() {
	if s.driver != nil {
		_ = s.driver.Close() // best effort
		s.driver = nil
	}
}
