package api

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/throttle"
	"github.com/pleiad/pleiad/internal/node/wire"
)

// linkSlack is added to three missed heartbeats, after which a link is closed.
const linkSlack = 30 * time.Second

// link is the server's end of a node's link; see wire.PathLink. It has one goroutine, and keeps
// nothing of the request that opened it.
type link struct {
	s           *server
	node        string
	certificate *x509.Certificate
	ca          string // fingerprint of the certificate's CA
	conn        net.Conn
	woken       atomic.Bool
	told        *wire.Notice
}

// link upgrades a connection. A node that may not have a link gets an ordinary error.
func (a agents) link(w http.ResponseWriter, r *http.Request) {
	if err := checkUpgrade(r, wire.LinkProtocol); err != nil {
		a.s.refuse(w, r, err)
		return
	}
	chain := r.TLS.VerifiedChains[0]
	l := &link{s: a.s, node: nodeOf(r), certificate: chain[0], ca: pki.Fingerprint(chain[len(chain)-1].Raw)}
	if err := l.heartbeat(); err != nil {
		a.s.refuse(w, r, err)
		return
	}
	var err error
	if l.conn, err = upgrade(w, wire.LinkProtocol); err != nil {
		return
	}
	// The link keeps the request's slot, which limits the links of a node.
	n := noteOf(r.Context())
	release := n.release
	n.release = func() {}
	a.s.Links.Go(func() {
		defer release()
		if err := l.serve(); !errors.Is(err, io.EOF) {
			l.s.log.Debug("a node's link has ended", "node", l.node, "cause", err)
		}
	})
}

// serve answers heartbeats and sends notices until the link ends, and returns why it has.
func (l *link) serve() error {
	defer func() { _ = l.conn.Close() }()
	defer context.AfterFunc(l.s.Life, func() { _ = l.conn.Close() })()
	defer l.s.Nodes.FollowPlan(l.node, l.wake)()
	limit := 3*l.s.HeartbeatInterval + linkSlack
	for last, beat := time.Now(), false; ; {
		err := l.answer(beat)
		if err == nil {
			beat, err = l.await(last.Add(limit))
		}
		if beat {
			last, err = time.Now(), l.heartbeat()
		}
		if err != nil {
			return err
		}
	}
}

// wake interrupts await. It does not block.
func (l *link) wake() {
	l.woken.Store(true)
	_ = l.conn.SetReadDeadline(time.Unix(1, 0))
}

// await returns when the node sends a heartbeat, or when the link is woken.
func (l *link) await(deadline time.Time) (beat bool, err error) {
	if err := l.conn.SetReadDeadline(deadline); err != nil || l.woken.Swap(false) {
		return false, err
	}
	var got [1]byte
	_, err = io.ReadFull(l.conn, got[:])
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded) && time.Now().Before(deadline):
		return false, nil
	case err == nil && got[0] != wire.Beat:
		return false, errors.New("the node has sent something other than a heartbeat")
	}
	return err == nil, err
}

func (l *link) heartbeat() error {
	if err := throttle.Refusal("heartbeats", l.s.limits.beats.Take(l.node, 1, l.s.limits.now())); err != nil {
		return err
	}
	return l.s.Nodes.Heartbeat(l.s.Life, l.node)
}

// answer sends a notice if there is news, and then the answer to a heartbeat.
func (l *link) answer(beat bool) error {
	notice, err := l.notice()
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if l.told == nil || !sameNotice(*l.told, notice) {
		l.told = new(notice)
		if err := json.NewEncoder(&out).Encode(l.told); err != nil {
			return err
		}
	}
	if beat {
		out.WriteByte(wire.Beat)
	}
	if out.Len() == 0 {
		return nil
	}
	_ = l.conn.SetWriteDeadline(time.Now().Add(linkSlack)) // fails only if Write does
	_, err = l.conn.Write(out.Bytes())
	return err
}

// notice returns what the node should know. It fails if the link has outlived the node's certificate or its CA.
func (l *link) notice() (n wire.Notice, err error) {
	if _, err := l.s.NodeFromCertificate(l.certificate); err != nil {
		return n, err
	}
	if n.Answer = l.s.guidance(l.node); !slices.Contains(n.CAs, l.ca) {
		return n, errors.New("the CA of the node's certificate is no longer trusted")
	}
	n.WantsHeartbeat = len(n.CAs) > 1 && l.s.Authority.Awaits(l.node)
	n.Calls = l.s.Calls.Pending(l.node)
	n.PlanHash, err = l.s.Nodes.PlanHash(l.node)
	return n, err
}

func sameNotice(a, b wire.Notice) bool {
	return a.PlanHash == b.PlanHash && a.WantsHeartbeat == b.WantsHeartbeat && a.HeartbeatSeconds == b.HeartbeatSeconds &&
		slices.Equal(a.Controllers, b.Controllers) && slices.Equal(a.CAs, b.CAs) &&
		slices.EqualFunc(a.Calls, b.Calls, func(a, b wire.Call) bool { return a.ID == b.ID })
}
