package endpoint

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// rulesTemplate takes the inner endpoint, the node's address, the rules that translate addresses, and the chosen target.
// Connections to a former target are reset, as the new holder of a floating address would reset them. No program
// sees the inner endpoint as a source, because those that check sources expect the subnet.
const rulesTemplate = `add table ip pleiad-endpoint
delete table ip pleiad-endpoint
table ip pleiad-endpoint {
  chain outgoing {
    type nat hook output priority -101
    %[3]s
  }
  chain incoming {
    type nat hook prerouting priority -101
    %[4]s
  }
  chain source {
    type nat hook postrouting priority 99
    ct original ip daddr %[1]s snat to %[2]s
    ip saddr %[1]s snat to %[2]s
  }
  chain output {
    type filter hook output priority filter
    fib daddr type local accept
    ct direction original ct original ip daddr %[1]s ip daddr != %[5]s meta l4proto tcp reject with tcp reset
    ip daddr %[1]s drop
  }
  chain prerouting {
    type filter hook prerouting priority raw
    iifname != "lo" ip daddr %[1]s drop
  }
}
`

// rules returns the node's table. chosen may be invalid. innerPorts are those of programs that listen only on
// the inner endpoint, where other machines could not reach them.
func rules(own, chosen netip.Addr, innerPorts []string) string {
	inner := model.InnerEndpoint
	outgoing, incoming, allowed := "", "", own
	if chosen.IsValid() {
		allowed = chosen
		outgoing = fmt.Sprintf("ip daddr %s fib daddr type != local meta l4proto { tcp, udp } dnat to %s", inner, chosen)
	}
	if len(innerPorts) > 0 {
		incoming = fmt.Sprintf("ip daddr %s tcp dport { %s } dnat to %s", own, strings.Join(innerPorts, ", "), inner)
	}

	return fmt.Sprintf(rulesTemplate, inner, own, outgoing, incoming, allowed)
}

// innerPorts reads /proc/net/tcp and tcp6, and returns the ports that have a listener on the inner endpoint, and no other.
func innerPorts(sockets string) []string {
	const local, state, listening = 1, 3, "0A"
	inner := fmt.Sprintf("%08X", binary.NativeEndian.Uint32(model.InnerEndpoint.AsSlice()))

	only := map[string]bool{}
	for line := range strings.Lines(sockets) {
		fields := strings.Fields(line)
		if len(fields) <= state || fields[state] != listening {
			continue
		}

		address, hex, _ := strings.Cut(fields[local], ":")
		number, _ := strconv.ParseUint(hex, 16, 16) // the kernel has written it
		port := strconv.FormatUint(number, 10)
		before, seen := only[port]
		only[port] = strings.HasSuffix(address, inner) && (before || !seen)
	}

	var ports []string
	for port, isInner := range only {
		if isInner {
			ports = append(ports, port)
		}
	}
	slices.Sort(ports)

	return ports
}
