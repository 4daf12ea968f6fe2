package spec

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/network"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// resolver is where Docker's own networks have theirs, which some images rely on.
var resolver = netip.MustParseAddr("127.0.0.11")

// machineResolver is systemd-resolved, which knows the subnet's DNS servers and the company's zones.
const machineResolver = "127.0.0.53"

// Member is a container and its machine's first interface.
type Member struct {
	*Container
	Interface model.VMNetwork
}

// address is invalid until the machine's host has chosen one.
func (m Member) address() netip.Addr {
	a, _ := netip.ParseAddr(m.Interface.IPAddress)
	return a
}

// Peers returns the other containers that share a network with one.
func Peers(self Member, all []Member) []Member {
	return slices.DeleteFunc(slices.Clone(all), func(other Member) bool {
		shares := slices.ContainsFunc(self.Networks, func(m Membership) bool { return other.In(m.NetworkID) != nil })
		return !shares || other.MachineID == self.MachineID || !other.address().IsValid()
	})
}

// NetworkSteps open a machine to the peers of its container and at the published ports, and tell it the peers' names.
func NetworkSteps(self Member, all []Member) []plan.Step {
	if self.Name == "" {
		return []plan.Step{}
	}
	peers := Peers(self, all)
	hosts, servers := resolverFiles(self, peers)
	var sysctls []byte
	for _, name := range slices.Sorted(maps.Keys(self.Sysctls)) {
		sysctls = fmt.Appendf(sysctls, "%s=%s\n", name, self.Sysctls[name])
	}
	const sysctlFile = "/etc/sysctl.d/99-pleiad-container.conf"
	files := plan.Step{ID: "network-files", Title: "Describe the container's network", Files: []plan.File{
		file(settingsDir+"container.rules", rules(self, peers)), file(settingsDir+"hosts", hosts), file(settingsDir+"servers", servers), file(sysctlFile, sysctls),
	}}
	return []plan.Step{files, {ID: "network", Title: "Configure the container's network", Command: &plan.Command{
		Argv: shell("sysctl --quiet --load " + sysctlFile + " && systemctl reload " + networkUnit), Env: []string{"VERSION=" + files.Hash()},
	}}}
}

// rules returns the additions to firewall.nft.
func rules(self Member, peers []Member) (text []byte) {
	add := func(object, format string, args ...any) {
		text = fmt.Appendf(text, "add %s inet pleiad-container %s\n", object, fmt.Sprintf(format, args...))
	}
	if self.NetworkMode == network.NetworkHost {
		add("rule", "input accept")
		return text
	}
	for _, p := range peers {
		add("element", "peers { %s }", p.address())
	}
	for _, p := range self.Ports {
		isOwnPort := func(other Port) bool { return other.Protocol == p.Protocol && other.Private == p.Public }
		switch {
		case p.Public == 0:
		case p.Public == p.Private:
			add("rule", "input %s dport %d accept", p.Protocol, p.Public)
		case slices.ContainsFunc(self.Ports, isOwnPort): // peers mean the container's own port with that number
			add("rule", "redirects ip saddr != @peers %s dport %d dnat ip to %s:%d", p.Protocol, p.Public, self.address(), p.Private)
		default:
			add("rule", "redirects %s dport %d dnat ip to %s:%d", p.Protocol, p.Public, self.address(), p.Private)
		}
	}
	return text
}

// resolverFiles returns the hosts and the servers of dnsmasq.
func resolverFiles(self Member, peers []Member) (hosts, servers []byte) {
	upstream := self.DNS
	if len(upstream) == 0 {
		upstream = []string{machineResolver}
	}
	for _, server := range upstream {
		servers = fmt.Appendf(servers, "server=%s\n", server)
	}
	hosts = fmt.Appendf(hosts, "%s %s\n", self.address(), self.Hostname)
	for _, other := range append([]Member{self}, peers...) {
		for _, m := range other.Networks {
			if own := self.In(m.NetworkID); own != nil {
				hosts = fmt.Appendf(hosts, "%s %s\n", other.address(), strings.Join(withLinks(other.Names(m), own.Links), " "))
			}
		}
	}
	return hosts, servers
}

// withLinks adds the aliases of the links that lead to one of the names.
func withLinks(names, links []string) []string {
	for _, link := range links {
		if target, alias, _ := strings.Cut(link, ":"); slices.Contains(names, target) {
			names = append(names, alias)
		}
	}
	return names
}
