#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/ring.sh

[ "$(echo "$PLEIAD_SERVER_MEMBERS $PLEIAD_WORKER_MEMBERS" | wc -w)" = "$(echo "$SERVERS $WORKERS" | wc -w)" ] ||
  fail "a node is down, joins or leaves; wait until all nodes are Ready"

for address in $(lost_members "$SERVERS $WORKERS"); do
  remove_member "$address"
done
