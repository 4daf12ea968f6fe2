#!/bin/sh
# Pleiad's leader need not be the primary, but its sentinel knows which node is.
. scripts/common.sh
find_primary() { address=$(primary "$PLEIAD_LEADER") && reports "$address" role:master; }
await find_primary
sed -i "s/ PRIMARY / $address /" /var/lib/valkey/*.conf
