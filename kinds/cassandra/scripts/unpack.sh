#!/bin/bash
# Reads the whole backup once, so that a damaged one changes nothing.
set -eo pipefail
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/backups.sh

all_are_up || fail "a node is down; restore the backup when all nodes are Ready"

schema=$(read_schema "$PLEIAD_BACKUP_ID")
nodes=$(members)
present=$(keyspaces)

# A copy or a recovery is empty and has its nodes by now, so a refusal would only leave it without data.
while read -r copies && [ "${copies:-0}" -gt "$nodes" ]; do
  [ -z "$present" ] || fail "a keyspace of the backup has $copies copies; add nodes until the cluster has as many"

  for option in dc1 replication_factor; do
    schema=${schema//"'$option': '$copies'"/"'$option': '$nodes'"}
  done
done < <(sed -n "s/^CREATE KEYSPACE .*'\(dc1\|replication_factor\)': '\([0-9]*\)'.*/\2/p" <<<"$schema" | sort -nru)

remember restored-schema "$schema"
