package main

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// removeTable succeeds even if the table does not exist.
const removeTable = "add table inet network-policy\ndelete table inet network-policy\n"

// cluster has the objects that the rules are made from. None of their strings reaches nft
// without being parsed first.
type cluster struct {
	policies   []policy
	pods       []pod
	namespaces []object
}

// direction says where a packet names the pod that a policy applies to, and its peer.
type direction struct {
	name, bridge, pod, peer string
	rules                   func(policy) []rule
}

var directions = []direction{
	{"Egress", "iifname cni0", "ip saddr", "ip daddr", func(p policy) []rule { return p.Spec.Egress }},
	{"Ingress", "oifname cni0", "ip daddr", "ip saddr", func(p policy) []rule { return p.Spec.Ingress }},
}

// script collects commands for nft.
type script struct{ strings.Builder }

func (s *script) chain(name string) { fmt.Fprintln(s, "add chain inet network-policy", name) }

// rules adds a rule with the same verdict for each match.
func (s *script) rules(chain, verdict string, matches ...string) {
	for _, m := range matches {
		fmt.Fprintln(s, "add rule inet network-policy", chain, m, verdict)
	}
}

// ruleset returns the script that replaces the table of a node. It filters only forwarded
// packets, because Kubernetes always allows traffic between a pod and its own node.
func (c cluster) ruleset(node string) string {
	if len(c.policies) == 0 {
		return removeTable
	}
	c.pods = filter(c.pods, pod.onPodNetwork)
	local := filter(c.pods, func(p pod) bool { return p.Spec.NodeName == node })
	var s script
	s.WriteString(removeTable + "add table inet network-policy\n")
	for _, d := range directions {
		c.addDirection(&s, d, local)
	}
	return s.String()
}

// addDirection adds a base chain. A packet must be accepted by those of both directions.
func (c cluster) addDirection(s *script, d direction, local []pod) {
	s.chain(d.name + " { type filter hook forward priority filter - 1; }")
	// Pods must not evade policies with link-local IPv6 or with the addresses of other nodes' pods.
	s.rules(d.name, "drop", "iifname cni0 meta nfproto ipv6", "iifname cni0 fib saddr . iif oif missing")
	s.rules(d.name, "accept", "ct state established,related")
	var loops []string // a pod reaches itself through a service
	for _, a := range addresses(local) {
		loops = append(loops, a+" . "+a)
	}
	s.rules(d.name, "accept", oneOf("ip saddr . ip daddr", loops)...)

	var isolated []pod
	for i, p := range c.policies {
		selected := c.selectPods(local, p, peer{PodSelector: p.Spec.PodSelector})
		if len(selected) == 0 || !slices.Contains(p.Spec.PolicyTypes, d.name) {
			continue
		}
		isolated = append(isolated, selected...)
		peers := fmt.Sprintf("%s-%d", d.name, i)
		s.chain(peers)
		s.rules(d.name, "jump "+peers, d.matchLocal(selected, local)...)
		for j, r := range d.rules(p) {
			ports := fmt.Sprintf("%s-%d", peers, j)
			s.chain(ports)
			s.rules(peers, "jump "+ports, c.matchPeers(d, p, slices.Concat(r.From, r.To))...)
			s.rules(ports, "accept", c.matchPorts(r.Ports)...)
		}
	}
	s.rules(d.name, "drop", d.matchLocal(isolated, local)...)
}

// matchLocal matches some of the node's pods. A pod runs before the kubelet reports its address,
// so until then it stands for all unknown addresses on the bridge.
func (d direction) matchLocal(some, local []pod) []string {
	matches := oneOf(d.pod, addresses(some))
	if slices.ContainsFunc(some, func(p pod) bool { return p.address() == "" }) {
		matches = append(matches, d.bridge+" "+strings.Join(oneOf(d.pod+" !=", addresses(local)), ""))
	}
	return matches
}

func (c cluster) matchPeers(d direction, of policy, peers []peer) (matches []string) {
	if len(peers) == 0 {
		return []string{""}
	}
	var pods []pod
	for _, p := range peers {
		if p.IPBlock != nil {
			matches = append(matches, p.IPBlock.match(d.peer)...)
		} else {
			pods = append(pods, c.selectPods(c.pods, of, p)...)
		}
	}
	return append(matches, oneOf(d.peer, addresses(pods))...)
}

// match returns nothing for a block that is not plain IPv4.
func (b block) match(field string) []string {
	var terms []string
	operator := "=="
	for _, cidr := range append([]string{b.CIDR}, b.Except...) {
		p, err := netip.ParsePrefix(cidr)
		if err != nil || !p.Addr().Is4() {
			return nil
		}
		terms, operator = append(terms, field, operator, p.Masked().String()), "!="
	}
	return []string{strings.Join(terms, " ")}
}

// selectPods returns the pods that a peer in a policy stands for.
func (c cluster) selectPods(pods []pod, of policy, p peer) []pod {
	namespaces := map[string]bool{}
	if p.NamespaceSelector == nil {
		namespaces[of.Metadata.Namespace] = true
	} else {
		for _, n := range c.namespaces {
			namespaces[n.Metadata.Name] = p.NamespaceSelector.matches(n.Metadata.Labels)
		}
	}
	return filter(pods, func(o pod) bool { return namespaces[o.Metadata.Namespace] && p.PodSelector.matches(o.Metadata.Labels) })
}

var protocols = map[string]string{"TCP": "tcp", "UDP": "udp", "SCTP": "sctp"}

func (c cluster) matchPorts(ports []port) (matches []string) {
	if len(ports) == 0 {
		return []string{""}
	}
	for _, p := range ports {
		protocol, known := protocols[p.Protocol]
		if !known {
			continue
		}
		switch value := p.Port.(type) {
		case nil:
			matches = append(matches, "meta l4proto "+protocol)
		case float64:
			match := fmt.Sprintf("%s dport %d", protocol, uint16(value))
			if p.EndPort > uint16(value) {
				match += fmt.Sprintf("-%d", p.EndPort)
			}
			matches = append(matches, match)
		case string:
			matches = append(matches, oneOf("ip daddr . "+protocol+" dport", c.namedPorts(value, p.Protocol))...)
		}
	}
	return matches
}

// namedPorts returns the address and the number of each port with a name.
func (c cluster) namedPorts(name, protocol string) (pairs []string) {
	for _, p := range c.pods {
		for _, container := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
			for _, port := range container.Ports {
				if port.Name == name && port.Protocol == protocol && p.address() != "" {
					pairs = append(pairs, fmt.Sprintf("%s . %d", p.address(), port.ContainerPort))
				}
			}
		}
	}
	return pairs
}

// oneOf returns a match for a set of values, or none if the set is empty.
func oneOf(field string, values []string) []string {
	if len(values) == 0 {
		return nil
	}
	slices.Sort(values)
	return []string{field + " { " + strings.Join(slices.Compact(values), ", ") + " }"}
}

func addresses(pods []pod) (all []string) {
	for _, p := range pods {
		if a := p.address(); a != "" {
			all = append(all, a)
		}
	}
	return all
}

func filter(pods []pod, keep func(pod) bool) (kept []pod) {
	for _, p := range pods {
		if keep(p) {
			kept = append(kept, p)
		}
	}
	return kept
}
