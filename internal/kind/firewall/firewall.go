// Package firewall keeps other machines on a subnet out of a cluster's internal networks. A node
// neither routes their packets to its containers and services nor accepts their VXLAN packets.
// Published ports stay reachable. The rules trust source addresses, so they rely on the host's
// filters. They also keep packets for unused internal addresses from leaving the cluster.
// Admit closes the ports that only the cluster itself needs, and Restrict closes all to those that the owner has not allowed.
//
// The package is pure: it creates steps of plans.
package firewall

import (
	"bytes"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Step is the id of the step that loads the rules.
const Step = "firewall"

const stepTitle = "Configure the firewall"

// Both declare a set of addresses. Debian 13's nft stores releasedSetType in a form that crashes older
// versions of nft, which pods on the node's network may use. Nodes from v0.5.0 and earlier have it.
const (
	setType         = "typeof ip saddr"
	releasedSetType = "type ipv4_addr"
)

// rulesTemplate takes the cluster's addresses, its internal ranges and its VXLAN port. Containers
// must not send to that port either, because masquerading would give them a node's address.
const rulesTemplate = `add table inet pleiad
delete table inet pleiad
table inet pleiad {
  set nodes {
    ` + setType + `
    flags interval
    elements = { %[1]s }
  }
  chain prerouting {
    type filter hook prerouting priority raw
    iifname $outside ip daddr { %[2]s } drop
  }
  chain input {
    type filter hook input priority filter
    udp dport %[3]d iifname $first ip saddr @nodes accept
    udp dport %[3]d drop
  }
  chain forward {
    type filter hook forward priority filter
    udp dport %[3]d ip daddr @nodes drop
    oifname $outside ip daddr { %[2]s } drop
    ct state established,related accept
    ct status dnat accept
    iifname $outside drop
  }
  chain postrouting {
    type filter hook postrouting priority filter
  }
}
`

// serviceTemplate takes the address of a service that the node itself calls. Until the node has
// rules for the service, those calls would follow the default route. The node can still reach other
// machines in the internal ranges, because Pleiad's servers may be there.
const serviceTemplate = "add rule inet pleiad postrouting oifname $outside ip daddr %s drop\n"

// script loads the rules from standard input, now and at every boot. Its arguments are the node's
// addresses, because the names of its interfaces depend on the hypervisor.
const script = `set -e
for address; do
  outside="$outside$(ip -o -4 address show to "$address" | awk '{ print "\"" $2 "\""; exit }' | grep .),"
done
rules=/etc/pleiad-firewall.nft
{ echo "define outside = { $outside }"; echo "define first = ${outside%%,*}"; cat; } >$rules.new
nft --file $rules.new
cd /etc/systemd/system
[ -s pleiad-firewall.service ] || cat >pleiad-firewall.service <<END
[Unit]
Description=Firewall around the cluster's internal networks
DefaultDependencies=no
Before=containerd.service

[Service]
Type=oneshot
ExecStart=nft --file $rules
END
ln -sf ../pleiad-firewall.service multi-user.target.wants/
sync $rules.new pleiad-firewall.service
mv $rules.new $rules`

// Unit loads a node's rules each time it is started.
const Unit = "pleiad-firewall.service"

// WithCheck extends a script, so that it finally prints "stopped" and Unit if a program has flushed the node's rules.
func WithCheck(script string) string {
	return "(" + script + `) || exit
[ ! -e /etc/pleiad-firewall.nft ] || nft list tables inet | grep -q ' pleiad' || echo stopped ` + Unit
}

// Rules are the firewall of all nodes of a cluster.
type Rules []byte

// New returns the rules for a cluster whose overlay network uses a UDP port. services are the
// internal addresses that its nodes call while they start.
func New(v kind.View, vxlanPort int, services ...netip.Addr) Rules {
	internal := strings.Fields(v.Cluster.PodCIDR + " " + v.Cluster.ServiceCIDR)
	rules := fmt.Appendf(nil, rulesTemplate, ranges(addressesOf(v)), strings.Join(internal, ", "), vxlanPort)
	for _, a := range services {
		rules = fmt.Appendf(rules, serviceTemplate, a)
	}
	return rules
}

// commonOverlays treats VXLAN on its registered port, Geneve and IP in IP like the cluster's own port.
const commonOverlays = `add rule inet pleiad input udp dport { 4789, 6081 } iifname $first ip saddr @nodes accept
add rule inet pleiad input udp dport { 4789, 6081 } drop
add rule inet pleiad input ip protocol 4 iifname $first ip saddr @nodes accept
add rule inet pleiad input ip protocol 4 drop
insert rule inet pleiad forward udp dport { 4789, 6081 } ip daddr @nodes drop
insert rule inet pleiad forward ip protocol 4 ip daddr @nodes drop
`

// WithCommonOverlays returns the rules for a cluster whose users choose its overlay network.
func (r Rules) WithCommonOverlays() Rules { return append(slices.Clip(r), commonOverlays...) }

// addressesOf returns the addresses of a cluster's nodes, and its floating ones.
func addressesOf(v kind.View) []netip.Addr {
	addresses := slices.Collect(maps.Values(v.Addresses))
	for _, n := range v.Nodes {
		if a := n.Address(); a.IsValid() && !n.VM.Deleting {
			addresses = append(addresses, a)
		}
	}
	return addresses
}

// Protect adds the rules to a node's finished plan. It skips nodes in unfiltered subnets, and
// those that were created before there were filters.
func (r Rules) Protect(n *nodestate.State) { r.ProtectWith(n, Admission{}) }

// ProtectWith is like Protect, and adds the rules of Admit in any subnet. Either may be zero.
func (r Rules) ProtectWith(n *nodestate.State, ports Admission) {
	if len(n.Plan.Steps) == 0 || !n.Address().IsValid() {
		return
	}
	if r = r.forNode(n, ports); len(r) == 0 {
		return
	}

	if n.Node.VM.OnOwnMachine() {
		files, load := machineSteps(n.Address().String(), r)
		n.Prepend(load)
		n.Prepend(files)
		return
	}

	argv := []string{"sh", "-c", script, "sh"}
	for _, w := range n.Node.VM.Networks {
		argv = append(argv, w.IPAddress)
	}
	n.Prepend(plan.Step{ID: Step, Title: stepTitle, Command: &plan.Command{Argv: argv, Stdin: r}})
}

func (r Rules) forNode(n *nodestate.State, ports Admission) Rules {
	if !n.Node.VM.Networks[0].Filtered {
		r = nil
	}

	r = append(slices.Clip(r), ports.rulesFor(n.Node.VM)...)
	return r.withoutOldSources(n.Told(Step)).keepSetType(n.Told(Step))
}

// Refresh changes only the rules of a node that keeps its plan while it leaves. It must still accept its successor.
func (r Rules) Refresh(n *nodestate.State, ports Admission, d *kind.Decision) {
	if len(n.Plan.Steps) > 0 || !n.Address().IsValid() || !n.ToldTo(Step) {
		return
	}
	if r = r.forNode(n, ports); bytes.Equal(r, rulesOf(n.Told(Step))) {
		return
	}

	p := *n.Node.Plan
	p.Steps = slices.Clone(p.Steps)
	step := &p.Steps[slices.IndexFunc(p.Steps, func(s plan.Step) bool { return s.ID == Step })]
	step.Command = new(*step.Command)
	step.Command.Stdin = r

	if d.Apply == nil {
		d.Apply = map[string]plan.Plan{}
	}
	d.Apply[n.Node.VM.ID] = p
}

// keepSetType returns the rules with releasedSetType if the node's last step had it, so that the node
// does not repeat the step.
func (r Rules) keepSetType(told *plan.Step) Rules {
	if !bytes.Contains(rulesOf(told), []byte(releasedSetType)) {
		return r
	}
	return bytes.ReplaceAll(r, []byte(setType), []byte(releasedSetType))
}

// ranges joins consecutive addresses, which keeps the plans of a large cluster small.
func ranges(addresses []netip.Addr) string {
	slices.SortFunc(addresses, netip.Addr.Compare)
	var all []string
	for len(addresses) > 0 {
		n := 1
		for n < len(addresses) && addresses[n] == addresses[n-1].Next() {
			n++
		}
		text := addresses[0].String()
		if n > 1 {
			text += "-" + addresses[n-1].String()
		}
		all, addresses = append(all, text), addresses[n:]
	}
	return strings.Join(all, ", ")
}
