#!/bin/sh
# Reads the gossip keys from standard input, because an owner may have replaced the one in server.hcl.
# A leader with an older image sends none.
set -eu
keys=$(jq --raw-input --compact-output 'split(" ") | select(length > 0)')
[ -n "$keys" ] || exit 0
install --directory --owner nomad --mode 0700 /var/lib/nomad/server
echo "$keys" | install --owner nomad --mode 0600 /dev/stdin /var/lib/nomad/server/serf.keyring
