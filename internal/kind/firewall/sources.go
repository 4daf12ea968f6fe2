package firewall

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input/sources"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A cluster's allowed sources apply before any address is translated, and so also to node ports, published ports and
// load balancers. They cannot cut off Pleiad, which only answers connections that the nodes have opened.

// noSources removes the rules of a cluster that no longer has allowed sources.
const noSources = "add table inet pleiad-sources\ndelete table inet pleiad-sources\n"

// sourcesTemplate takes a mark, the allowed ranges, and further rules. It accepts only the replies of established connections,
// so a source that is removed loses its connections. If tracking began in the middle of a connection, it may have mistaken
// the direction, which is why those to the node's own ephemeral ports count as replies.
const sourcesTemplate = noSources + `%s
table inet pleiad-sources {
  chain prerouting {
    type filter hook prerouting priority mangle
    iifname != $outside accept
    ct direction reply accept
    ct state related accept
    ct state established tcp dport 32768-60999 accept
    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-advert } accept
    udp sport 67 udp dport 68 accept
    ip saddr { %s } accept
%s    counter drop
  }
}
`

const guestTemplate = "    ip saddr { %s } ip daddr { %s } accept\n"

// machineSources takes the cluster's addresses. It leaves alone the machine's own programs, and what the machine routes.
const machineSources = `    fib daddr type local tcp dport $machine_tcp accept
    fib daddr type local udp dport $machine_udp accept
    fib daddr type != local ip daddr != { %s } accept
    meta l4proto ipv6-icmp accept
    meta nfproto ipv6 fib daddr type != local accept
`

// Restrict returns the rules that let only a cluster's own nodes and its allowed sources connect. They are zero if it has none.
func Restrict(v kind.View) Admission {
	c := v.Cluster
	if c.AllowedSources == "" {
		return Admission{}
	}

	own := ownRanges(v)
	allowed := slices.Concat(v.Sources.Allowed, own)
	if pods, err := netip.ParsePrefix(c.PodCIDR); err == nil && c.Settings[model.SettingCNI] == model.NoCNI {
		allowed = append(allowed, pods) // the users' network may route them without a tunnel
	}

	var guests string
	for _, g := range v.Sources.Guests {
		if len(g.From) > 0 && len(g.To) > 0 {
			guests += fmt.Sprintf(guestTemplate, elements(g.From), elements(g.To))
		}
	}

	return Admission{
		inVM:         fmt.Appendf(nil, sourcesTemplate, mark(c), elements(allowed), guests),
		onOwnMachine: fmt.Appendf(nil, sourcesTemplate, mark(c), elements(allowed), guests+fmt.Sprintf(machineSources, elements(own))),
	}
}

// And returns the rules of both.
func (a Admission) And(b Admission) Admission {
	return Admission{slices.Concat(a.inVM, b.inVM), slices.Concat(a.onOwnMachine, b.onOwnMachine)}
}

func ownRanges(v kind.View) (own []netip.Prefix) {
	for _, a := range v.Addresses {
		own = append(own, netip.PrefixFrom(a, a.BitLen()))
	}
	for _, n := range v.Nodes {
		own = append(own, sources.OfVM(n.VM)...)
	}
	return append(own, sources.OfAddresses(v.Cluster.AddOnAddresses())...)
}

func elements(ranges []netip.Prefix) string {
	var texts []string
	for _, r := range sources.Compact(ranges) {
		texts = append(texts, strings.TrimSuffix(r.String(), "/32"))
	}
	return strings.Join(texts, ", ")
}

const markPrefix = "# sources "

// mark identifies the list from which rules were made. Users' text stays out of them.
func mark(c *model.Cluster) string {
	return fmt.Sprintf("%s%.8x", markPrefix, sha256.Sum256([]byte(c.AllowedSources)))
}

func rulesOf(step *plan.Step) []byte {
	if step == nil || step.Command == nil {
		return nil
	}
	return step.Command.Stdin
}

// withoutOldSources makes rules remove the sources that a node has had, unless they replace them.
func (r Rules) withoutOldSources(told *plan.Step) Rules {
	if bytes.Contains(rulesOf(told), []byte(noSources)) && !bytes.Contains(r, []byte(noSources)) {
		return append(slices.Clip(r), noSources...)
	}
	return r
}

// HasSources reports whether a node has loaded the rules for the cluster's present list of sources.
func HasSources(c *model.Cluster, n kind.Node) bool {
	var told *plan.Step
	if i := slices.IndexFunc(n.Plan.Steps, func(s plan.Step) bool { return s.ID == Step }); i >= 0 {
		told = &n.Plan.Steps[i]
	}

	if c.AllowedSources == "" {
		return told == nil || !bytes.Contains(rulesOf(told), []byte(markPrefix)) && n.Report.Done(*told)
	}
	return bytes.Contains(rulesOf(told), []byte(mark(c))) && n.Report.Done(*told)
}
