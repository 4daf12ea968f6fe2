package devbox

import (
	"encoding/json"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

var testAddress = netip.MustParsePrefix("100.64.10.1/24")

func TestNewDevboxAvoidsRoutesAndTailscale(t *testing.T) {
	for routes, want := range map[string]string{
		"":                             "192.168.210.1/24",
		"192.168.210.7 128.0.0.0/1":    "192.168.211.1/24",
		"192.168.0.0/16 172.16.0.0/12": "10.213.210.1/24",
	} {
		machine := wiretest.New(t)
		machine.Shell(t, `for route; do ip route add blackhole "$route" table 52; done`, strings.Fields(routes)...)
		machine.Do(t, func() error {
			got, err := (&Options{Dir: t.TempDir()}).chooseAddress(t.Context())
			if got.String() != want {
				t.Errorf("with the routes %q: got %s, want %s", routes, got, want)
			}
			return err
		})
	}
}

func TestDevboxKeepsItsAddress(t *testing.T) {
	o := Options{Dir: t.TempDir()}
	state, _ := json.Marshal(map[string]any{"config": map[string]any{"Address": testAddress}})
	if err := os.Mkdir(o.hostDir(0), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(o.hostDir(0), "state.json"), state, 0o600); err != nil {
		t.Fatal(err)
	}

	if got, err := o.chooseAddress(t.Context()); got != testAddress {
		t.Errorf("got %s, %v, want %s", got, err, testAddress)
	}
}

func TestBlockedBridgeIsReported(t *testing.T) {
	machine := wiretest.New(t)
	machine.Shell(t, `ip link add br0 up type bridge; ip address add "$1" dev br0`, testAddress.String())

	var server net.Listener
	machine.Do(t, func() (err error) {
		server, err = new(net.ListenConfig).Listen(t.Context(), "tcp4", ":9443")
		return err
	})
	defer server.Close()

	check := func() string {
		var out strings.Builder
		machine.Do(t, func() error {
			(&Options{Bridge: "br0", Address: testAddress, Port: 9443, Out: &out}).checkBridge(t.Context())
			return nil
		})
		return out.String()
	}
	if got := check(); got != "" {
		t.Errorf("got %q without a firewall, want nothing", got)
	}

	machine.Shell(t, `nft 'add table ip filter; add chain ip filter INPUT { type filter hook input priority 0; }'
		nft add rule ip filter INPUT iifname != tailscale0 ip saddr 100.64.0.0/10 reject`)
	if got := check(); !strings.Contains(got, "cannot reach the server") || !strings.Contains(got, "Tailscale") {
		t.Errorf("got %q, want a warning that names Tailscale", got)
	}
	if ports := machine.Shell(t, "ip link show master br0"); ports != "" {
		t.Errorf("got the ports %s, want none", ports)
	}
}
