package lxdhost

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// LXD's own rules accept and masquerade the bridge's traffic, but nftables also drops a packet that any other table
// drops. So where the machine's firewall drops all that it has not allowed, as Docker, ufw and firewalld do,
// allowBridge adds a rule just before that point. The operator's explicit rules come earlier, and win.
//
// A table of our own marks the packets that the bridge needs, and the added rule only accepts that mark. A rule about
// connections would make iptables refuse to work with its own table.

// neededMark is a bit that neither Kubernetes, Docker nor Tailscale uses.
const neededMark = "0x10000000"

// marksTemplate takes the table, the bridge, the match for TCP, and the mark.
const marksTemplate = `table ip %[1]s {
  chain input {
    type filter hook input priority mangle
    iifname %[2]q ct state established,related meta mark set meta mark | %[4]s
    iifname %[2]q udp dport { 53, 67 } meta mark set meta mark | %[4]s
    iifname %[2]q %[3]s meta mark set meta mark | %[4]s
  }
  chain forward {
    type filter hook forward priority mangle
    iifname %[2]q meta mark set meta mark | %[4]s
    oifname %[2]q ct state established,related meta mark set meta mark | %[4]s
  }
}
`

func ownTable(bridge string) string { return "pleiad-" + bridge }

// Firewall says what a bridge may change in the machine's firewall. It can differ from one Up to the next.
type Firewall struct {
	// Keep forbids any rule for the bridge.
	Keep bool
	// Port is the only TCP port of the machine that instances need, besides DNS. With 0 they may need any.
	Port int
}

func (f Firewall) tcpMatch() string {
	if f.Port == 0 {
		return "meta l4proto tcp"
	}
	return fmt.Sprintf("tcp dport { 53, %d }", f.Port)
}

// allowBridge lets the needed traffic of our bridge pass the machine's firewall, and reports each change.
func allowBridge(ctx context.Context, c Config, progress func(string)) error {
	if !c.CreateBridge {
		return nil // the daemon that created the bridge did this
	}

	chains, rules, err := listRules(ctx)
	if err != nil {
		return err
	}

	script, changes := ruleset{chains, rules}.admit(c.Bridge, c.Firewall)
	if err := runNFT(ctx, script); err != nil {
		return err
	}
	for _, change := range changes {
		progress(change)
	}
	return nil
}

// ruleset is the machine's firewall.
type ruleset struct {
	chains []nftChain
	rules  []nftRule
}

// place is where a chain drops all remaining packets: at the rule with a handle, or with 0 at its end.
type place struct {
	chain  string
	handle int
}

func (c nftChain) path() string { return c.Family + " " + c.Table + " " + c.Name }
func (r nftRule) path() string  { return r.Family + " " + r.Table + " " + r.Chain }

// admit returns the script that gives a bridge exactly the rules that it needs, and a line for each that it changes.
func (s ruleset) admit(bridge string, f Firewall) (_ string, changes []string) {
	var script strings.Builder
	var wanted []place
	if !f.Keep {
		wanted = s.catchAlls()
	}

	hasTable := slices.ContainsFunc(s.chains, func(c nftChain) bool { return c.Table == ownTable(bridge) })
	if hasTable {
		fmt.Fprintf(&script, "delete table ip %s\n", ownTable(bridge))
	}
	if len(wanted) > 0 {
		fmt.Fprintf(&script, marksTemplate, ownTable(bridge), bridge, f.tcpMatch(), neededMark)
	}

	for i, r := range s.rules {
		if r.Comment != ruleComment(bridge) {
			continue
		}
		if at := slices.Index(wanted, s.placeOf(i)); hasTable && at >= 0 {
			wanted = slices.Delete(wanted, at, at+1)
			continue
		}
		fmt.Fprintf(&script, "delete rule %s handle %d\n", r.path(), r.Handle)
		changes = append(changes, fmt.Sprintf("firewall: removed an earlier rule for %s from chain %s", bridge, r.path()))
	}

	for _, p := range wanted {
		command := "add rule " + p.chain
		if p.handle != 0 {
			command = fmt.Sprintf("insert rule %s handle %d", p.chain, p.handle)
		}
		fmt.Fprintf(&script, "%s meta mark & %s == %[2]s accept comment %q\n", command, neededMark, ruleComment(bridge))
		changes = append(changes, fmt.Sprintf("firewall: chain %s now accepts what %s needs, after your own rules; see 'nft list table ip %s'",
			p.chain, bridge, ownTable(bridge)))
	}
	return script.String(), changes
}

// placeOf returns the place before which a rule stands. The rules of other bridges may be in between.
func (s ruleset) placeOf(index int) place {
	p := place{chain: s.rules[index].path()}
	for _, next := range s.rules[index+1:] {
		if next.path() == p.chain && !strings.HasPrefix(next.Comment, ruleComment("")) {
			return place{p.chain, next.Handle}
		}
	}
	return p
}

// catchAlls returns the places that drop the IPv4 packets which no rule has matched.
func (s ruleset) catchAlls() (all []place) {
	for _, c := range s.chains {
		filters := c.Type == "filter" && (c.Hook == "input" || c.Hook == "forward") && (c.Family == "ip" || c.Family == "inet")
		if !filters {
			continue
		}

		found, decided := s.catchAllIn(c)
		if !decided && c.Policy == "drop" {
			found = place{chain: c.path()}
		}
		if found.chain != "" && !slices.Contains(all, found) {
			all = append(all, found)
		}
	}
	return all
}

// catchAllIn follows a packet that matches no condition. The place is zero unless a rule drops it.
func (s ruleset) catchAllIn(c nftChain) (_ place, decided bool) {
	for _, r := range s.rules {
		if r.path() != c.path() {
			continue
		}

		switch verdict, target := r.verdictForAll(); verdict {
		case "drop", "reject":
			return place{c.path(), r.Handle}, true
		case "accept":
			return place{}, true
		case "return":
			return place{}, false
		case "jump", "goto": // the kernel allows no loops
			found, decided := s.catchAllIn(nftChain{Family: c.Family, Table: c.Table, Name: target})
			if decided || verdict == "goto" {
				return found, decided
			}
		}
	}
	return place{}, false
}

// verdictForAll returns what a rule does with every packet, or "" if it has a condition.
func (r nftRule) verdictForAll() (verdict, target string) {
	for _, expression := range r.Expr {
		for name, content := range expression {
			var details struct{ Name, Target string }
			_ = json.Unmarshal(content, &details) // most expressions have neither

			switch {
			case name == "counter", name == "log", name == "xt" && details.Name == "comment":
			case name == "xt" && details.Name == "REJECT": // from iptables
				verdict = "reject"
			case slices.Contains([]string{"drop", "reject", "accept", "return", "jump", "goto"}, name):
				verdict, target = name, details.Target
			default:
				return "", ""
			}
		}
	}
	return verdict, target
}
