#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/accounts.sh

is_serving 2>/dev/null || fail "Cassandra does not serve on this node"

nodes=$(members)
users=$(keyspaces)

for keyspace in $users; do
  copies=$(copies_of "$keyspace")
  if [ "${copies:-0}" -lt "$(copies_for "$nodes")" ]; then
    echo "DataReplicated: keyspace $keyspace has a replication factor of ${copies:-0}, so the loss of a node can cost data or stop writes;" \
      "raise it by one at a time with ALTER KEYSPACE, and run the action repair on each node after each step"
  elif [ "$copies" -gt "$nodes" ]; then
    echo "DataReplicated: keyspace $keyspace has a replication factor of $copies, and the cluster only $nodes nodes; add nodes, or lower it"
  fi
done

known="$SERVERS $WORKERS $(echo "$PLEIAD_ROSTER" | cut -d ' ' -f 2 | xargs)"
for address in $(lost_members "$known"); do
  echo "DataReplicated: the member $address is down and belongs to no node; if no node is being replaced, run the action remove-lost-members"
done

if ! unrepaired=$(python3 /usr/local/lib/cassandra/probe.py "$NAME" 2>/dev/null); then
  echo "WritesPossible: a write does not reach a quorum; see which nodes are down or have a full disk with 'pleiad cluster check'"
  own_tables | CQL_SECONDS=3 cql >/dev/null 2>&1 || true # a user may have dropped them
  exit
fi

for host in $unrepaired; do
  ask HostIdToEndpoint ".HostIdToEndpoint[\"$host\"] | values
    | \"DataRepaired: the last repair on \\(.) has failed, and deleted rows can return without one; run the action repair on that node to see why\""
done
