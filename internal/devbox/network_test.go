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

func TestNewDevboxAvoidsRoutesAndTailscale(t *testing.T) {
	const (
		tailscale = "nft 'add table ip filter; add chain ip filter ts-input; add rule ip filter ts-input ip saddr 100.64.0.0/10 drop'\n"
		route     = "ip route add table 52 blackhole "
	)
	for machineHas, want := range map[string]string{
		route + "0.0.0.0/1":                  DefaultAddress.String(),
		route + "100.64.10.7":                "192.168.210.1/24",
		"ip link add tailscale0 type bridge": "192.168.210.1/24",
		tailscale + route + "192.168.210.7":  "192.168.211.1/24",
		tailscale + route + "192.168.0.0/16": "172.29.210.1/24",
	} {
		machine := wiretest.New(t)
		machine.Shell(t, machineHas)
		machine.Do(t, func() error {
			got, err := chooseAddress(t.Context(), t.TempDir())
			if got.String() != want {
				t.Errorf("after %q: got %s, want %s", machineHas, got, want)
			}
			return err
		})
	}
}

func TestDevboxKeepsItsAddress(t *testing.T) {
	o, own := Options{Dir: t.TempDir()}, netip.MustParsePrefix("100.64.77.1/24")
	state, _ := json.Marshal(map[string]any{"config": map[string]any{"Address": own}})
	if err := os.Mkdir(o.hostDir(0), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(o.hostDir(0), "state.json"), state, 0o600); err != nil {
		t.Fatal(err)
	}

	if got, err := chooseAddress(t.Context(), o.hostDir(0)); got != own {
		t.Errorf("got %s, %v, want %s", got, err, own)
	}
}

func TestBlockedBridgeIsReported(t *testing.T) {
	machine := wiretest.New(t)
	machine.Shell(t, `ip link add br0 up type bridge; ip address add "$1" dev br0`, DefaultAddress.String())

	var server net.Listener
	machine.Do(t, func() (err error) {
		server, err = new(net.ListenConfig).Listen(t.Context(), "tcp4", ":9443")
		return err
	})
	defer server.Close()

	check := func() string {
		var out strings.Builder
		machine.Do(t, func() error {
			(&Options{Bridge: "br0", Address: DefaultAddress, Port: 9443, Out: &out}).checkBridge(t.Context())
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
