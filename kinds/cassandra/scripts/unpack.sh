#!/bin/bash
# Reads the whole backup once, so that a damaged one changes nothing.
set -eo pipefail
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/backups.sh

all_are_up || fail "a node is down; restore the backup when all nodes are Ready"

schema=$(read_schema "$PLEIAD_BACKUP_ID")
copies=$(sed -n "s/^CREATE KEYSPACE .*'\(dc1\|replication_factor\)': '\([0-9]*\)'.*/\2/p" <<<"$schema" | sort -n | tail -n 1)
[ "${copies:-0}" -le "$(members)" ] || fail "a keyspace of the backup has $copies copies; add nodes until the cluster has as many"

remember restored-schema "$schema"
