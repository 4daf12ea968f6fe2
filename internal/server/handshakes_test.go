package server

import (
	"context"
	"crypto/tls"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// storm starts handshakes of nodes at once, and returns how many the gate admits.
func storm(t *testing.T, g *handshakeGate, nodes int, each time.Duration) int {
	t.Helper()
	var admitted atomic.Int64
	var all sync.WaitGroup
	for range nodes {
		all.Go(func() {
			handshake, end := context.WithCancel(t.Context())
			defer end()
			if g.enter(handshake) {
				admitted.Add(1)
				<-time.After(each)
			}
		})
	}
	all.Wait()
	return int(admitted.Load())
}

func TestHandshakesOfNodesArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var excused atomic.Bool
		g := newHandshakeGate(func() { excused.Store(true) })
		if got := storm(t, g, 1000, 10*time.Millisecond); got != 1000 || excused.Load() {
			t.Errorf("got %d of 1000 quick handshakes, excused %v; want all, and no excuse", got, excused.Load())
		}
		const least = handshakeSlots * int(handshakeQueue/handshakeTurn)
		for _, want := range []bool{true, false} {
			excused.Store(false)
			if got := storm(t, g, 1000, reconnecting); got < least || got > least+handshakeSlots || excused.Load() != want {
				t.Errorf("got %d of 1000 stalled handshakes, excused %v; want about %d, %v", got, excused.Load(), least, want)
			}
		}
	})
}

func TestPeopleDoNotWaitBehindNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newHandshakeGate(func() {})
		for range handshakeSlots {
			g.slots <- struct{}{}
		}
		config := g.guard(&tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return nil, nil }})
		_, browser := config.GetConfigForClient(&tls.ClientHelloInfo{SupportedVersions: []uint16{tls.VersionTLS13, tls.VersionTLS12}})
		_, agent := config.GetConfigForClient(&tls.ClientHelloInfo{SupportedVersions: []uint16{tls.VersionTLS13}})
		if browser != nil || agent == nil {
			t.Errorf("got %v for a browser and %v for an agent, want only the agent turned away", browser, agent)
		}
	})
}
