package server

import (
	"context"
	"crypto/tls"
	"errors"
	"time"
)

const (
	// handshakeSlots is the number of nodes whose TLS handshakes run at once.
	handshakeSlots = 64
	// handshakeTurn is how long a handshake keeps its slot, so that slow clients cannot hold up the others.
	handshakeTurn = 500 * time.Millisecond
	// handshakeQueue is how long a node waits for a slot. It is well below the timeout of agents.
	handshakeQueue = 3 * time.Second
	// reconnecting is the time after a start in which turning nodes away does not count as their silence.
	reconnecting = 10 * time.Minute
)

var errBusy = errors.New("too many nodes are connecting at once")

// handshakeGate paces the TLS handshakes of nodes. After a restart, thousands connect at once. If they
// shared the CPU, all would time out and try again, and users would wait behind them.
type handshakeGate struct {
	slots   chan struct{}
	started time.Time
	// excuse is called when a node is turned away soon after the start.
	excuse func()
}

func newHandshakeGate(excuse func()) *handshakeGate {
	return &handshakeGate{slots: make(chan struct{}, handshakeSlots), started: time.Now(), excuse: excuse}
}

// guard makes the handshakes of nodes with a configuration pass the gate.
func (g *handshakeGate) guard(config *tls.Config) *tls.Config {
	guarded := config.Clone()
	guarded.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if isNodeOrReplica(hello) && !g.enter(hello.Context()) {
			return nil, errBusy
		}
		return config.GetConfigForClient(hello)
	}
	return guarded
}

// enter takes a slot until a handshake or its turn ends, and reports whether it got one in time.
func (g *handshakeGate) enter(handshake context.Context) bool {
	select {
	case g.slots <- struct{}{}:
	case <-time.After(handshakeQueue):
		if time.Since(g.started) < reconnecting {
			g.excuse()
		}
		return false
	}
	turn, cancel := context.WithTimeout(handshake, handshakeTurn)
	context.AfterFunc(turn, func() {
		cancel()
		<-g.slots
	})
	return true
}
