#!/bin/bash
# Follows the README's first command with the variables in the arguments, and then the line that it
# prints for using the cluster. It runs in the container of hack/fresh. That shares the machine's network,
# so its devbox has another bridge than a developer's.
set -euo pipefail

if [ -e /var/lib/pleiad/devbox ]; then
  echo "$0 would delete this machine's devbox; run: make test-fresh/devbox" >&2
  exit 1
fi

readonly bridge=plfresh network=100.64.112
log=$(mktemp)
trap 'make devbox-down; nft delete table ip $bridge' EXIT

# No packet of a node may leave this machine. nft arrives with the packages, long before the first node.
confine() {
  until command -v nft >/dev/null; do sleep 5; done
  nft "add table ip $bridge; add chain ip $bridge out { type filter hook forward priority -1; }
    add rule ip $bridge out iifname $bridge oifname != $bridge drop"
}
confine &

make devbox "$@" DEVBOX_FLAGS="--bridge $bridge --address $network.1/24 --port 21443" 2>&1 | tee "$log"
echo "make devbox $* took $((SECONDS / 60))m$((SECONDS % 60))s"
wait

head -n 1 "$log" | grep -q ' minutes '
use=$(grep -A 1 '^Use the cluster' "$log" | tail -n 1)
echo "\$$use"
bash -euc "$use" </dev/null
