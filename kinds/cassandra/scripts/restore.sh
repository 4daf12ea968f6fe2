#!/bin/bash
# Replaces the users' keyspaces. The accounts are Pleiad's, and stay.
set -eo pipefail
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/backups.sh

export CQL_SECONDS=600

keyspaces | sed 's/.*/DROP KEYSPACE IF EXISTS "&";/' | cql
recall restored-schema | cql
load_data "$PLEIAD_BACKUP_ID" /data/staged
