package node

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

func anyReport(plan.Report) bool { return true }

func TestRegistrationAnswersLost(t *testing.T) {
	inWorld(t, func(w *world) {
		w.ctl.lose = 3
		w.start()
		w.ctl.await(anyReport)
		w.ctl.do(func() {
			if w.ctl.lose != 0 || len(w.ctl.enrolled) != 1 {
				t.Errorf("got %d answers left to lose, %d nodes registered; want 0, 1", w.ctl.lose, len(w.ctl.enrolled))
			}
		})
		w.mustLog("registration failed; retrying")
	})
}

// After a crash during the registration, the agent must register with the same key.
func TestRegistrationAfterCrash(t *testing.T) {
	inWorld(t, func(w *world) {
		w.ctl.lose = 1 << 30
		stop := w.start()
		<-time.After(time.Minute)
		stop()
		w.ctl.do(func() { w.ctl.lose = 0 })
		w.start()
		w.ctl.await(anyReport)
	})
}

func TestTokenWithAnotherKey(t *testing.T) {
	inWorld(t, func(w *world) {
		stop := w.start()
		w.ctl.await(anyReport)
		stop()
		// A node with a copy of the token, but not of the key.
		w.root = t.TempDir()
		w.start()
		<-time.After(time.Minute)
		w.mustLog(string(model.CodeInvalidRegistered))
	})
}

func TestExpiredToken(t *testing.T) {
	inWorld(t, func(w *world) {
		w.ctl.allow(testToken, testNode, -time.Second)
		w.start()
		<-time.After(2 * time.Minute)
		w.mustLog("ExpiredAuthToken", "the token has expired", "recreate the node")
		if n := strings.Count(w.log.String(), "registration failed"); n > 4 {
			t.Errorf("got %d log lines for one failure in two minutes, want at most 4", n)
		}
		w.ctl.do(func() {
			if w.ctl.requests < 20 || w.ctl.requests > 80 {
				t.Errorf("got %d requests in two minutes, want 20 to 80", w.ctl.requests)
			}
		})
		w.ctl.allow(testToken, testNode, time.Hour)
		w.ctl.await(anyReport)
	})
}

// The agent must not send its token to a server that is not its controller.
func TestImpostors(t *testing.T) {
	for _, name := range []string{"own CA", "own CA, showing the real one", "own CA, pinned by PEM", "fingerprint of a leaf"} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				impostor := newController(t)
				impostor.allow(testToken, testNode, time.Hour)
				cert := impostor.ca.serverCertificate(t, impostor.ca)
				switch name {
				case "own CA, showing the real one":
					cert = impostor.ca.serverCertificate(t, impostor.ca, w.ctl.ca)
				case "own CA, pinned by PEM":
					w.boot.CAFingerprint, w.boot.CA = "", w.ctl.ca.pem()
				case "fingerprint of a leaf":
					// The operator has configured the fingerprint of a server certificate
					// instead of the CA's.
					leaf := must(parseCertificates(certPEM(cert.Certificate[0])))(t)[0]
					w.boot.CAFingerprint = bootstrap.Fingerprint(leaf)
				}
				s := impostor.serve(w.net.listen("controller-1"), cert)
				w.t.Cleanup(s.Close)
				w.start()
				<-time.After(time.Minute)
				impostor.do(func() {
					if impostor.requests != 0 {
						t.Errorf("the impostor got %d requests, want none", impostor.requests)
					}
				})
				w.mustLog("registration failed")
				if _, err := os.Stat(filepath.Join(w.root, stateDir, fileCert)); err == nil {
					t.Error("the agent saved a certificate, want none")
				}
			})
		})
	}
}

// The agent must refuse invalid credentials, even from the right controller.
func TestInvalidCredentials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca, other := newAuthority(t), newAuthority(t)
		st := must(openState(t.TempDir()))(t)
		defer st.close()
		boot := bootstrap.Bootstrap{NodeID: testNode, ControllerURLs: []string{"https://c"}, CA: ca.pem()}
		id := must(openIdentity(st, boot, must(NewClient(boot, nil))(t), nil))(t)
		otherKey := must(parseKey(must(newKey())(t)))(t)
		good := certPEM(ca.issue(t, testNode, &id.key.PublicKey, time.Hour).Raw)
		for name, c := range map[string]struct{ cert, ca, err string }{
			"not PEM":      {"x", ca.pem(), "no PEM certificate"},
			"no CA":        {good, "", "CA: no PEM certificate"},
			"another CA":   {good, other.pem(), "does not contain the CA"},
			"another key":  {certPEM(ca.issue(t, testNode, &otherKey.PublicKey, time.Hour).Raw), ca.pem(), "another key"},
			"another node": {certPEM(ca.issue(t, "node-2", &id.key.PublicKey, time.Hour).Raw), ca.pem(), `to "node-2"`},
			"other issuer": {certPEM(other.issue(t, testNode, &id.key.PublicKey, time.Hour).Raw), ca.pem(), "unknown authority"},
			"expired":      {certPEM(ca.issue(t, testNode, &id.key.PublicKey, -time.Second).Raw), ca.pem(), "expired"},
		} {
			err := id.take(wire.Credentials{Certificate: c.cert, CA: c.ca})
			if err == nil || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s: got error %v, want %q", name, err, c.err)
			}
		}
		if raw, err := st.read(fileCert); raw != nil || err != nil || id.leaf != nil {
			t.Error("the agent saved or used invalid credentials")
		}
		if err := id.take(wire.Credentials{Certificate: good, CA: other.pem() + ca.pem()}); err != nil {
			t.Errorf("a bundle with an additional CA: %v", err)
		}
	})
}

func TestCertificateRenewal(t *testing.T) {
	inWorld(t, func(w *world) {
		w.ctl.certLife = 3 * time.Hour
		w.ctl.answer.HeartbeatSeconds = 600
		w.start()
		w.ctl.await(anyReport)
		<-time.After(119 * time.Minute)
		w.ctl.do(func() {
			if len(w.ctl.serials) != 1 {
				t.Errorf("got %d certificates after 1:59, want 1", len(w.ctl.serials))
			}
			w.ctl.down = true
		})
		<-time.After(20 * time.Minute)
		w.ctl.do(func() { w.ctl.down = false })
		<-time.After(30 * time.Hour)
		w.ctl.do(func() {
			if n := len(w.ctl.serials); n < 12 || n > 20 {
				t.Errorf("got %d certificates in 32 hours, want 12 to 20", n)
			}
			// The interval is the one that the controller asked for.
			if n := len(w.ctl.beats); n < 185 || n > 220 {
				t.Errorf("got %d heartbeats in 32 hours, want 185 to 220", n)
			}
		})
		w.mustLog("renewal of the node's certificate failed", "renewal of the node's certificate succeeded again")
	})
}

func TestControllerFails(t *testing.T) {
	inWorld(t, func(w *world) {
		w.boot.ControllerURLs = []string{"https://nowhere:9443", "https://controller-1:9443", "https://controller-2:9443"}
		second := w.ctl.serve(w.net.listen("controller-2"), w.ctl.ca.serverCertificate(t, w.ctl.ca))
		w.t.Cleanup(second.Close)
		w.start()
		w.ctl.await(anyReport)
		// The first controller goes down permanently and drops its connections.
		must(0, w.net.listeners["controller-1"].Close())(t)
		w.net.listen("controller-1").Close()
		p := w.plan(command("a", "true"))
		w.ctl.give(p)
		w.ctl.await(allDone(p))
	})
}

// The agent uses controllers that it learned from another one, even after a restart.
func TestLearnControllers(t *testing.T) {
	inWorld(t, func(w *world) {
		w.boot.ControllerURLs = []string{"https://controller-1:9443"}
		w.ctl.answer.Controllers = []string{"https://controller-2:9443/", "http://in-the-clear:9443"}
		second := w.ctl.serve(w.net.listen("controller-2"), w.ctl.ca.serverCertificate(t, w.ctl.ca))
		w.t.Cleanup(second.Close)
		stop := w.start()
		w.ctl.await(anyReport)
		p := w.plan(command("a", "true"))
		w.ctl.give(p)
		w.ctl.await(allDone(p))
		w.mustLog("the list of controllers has changed")
		stop()
		must(0, w.net.listeners["controller-1"].Close())(t)
		w.net.listen("controller-1").Close()
		w.start()
		p = w.plan(command("a", "true"), command("b", "true"))
		w.ctl.give(p)
		w.ctl.await(allDone(p))
	})
}

func TestRestart(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.plan(command("a", "first"), command("b", "second"))
		w.ctl.give(p)
		w.programs.set("second", block)
		stop := w.start()
		w.ctl.await(inState("b", plan.StepRunning))
		stop()
		w.mustLog("step interrupted")

		// Without any controller, the agent uses the saved plan.
		w.ctl.do(func() { w.ctl.down = true; w.ctl.reports = nil })
		w.programs.set("second", nil)
		w.start()
		<-time.After(time.Minute)
		if first, second := w.programs.count("first"), w.programs.count("second"); first != 1 || second != 2 {
			t.Errorf("got %d runs of the first step and %d of the second, want 1 and 2", first, second)
		}
		w.mustLog("sending a report failed; retrying")
		w.ctl.do(func() { w.ctl.down = false })
		rep := w.ctl.await(allDone(p))
		if got := rep.Result("b").Attempts; got != 2 {
			t.Errorf("got %d attempts, want 2", got)
		}
		w.ctl.do(func() {
			if len(w.ctl.enrolled) != 1 || len(w.ctl.reports) != 1 {
				t.Errorf("got %d reports and %d registrations, want 1 each", len(w.ctl.reports), len(w.ctl.enrolled))
			}
		})
	})
}

func TestCopiedDisk(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.plan(command("a", "true"))
		w.ctl.give(p)
		stop := w.start()
		w.ctl.await(allDone(p))
		stop()
		w.boot.NodeID, w.boot.Token = "node-2", "another.one.token"
		w.ctl.allow(w.boot.Token, "node-2", time.Hour)
		w.ctl.do(func() { w.ctl.reports, w.ctl.planBody = nil, nil })
		w.start()
		rep := w.ctl.await(anyReport)
		if rep.NodeID != "node-2" || rep.PlanHash != "" || len(rep.Results) != 0 {
			t.Errorf("got report %+v, want node-2 without a plan", rep)
		}
		w.mustLog("copy of another node's disk")
	})
}

func TestLateBootstrapDocument(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put(bootstrap.Path, []byte("{"))
		late := w.boot
		stop := func() func() {
			defer func() { w.boot = late }()
			w.boot = bootstrap.Bootstrap{}
			return w.start() // writes an invalid document
		}()
		<-time.After(time.Minute)
		w.mustLog("search for the bootstrap document failed", "nodeId")
		stop()
		w.start()
		w.ctl.await(anyReport)
	})
}

func TestSecondAgent(t *testing.T) {
	dir := t.TempDir()
	st := must(openState(dir))(t)
	if _, err := openState(dir); err == nil || !strings.Contains(err.Error(), "another agent") {
		t.Errorf("second agent: got error %v, want one about another agent", err)
	}
	if err := st.close(); err != nil {
		t.Fatal(err)
	}
	again := must(openState(dir))(t)
	if err := again.close(); err != nil {
		t.Fatal(err)
	}
}

func TestBackoff(t *testing.T) {
	b := newBackoff()
	for i, whole := range []int{100, 200, 400, 800, 1600, 3200, 5000, 5000} {
		d, limit := b.Next(), time.Duration(whole)*time.Millisecond
		if d < limit/2 || d > limit {
			t.Errorf("attempt %d: got %s, want between half of %s and all of it", i, d, limit)
		}
	}
	b.Reset()
	if d := b.Next(); d > 100*time.Millisecond {
		t.Errorf("after a reset: got %s, want at most 100ms", d)
	}
}

func TestAgentFollowsARotationOfTheCA(t *testing.T) {
	inWorld(t, func(w *world) {
		c, old, next := w.ctl, w.ctl.ca, w.ctl.next
		second := c.serve(w.net.listen("controller-2"), next.serverCertificate(w.t, next))
		w.t.Cleanup(second.Close)
		w.boot.ControllerURLs = append(w.boot.ControllerURLs, "https://controller-2:9443")
		both := []string{bootstrap.Fingerprint(old.cert), bootstrap.Fingerprint(next.cert)}
		announce := func(former string, cas []string) {
			w.t.Helper()
			c.do(func() { c.ca, c.formerCA, c.answer.CAs, c.beats = next, former, cas, nil })
			<-time.After(time.Minute)
			c.do(func() {
				if n := len(c.beats); n == 0 || !slices.Equal(c.beats[n-1].CAs, cas) {
					w.t.Errorf("got heartbeats %+v, want the last to confirm %v", c.beats, cas)
				}
			})
		}
		stop := w.start()
		c.await(anyReport)
		announce(old.pem(), both)
		announce("", both[1:])
		stop()
		w.start() // its bootstrap document still names the old CA
		announce("", both[1:])
		if n := strings.Count(w.log.String(), "registered the node"); n != 1 {
			w.t.Errorf("got %d registrations, want 1", n)
		}
	})
}
