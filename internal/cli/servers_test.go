package cli

import (
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// proxy forwards connections to a server until it is closed.
type proxy struct {
	url   string
	close func()
}

func newProxy(t *testing.T, server *testServer) *proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var open []net.Conn
	var all sync.WaitGroup
	all.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			up, err := net.Dial("tcp", strings.TrimPrefix(server.url, "https://"))
			if err != nil {
				c.Close()
				continue
			}
			mu.Lock()
			open = append(open, c, up)
			mu.Unlock()
			all.Go(func() { _, _ = io.Copy(up, c); up.Close() })
			all.Go(func() { _, _ = io.Copy(c, up); c.Close() })
		}
	})
	p := &proxy{url: "https://" + l.Addr().String(), close: sync.OnceFunc(func() {
		l.Close()
		mu.Lock()
		for _, c := range open {
			c.Close()
		}
		mu.Unlock()
		all.Wait()
	})}
	t.Cleanup(p.close)
	return p
}

// TestSeveralServers checks that a target can have several servers of one installation,
// that the CLI finds others at login, and that it uses the next one if a server fails.
func TestSeveralServers(t *testing.T) {
	server, stranger := newTestServer(t), newTestServer(t)
	first, second, learned := newProxy(t, server), newProxy(t, server), newProxy(t, server)
	server.replicas.put(model.Replica{Meta: meta(taskID, "three:9443"), State: model.ReplicaReady,
		Endpoints: []string{"https://nothing.invalid:1", stranger.url, learned.url}})
	server.replicas.put(model.Replica{Meta: meta(masterID, "four:9443"), State: model.ReplicaReady, Endpoints: []string{first.url}})
	server.replicas.items = slices.DeleteFunc(server.replicas.items, func(r *model.Replica) bool { return r.ID == replicaID })
	c := newConsole(t)

	_, stderr, code := c.run("", "target", "set", first.url, stranger.url, "--fingerprint", server.fingerprint)
	if code == ExitOK || !strings.Contains(stderr, "different CAs") || c.config().Target != "" {
		t.Errorf("servers of two installations: got exit %d and %q, want an error", code, stderr)
	}
	c.mustRun("", "target", "set", first.url, second.url, "--fingerprint", server.fingerprint)
	c.mustRun(testToken+"\n", "target", "login")
	if got, want := c.config().Others, []string{second.url, learned.url}; !slices.Equal(got, want) {
		t.Errorf("got servers %v, want %v", got, want)
	}
	for _, p := range []*proxy{first, second} {
		p.close()
		if stdout := c.mustRun("", "-n", "tenant", "list"); !strings.Contains(stdout, "acme") {
			t.Errorf("got %q, want tenant acme", stdout)
		}
	}
	// Choosing another server of the same installation keeps the login.
	c.mustRun("", "target", "set", learned.url, "--fingerprint", server.fingerprint)
	if c.config().Token != testToken {
		t.Error("the token is gone after choosing another server of the installation")
	}
	learned.close()
	if _, stderr, code := c.run("", "tenant", "list"); code != ExitError || !strings.Contains(stderr, learned.url) {
		t.Errorf("no server: got exit %d and %q, want an error that names %s", code, stderr, learned.url)
	}
}
