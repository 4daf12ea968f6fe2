#!/bin/sh
# Once all nodes are members, the accounts get as many copies as suits the cluster.
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/ring.sh

up=$(ask LiveNodes,JoiningNodes '.LiveNodes - .JoiningNodes | .[]')
for address in $(echo "$PLEIAD_ROSTER" | cut -d ' ' -f 2); do
  echo "$up" | grep -qxF "$address" || fail "$address is not up"
done

# A node that leaves lowers the number itself.
copies=$(copies_for "$(echo "$PLEIAD_ROSTER" | wc -l)")
if [ "$(copies_of system_auth)" -lt "$copies" ] || [ "$(copies_of pleiad)" -lt "$copies" ]; then
  spread_own_keyspaces "$copies"
fi

if all_are_up; then
  repair_everywhere system_auth
fi
