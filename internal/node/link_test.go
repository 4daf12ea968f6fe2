package node

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// linker adds links to a test controller, which has none by itself.
type linker struct {
	*controller
	heartbeats atomic.Int64
	// hangs makes it ignore its links and requests, like a server that is cut off.
	hangs atomic.Bool
	// busy makes it turn links away.
	busy       atomic.Bool
	turnedAway atomic.Int64
	// firewall holds notices back until the next heartbeat closes it.
	firewall atomic.Pointer[chan struct{}]
}

func (l *linker) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case l.hangs.Load():
		<-r.Context().Done()
	case r.URL.Path == wire.PathLink && l.busy.Load():
		l.turnedAway.Add(1)
		panic(http.ErrAbortHandler)
	case r.URL.Path == wire.PathLink:
		l.link(w)
	default:
		l.controller.ServeHTTP(w, r)
	}
}

func (l *linker) link(w http.ResponseWriter) {
	w.Header().Set("Connection", "Upgrade")
	w.Header().Set("Upgrade", wire.LinkProtocol)
	w.WriteHeader(http.StatusSwitchingProtocols)
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	l.heartbeats.Add(1)
	ended := make(chan struct{})
	var notices sync.WaitGroup
	defer notices.Wait()
	defer conn.Close()
	defer close(ended)
	notices.Go(func() {
		for {
			l.mu.Lock()
			notice, changed := wire.Notice{Answer: l.answer, PlanHash: l.planHash}, l.planChanged
			l.mu.Unlock()
			if opened := l.firewall.Load(); opened != nil {
				select {
				case <-*opened:
				case <-ended:
				}
			}
			if !l.hangs.Load() {
				_ = json.NewEncoder(conn).Encode(notice)
			}
			select {
			case <-changed:
			case <-ended:
				return
			}
		}
	})
	for beat := make([]byte, 1); err == nil; {
		if _, err = io.ReadFull(conn, beat); err == nil && !l.hangs.Load() {
			l.heartbeats.Add(1)
			if opened := l.firewall.Swap(nil); opened != nil {
				close(*opened)
			}
			_, err = conn.Write(beat)
		}
	}
}

// addLinker starts another server of the world's controller, and makes it the agent's first choice.
func (w *world) addLinker(host string) *linker {
	l := &linker{controller: w.ctl}
	s := &httptest.Server{Listener: w.net.listen(host), Config: &http.Server{Handler: l}, TLS: w.ctl.tlsConfig(w.ctl.ca.serverCertificate(w.t, w.ctl.ca))}
	s.StartTLS()
	w.t.Cleanup(s.Close)
	w.boot.ControllerURLs = append([]string{"https://" + host + ":9443"}, w.boot.ControllerURLs...)
	return l
}

func TestIdleNodeUsesOnlyItsLink(t *testing.T) {
	inWorld(t, func(w *world) {
		l := w.addLinker("controller-2")
		w.start()
		for _, step := range []string{"first", "second"} {
			p, given := w.plan(command(step, "true")), time.Now()
			w.ctl.give(p)
			w.ctl.await(allDone(p))
			if took := time.Since(given); took > 0 {
				w.t.Errorf("got the %s plan after %s, want it at once", step, took)
			}
			synctest.Wait()
			var before, after int
			w.ctl.do(func() { before = w.ctl.requests })
			l.heartbeats.Store(0)
			<-time.After(time.Hour)
			w.ctl.do(func() { after = w.ctl.requests })
			if beats := l.heartbeats.Load(); after != before || beats < 360 {
				w.t.Errorf("got %d requests and %d heartbeats in an idle hour, want none and at least 360", after-before, beats)
			}
		}
	})
}

// A firewall that starts after a connection drops its incoming packets until one has gone out.
func TestPlanPassesANewFirewall(t *testing.T) {
	inWorld(t, func(w *world) {
		l := w.addLinker("controller-2")
		w.programs.set("nft", func(context.Context, Cmd) (Output, error) {
			l.firewall.Store(new(make(chan struct{})))
			return Output{}, nil
		})
		w.start()
		first, second := w.plan(command("firewall", "nft")), w.plan(command("second", "true"))
		w.ctl.give(first)
		w.ctl.await(allDone(first))

		began := time.Now()
		w.ctl.give(second)
		w.ctl.await(allDone(second))
		if took := time.Since(began); took > time.Second {
			w.t.Errorf("got the next plan after %s, want it within a second", took)
		}
	})
}

// Controllers close the link of a node that keeps sending more than ten heartbeats a second.
func TestQuickStepsCauseFewHeartbeats(t *testing.T) {
	inWorld(t, func(w *world) {
		l := w.addLinker("controller-2")
		w.programs.set("quick", func(ctx context.Context, _ Cmd) (Output, error) {
			retry.Pause(ctx, 20*time.Millisecond)
			return Output{}, nil
		})
		w.start()
		var steps []plan.Step
		for i := range 50 {
			steps = append(steps, command(fmt.Sprint("step-", i), "quick"))
		}
		p := w.plan(steps...)
		w.ctl.give(p)
		w.ctl.await(allDone(p))
		if got := l.heartbeats.Load(); got > 10 {
			w.t.Errorf("got %d heartbeats in a second, want at most 10", got)
		}
	})
}

func TestNodeLeavesALinkThatHangs(t *testing.T) {
	inWorld(t, func(w *world) {
		l := w.addLinker("controller-2")
		w.start()
		first, second := w.plan(command("first", "true")), w.plan(command("second", "true"))
		w.ctl.give(first)
		w.ctl.await(allDone(first))
		synctest.Wait()

		l.hangs.Store(true)
		began := time.Now()
		w.ctl.give(second)
		w.ctl.await(allDone(second))
		if took, limit := time.Since(began), heartbeatDefault+requestTimeout+pollPause; took > limit {
			w.t.Errorf("got the plan from the other controller after %s, want at most %s", took, limit)
		}
	})
}

func TestControllerWithoutLinksIsRarelyAsked(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start()
		<-time.After(time.Hour)
		w.ctl.do(func() {
			if got, most := w.ctl.linksRefused, int(time.Hour/linkPause)+1; got == 0 || got > most || len(w.ctl.beats) < 360 {
				w.t.Errorf("got %d requests for a link and %d heartbeats in an hour, want 1 to %d and at least 360", got, len(w.ctl.beats), most)
			}
		})
	})
}

func TestLongOutageSpreadsTheNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refused := &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		delay := linkDelay{}.after(refused)
		if got := time.Until(delay.until); got != 0 {
			t.Errorf("got a pause of %s at the start of an outage, want none", got)
		}
		<-time.After(10 * time.Minute)
		if got := time.Until(delay.after(refused).until); got < busyLimit/2 || got > busyLimit {
			t.Errorf("got a pause of %s after ten minutes, want %s to %s", got, busyLimit/2, busyLimit)
		}
	})
}

func TestNodeSparesABusyController(t *testing.T) {
	inWorld(t, func(w *world) {
		l := w.addLinker("controller-2")
		w.boot.ControllerURLs = w.boot.ControllerURLs[:1]
		l.busy.Store(true)
		w.start()
		<-time.After(time.Hour)
		if got, most := l.turnedAway.Load(), int64(2*time.Hour/busyLimit)+5; got == 0 || got > most {
			w.t.Errorf("got %d attempts in an hour, want 1 to %d", got, most)
		}
		l.busy.Store(false)
		p := w.plan(command("first", "true"))
		w.ctl.give(p)
		w.ctl.await(allDone(p))
	})
}
