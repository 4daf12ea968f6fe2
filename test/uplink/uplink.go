// Package uplink keeps the packets of test clusters on this machine. Nodes send to addresses that only
// their cluster knows: an API server calls Services before its node has rules for them. Without a
// block, those packets would follow the machine's default route.
package uplink

import (
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"time"
)

// The rules come before address translation, so they see the nodes' own addresses.
const block = `nft add table ip "$1"
nft flush table ip "$1"
nft add chain ip "$1" leaving '{ type filter hook postrouting priority filter; }'
for uplink in $(ip -o -4 route show default | sed -n 's/.* dev \([^ ]*\).*/\1/p'); do
  nft add rule ip "$1" leaving oifname "$uplink" ip saddr "$2" drop
done`

// Block drops the packets from a network that would leave through an interface with a default route.
// It keeps its rules in the nftables table name, and replaces those that a killed run has left there.
func Block(name string, network netip.Prefix) error {
	return shell(block, name, network.Masked().String())
}

// Unblock removes the rules of Block.
func Unblock(name string) error { return shell(`nft delete table ip "$1"`, name) }

func shell(script string, args ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if out, err := exec.CommandContext(ctx, "sh", append([]string{"-ec", script, "sh"}, args...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("change the nftables table %s: %w: %s", args[0], err, out)
	}
	return nil
}
