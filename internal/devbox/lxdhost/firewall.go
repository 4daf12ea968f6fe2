package lxdhost

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// LXD's own rules accept and masquerade the bridge's traffic, but nftables also drops a
// packet that any other table drops. If the machine has a firewall that drops packets
// (Docker's FORWARD policy, ufw, firewalld), allowBridge inserts rules at the start of its
// chains that accept the bridge's traffic. Our comment identifies these rules.

// isDaemonTable reports whether a table is the one that all LXD or all Incus daemons of a machine share.
func isDaemonTable(name string) bool { return programs[Kind(name)] != nil }

// nftChain and nftRule are parts of nft's JSON output.
type nftChain struct {
	Family, Table, Name, Type, Hook, Policy string
}

type nftRule struct {
	Family, Table, Chain, Comment string
	Handle                        int
	Expr                          []map[string]json.RawMessage
}

func ruleComment(bridge string) string { return "pleiad-lxdhost:" + bridge }

// allowBridge accepts the traffic of our bridge in chains that would drop it.
func allowBridge(ctx context.Context, c Config) error {
	if !c.CreateBridge {
		return nil // the daemon that created the bridge did this
	}
	bridge := c.Bridge
	chains, rules, err := listRules(ctx)
	if err != nil {
		return err
	}
	var script strings.Builder
	for _, chain := range chains {
		if !chain.drops(rules) || chain.allows(rules, bridge) {
			continue
		}
		matches := []string{"iifname"}
		if chain.Hook == "forward" {
			matches = append(matches, "oifname")
		}
		for _, m := range matches {
			fmt.Fprintf(&script, "insert rule %s %s %s %s %q accept comment %q\n", chain.Family, chain.Table, chain.Name, m, bridge, ruleComment(bridge))
		}
	}
	return runNFT(ctx, script.String())
}

// drops reports whether the chain may drop packets that instances on the bridge send.
func (c nftChain) drops(rules []nftRule) bool {
	if c.Type != "filter" || (c.Hook != "input" && c.Hook != "forward") || (c.Family != "ip" && c.Family != "inet") {
		return false
	}
	if c.Policy == "drop" {
		return true
	}
	for _, r := range rules {
		if r.Family != c.Family || r.Table != c.Table || r.Chain != c.Name {
			continue
		}
		for _, e := range r.Expr {
			if _, ok := e["drop"]; ok {
				return true
			}
			if _, ok := e["reject"]; ok {
				return true
			}
		}
	}
	return false
}

func (c nftChain) allows(rules []nftRule, bridge string) bool {
	for _, r := range rules {
		if r.Family == c.Family && r.Table == c.Table && r.Chain == c.Name && r.Comment == ruleComment(bridge) {
			return true
		}
	}
	return false
}

// removeRules removes the rules of allowBridge, the chains that LXD created for some bridges
// and instances, and LXD's table if it is empty afterwards.
func removeRules(ctx context.Context, owners ...string) error {
	chains, rules, err := listRules(ctx)
	if err != nil {
		return err
	}
	var script strings.Builder
	for _, r := range rules {
		if slices.ContainsFunc(owners, func(bridge string) bool { return r.Comment == ruleComment(bridge) }) {
			fmt.Fprintf(&script, "delete rule %s %s %s handle %d\n", r.Family, r.Table, r.Chain, r.Handle)
		}
	}
	deletions := "" // a chain can be deleted only when no other jumps to it
	for _, c := range chains {
		if !isDaemonTable(c.Table) {
			continue
		}
		// LXD's chains have names such as fwd.lxdbr0 and in.INSTANCE.eth0.
		if parts := strings.Split(c.Name, "."); len(parts) > 1 && slices.Contains(owners, parts[1]) {
			fmt.Fprintf(&script, "flush chain %s %s %s\n", c.Family, c.Table, c.Name)
			deletions += fmt.Sprintf("delete chain %s %s %s\n", c.Family, c.Table, c.Name)
		}
	}
	if err := runNFT(ctx, script.String()+deletions); err != nil {
		return err
	}
	// Deleting a network through LXD leaves its empty table behind.
	for kind := range programs {
		if err := removeTableIfEmpty(string(kind)); err != nil {
			return fmt.Errorf("remove the nftables table %s: %w", kind, err)
		}
	}
	return nil
}

func listRules(ctx context.Context) ([]nftChain, []nftRule, error) {
	out, err := outputNFT(ctx, "-j", "-a", "list", "ruleset")
	if err != nil {
		return nil, nil, err
	}
	var listing struct {
		NFTables []struct {
			Chain *nftChain `json:"chain"`
			Rule  *nftRule  `json:"rule"`
		} `json:"nftables"`
	}
	if err := json.Unmarshal(out, &listing); err != nil {
		return nil, nil, fmt.Errorf("nft list ruleset: %w", err)
	}
	var chains []nftChain
	var rules []nftRule
	for _, o := range listing.NFTables {
		switch {
		case o.Chain != nil:
			chains = append(chains, *o.Chain)
		case o.Rule != nil:
			rules = append(rules, *o.Rule)
		}
	}
	return chains, rules, nil
}

func outputNFT(ctx context.Context, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "nft", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("nft %s: %w: %s", strings.Join(args, " "), err, strconv.Quote(stderr.String()))
	}
	return out, nil
}

// runNFT applies a script in one transaction. It does nothing if the script is empty.
func runNFT(ctx context.Context, script string) error {
	if script == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, "nft", "-f", "-")
	cmd.Stdin = strings.NewReader(script)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("nft: %w: %s", err, strconv.Quote(string(out)))
	}
	return nil
}
