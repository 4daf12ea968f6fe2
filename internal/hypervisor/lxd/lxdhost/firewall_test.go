package lxdhost_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
)

// TestAllowBridge runs nft in a separate network namespace, with rules like those of Docker,
// ufw and firewalld.
func TestAllowBridge(t *testing.T) {
	if testing.Short() {
		t.Skip("needs root")
	}
	runtime.LockOSThread() // without an unlock, so that the thread and its namespace end with the test
	if err := syscall.Unshare(syscall.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	nft := func(args ...string) string {
		t.Helper()
		out, err := exec.Command("nft", args...).CombinedOutput()
		if err != nil {
			t.Fatalf("nft %v: %v: %s", args, err, out)
		}
		return string(out)
	}
	for _, rule := range []string{
		"add table ip filter",
		"add chain ip filter FORWARD { type filter hook forward priority 0; policy drop; }",
		"add chain ip filter INPUT { type filter hook input priority 0; policy accept; }",
		"add table inet firewalld",
		"add chain inet firewalld filter_INPUT { type filter hook input priority 10; policy accept; }",
		"add rule inet firewalld filter_INPUT tcp dport 22 accept",
		"add rule inet firewalld filter_INPUT reject",
	} {
		nft(strings.Fields(rule)...)
	}
	before := nft("list", "ruleset")
	config := lxdhost.Config{Bridge: "plfw0", CreateBridge: true}
	for range 2 { // the second call must not add rules
		if err := lxdhost.AllowBridge(t.Context(), config, func(string) {}); err != nil {
			t.Fatal(err)
		}
		after := nft("list", "ruleset")
		if n := strings.Count(after, "pleiad-lxdhost:plfw0"); n != 2 {
			t.Errorf("got %d rules for the bridge, want 2 (forward, input):\n%s", n, after)
		}
		input := after[strings.Index(after, "filter_INPUT"):]
		if strings.Index(input, "plfw0") > strings.Index(input, "reject") {
			t.Errorf("a rule rejects the bridge's traffic before ours accepts it:\n%s", after)
		}
	}
	// LXD's chains for the bridge must be removed, and those for other networks kept.
	nft("add", "table", "inet", "lxd")
	nft("add", "chain", "inet", "lxd", "fwd.plfw0")
	nft("add", "chain", "inet", "lxd", "fwd.other")
	if err := lxdhost.RemoveRules(t.Context(), "plfw0"); err != nil {
		t.Fatal(err)
	}
	if after := nft("list", "ruleset"); strings.Contains(after, "plfw0") || !strings.Contains(after, "fwd.other") {
		t.Errorf("got rules\n%s\nwant none for plfw0 and those of the other network", after)
	}
	nft("delete", "chain", "inet", "lxd", "fwd.other")
	if err := lxdhost.RemoveRules(t.Context(), "plfw0"); err != nil {
		t.Fatal(err)
	}
	if after := nft("list", "ruleset"); after != before {
		t.Errorf("got rules\n%s\nwant those from before:\n%s", after, before)
	}
}

// All daemons of a machine share a table, and they start and stop independently.
func TestRemoveRulesWhileAnotherDaemonChangesTheTable(t *testing.T) {
	if testing.Short() {
		t.Skip("needs root")
	}
	nft, err := exec.LookPath("nft")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ change, want string }{
		"it stops":  {"delete table inet incus", ""},
		"it starts": {"add chain inet incus fwd.other", "table inet incus { chain fwd.other { } }"},
	} {
		t.Run(name, func(t *testing.T) {
			runtime.LockOSThread()
			if err := syscall.Unshare(syscall.CLONE_NEWNET); err != nil {
				t.Fatal(err)
			}
			if out, err := exec.Command(nft, "add table inet incus").CombinedOutput(); err != nil {
				t.Fatal(err, string(out))
			}
			// The other daemon acts right after each listing, and the next listing finds the table again.
			dir := t.TempDir()
			script := fmt.Sprintf(`#!/bin/sh
[ "$1" = -j ] || exec %[1]s "$@"
%[1]s add table inet incus && %[1]s "$@" && %[1]s %[2]s
`, nft, c.change)
			if err := os.WriteFile(filepath.Join(dir, "nft"), []byte(script), 0o755); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", dir)
			if err := lxdhost.RemoveRules(t.Context(), "plfw0"); err != nil {
				t.Fatal(err)
			}
			out, err := exec.Command(nft, "list ruleset").Output()
			if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != c.want {
				t.Errorf("got the rules %q (%v), want %q", got, err, c.want)
			}
		})
	}
}
