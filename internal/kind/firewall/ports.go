package firewall

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// Ports is a range of TCP or UDP ports.
type Ports struct {
	First, Last int
	UDP         bool
}

// ParsePorts reads a text such as 6379, 8600/udp or 20000-32000.
func ParsePorts(text string) (Ports, error) {
	numbers, udp := strings.CutSuffix(strings.TrimSuffix(strings.ToLower(text), "/tcp"), "/udp")
	from, to, isRange := strings.Cut(numbers, "-")
	if !isRange {
		to = from
	}
	first, err1 := strconv.Atoi(strings.TrimSpace(from))
	last, err2 := strconv.Atoi(strings.TrimSpace(to))
	if err1 != nil || err2 != nil || first < 1 || last < first || last > 65535 {
		return Ports{}, fmt.Errorf("must be a port or a range, such as 6379, 8600/udp or 20000-32000 (was %q)", text)
	}
	return Ports{First: first, Last: last, UDP: udp}, nil
}

// admitTemplate takes the cluster's addresses, and the rules for the open ports.
const admitTemplate = `add table inet pleiad-ports
delete table inet pleiad-ports
table inet pleiad-ports {
  chain input {
    type filter hook input priority filter
    iifname != $outside accept
    ct state established,related accept
    meta l4proto { icmp, ipv6-icmp } accept
    iifname $first ip saddr { %s } accept
%s    drop
  }
}
`

// Admission has the rules of Admit.
type Admission struct{ inVM, onOwnMachine Rules }

func (a Admission) rulesFor(v *model.VM) Rules {
	if v.OnOwnMachine() {
		return a.onOwnMachine
	}
	return a.inVM
}

// Admit returns rules that let other machines reach only some ports of a node. The cluster's own
// nodes reach all.
func Admit(v kind.View, open []Ports) Admission {
	var accepted strings.Builder
	for _, p := range open {
		protocol, ports := "tcp", strconv.Itoa(p.First)
		if p.UDP {
			protocol = "udp"
		}
		if p.Last > p.First {
			ports += "-" + strconv.Itoa(p.Last)
		}
		fmt.Fprintf(&accepted, "    %s dport %s accept\n", protocol, ports)
	}

	own := ranges(addressesOf(v))
	return Admission{
		inVM:         fmt.Appendf(nil, admitTemplate, own, accepted.String()),
		onOwnMachine: fmt.Appendf(nil, admitTemplate, own, fmt.Sprintf(machineTemplate, own)+accepted.String()),
	}
}
