package endpoint

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestCheckLeft(t *testing.T) {
	portOf := func(onConnection func(net.Conn)) int {
		server := httptest.NewUnstartedServer(nil)
		server.Config.ConnState = func(c net.Conn, _ http.ConnState) { onConnection(c) }
		server.Start()
		t.Cleanup(server.Close)

		return int(netip.MustParseAddrPort(server.Listener.Addr().String()).Port())
	}
	serving, empty := portOf(func(net.Conn) {}), portOf(func(c net.Conn) { _ = c.Close() })

	for name, c := range map[string]struct {
		own   string
		port  int
		state plan.TargetState
		want  string
	}{
		"another node serves":             {"203.0.113.3", serving, plan.TargetState{Dropped: true}, ""},
		"the load balancer still uses it": {"203.0.113.3", serving, plan.TargetState{Checked: true}, "has not noticed"},
		"the name still leads to it":      {"127.0.0.1", serving, plan.TargetState{Dropped: true}, "still resolves to 127.0.0.1"},
		"the load balancer has no other":  {"203.0.113.3", empty, plan.TargetState{Dropped: true}, "nothing serves"},
	} {
		n := Node{Root: t.TempDir()}
		write(t, n.Root+plan.EndpointFile, plan.Endpoint{Own: netip.MustParseAddr(c.own), Host: "127.0.0.1", Port: c.port})
		write(t, n.Root+stateFile, c.state)

		if err := n.CheckLeft(t.Context()); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got error %v, want %q", name, err, c.want)
		}
	}
}

func write(t *testing.T, name string, value any) {
	t.Helper()
	data, err := json.Marshal(value)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(name), 0o700)
	}
	if err == nil {
		err = os.WriteFile(name, data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
