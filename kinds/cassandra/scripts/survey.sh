#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh

is_serving 2>/dev/null || fail "Cassandra does not serve on this node"

live=$(ask LiveNodes '.LiveNodes[]')
echo "$PLEIAD_ROSTER" | while read -r name address _; do
  echo "$live" | grep -qxF "$address" || echo "$name"
done
