package uplink_test

import (
	"net/netip"
	"testing"

	"github.com/pleiad/pleiad/internal/testutil/wiretest"
	"github.com/pleiad/pleiad/test/uplink"
)

func TestBlock(t *testing.T) {
	machine := wiretest.New(t)
	machine.Shell(t, `for bridge in nodes:100.64.0.1 others:100.64.1.1 outside:198.51.100.2; do
  ip link add "${bridge%:*}" up type bridge
  ip address add "${bridge#*:}/24" dev "${bridge%:*}"
done
echo 1 >/proc/sys/net/ipv4/ip_forward
nft 'add table ip nat; add chain ip nat out { type nat hook postrouting priority srcnat; }; add rule ip nat out oifname outside masquerade'`)
	node := machine.Plug(t, "nodes", "node", "100.64.0.2/24")
	other := machine.Plug(t, "others", "other", "100.64.1.2/24")
	router := machine.Plug(t, "outside", "router", "198.51.100.1/24")
	machine.Shell(t, "ip route add default via 198.51.100.1")
	node.Shell(t, "ip route add default via 100.64.0.1")
	other.Shell(t, "ip route add default via 100.64.1.1")
	leaving := func(from wiretest.Namespace) wiretest.Datagram {
		return wiretest.Datagram{From: from, To: router, Destination: "198.51.100.1", Port: 5000}
	}
	leaving(node).Expect(t, "before the block", true)

	machine.Do(t, func() error { return uplink.Block("box", netip.MustParsePrefix("100.64.0.1/24")) })
	leaving(node).Expect(t, "from the blocked network", false)
	leaving(other).Expect(t, "from another network", true)
	wiretest.Datagram{From: node, To: other, Destination: "100.64.1.2", Port: 5000}.Expect(t, "within the machine", true)

	machine.Do(t, func() error { return uplink.Unblock("box") })
	leaving(node).Expect(t, "after the block", true)
}
