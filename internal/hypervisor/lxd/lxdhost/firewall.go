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
	for _, bridge := range owners {
		if slices.ContainsFunc(chains, func(c nftChain) bool { return c.Table == ownTable(bridge) }) {
			fmt.Fprintf(&script, "delete table ip %s\n", ownTable(bridge))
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
