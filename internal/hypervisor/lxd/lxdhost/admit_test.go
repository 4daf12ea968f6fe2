package lxdhost_test

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// workstation has the bridge br0 with a node, and a network with a neighbor.
type workstation struct{ machine, node, neighbor wiretest.Namespace }

const nodeAddress, bridgeAddress, neighborAddress = "100.64.1.2", "100.64.1.1", "100.64.2.2"

func newWorkstation(t *testing.T, firewall string) workstation {
	t.Helper()
	w := workstation{machine: wiretest.New(t)}
	w.machine.Shell(t, `for n in 1 2; do ip link add br$((n-1)) up type bridge; ip address add 100.64.$n.1/24 dev br$((n-1)); done
		echo 1 >/proc/sys/net/ipv4/ip_forward; echo "$1" | nft -f -`, firewall)

	w.node, w.neighbor = w.machine.Plug(t, "br0", "node", nodeAddress+"/24"), w.machine.Plug(t, "br1", "neighbor", neighborAddress+"/24")
	w.node.Shell(t, "ip route add default via 100.64.1.1")
	w.neighbor.Shell(t, "ip route add default via 100.64.2.1")
	return w
}

func (w workstation) allow(t *testing.T, f lxdhost.Firewall) (changes []string) {
	t.Helper()
	w.machine.Do(t, func() error {
		c := lxdhost.Config{Bridge: "br0", CreateBridge: true, Firewall: f}
		return lxdhost.AllowBridge(t.Context(), c, func(line string) { changes = append(changes, line) })
	})
	return changes
}

func (w workstation) toNeighbor(port int) wiretest.Datagram {
	return wiretest.Datagram{From: w.node, To: w.neighbor, Destination: neighborAddress, Port: port}
}

func (w workstation) toMachine(port int) wiretest.Datagram {
	return wiretest.Datagram{From: w.node, To: w.machine, Destination: bridgeAddress, Port: port}
}

func TestOperatorsRulesWin(t *testing.T) {
	const explicit, old = "udp dport 445 drop;", `iifname "br0" accept comment "pleiad-lxdhost:br0";`
	chains := func(policy, rules string) string {
		return "chain input { type filter hook input priority 0; policy " + policy + "; " + rules + " }\n" +
			"chain forward { type filter hook forward priority 0; policy " + policy + "; " + rules + " }\n"
	}

	for name, firewall := range map[string]string{
		"policy":          chains("drop", explicit),
		"last rule":       chains("accept", explicit+"counter reject;"),
		"another chain":   "chain rest { limit rate 1/hour log; reject; }\n" + chains("drop", explicit+"jump rest;"),
		"rules of v0.6.0": chains("drop", old+explicit),
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkstation(t, "table inet own {\n"+firewall+"}")
			if changes := w.allow(t, lxdhost.Firewall{Port: 9443}); !strings.Contains(strings.Join(changes, "\n"), "chain inet own") {
				t.Errorf("got the report %q, want the changed chains", changes)
			}
			if changes := w.allow(t, lxdhost.Firewall{Port: 9443}); len(changes) > 0 {
				t.Errorf("got the changes %q the second time, want none", changes)
			}

			w.toMachine(53).Expect(t, "DNS", true)
			w.toNeighbor(123).Expect(t, "outgoing traffic", true)
			w.toNeighbor(445).Expect(t, "what the operator has blocked", false)
			w.toMachine(631).Expect(t, "another port of the machine", false)
			wiretest.Datagram{From: w.neighbor, To: w.node, Destination: nodeAddress, Port: 53}.Expect(t, "a neighbor's packet", false)

			w.allow(t, lxdhost.Firewall{Keep: true})
			if rules := w.machine.Shell(t, "nft list ruleset"); strings.Contains(rules, "br0") {
				t.Errorf("got the rules\n%s\nwant none of ours", rules)
			}
		})
	}
}

func TestOpenFirewallGetsNoRule(t *testing.T) {
	w := newWorkstation(t, `table inet own { chain forward { type filter hook forward priority 0; iifname "br0" udp dport 445 drop; }; }`)
	before := w.machine.Shell(t, "nft list ruleset")
	w.allow(t, lxdhost.Firewall{Port: 9443})

	if after := w.machine.Shell(t, "nft list ruleset"); after != before {
		t.Errorf("got the rules\n%s\nwant\n%s", after, before)
	}
	w.toNeighbor(445).Expect(t, "what the operator has blocked", false)
}
