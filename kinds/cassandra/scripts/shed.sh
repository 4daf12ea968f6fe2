#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/ring.sh

[ -z "$(recall shed)" ] || exit 0

# An earlier attempt may still be running.
while holds Decommissioning .Decommissioning; do sleep 2; done

if [ "$(ask OperationMode .OperationMode)" != DECOMMISSIONED ]; then
  remaining=$(($(members) - 1))
  reasons=$(fewest)
  echo "$reasons" | while read -r nodes reason; do
    [ "$nodes" -le $remaining ] || fail "the other nodes cannot hold the data: $reason"
  done

  spread_own_keyspaces "$(copies_for $remaining)"

  # Without force, Cassandra would refuse for the sake of its own logs, which always have three copies.
  call "$storage" decommission true
  [ "$(ask OperationMode .OperationMode)" = DECOMMISSIONED ] || fail "the node has not sent all its data"
fi

remember shed true
