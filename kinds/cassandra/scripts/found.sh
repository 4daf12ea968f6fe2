#!/bin/sh
# Starts the first node: on an empty disk, or with the data of its predecessor.
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/files.sh
. /usr/local/lib/cassandra/ring.sh
. /usr/local/lib/cassandra/accounts.sh
. scripts/pleiad/retry.sh

if [ -z "$(recall joined)" ]; then
  remember rack "$ZONE"
  remember founds true
fi

start

if [ -n "$(recall founds)" ]; then
  is_admin() { echo 'LIST ROLES;' | cql >/dev/null 2>&1; }
  create_admin() { is_admin || first_accounts | cql_as cassandra cassandra 127.0.0.1 >/dev/null 2>&1; }

  retry 120 create_admin
  retry 120 apply_accounts # drops the default superuser
  own_tables | cql

  # Otherwise the default of a node that joins could override the replication, before the accounts are on that node.
  set_copies system_auth 1
  assign "$storage" DefaultKeyspaceReplicationFactor "$(default_copies)"

  remember joined true
  remember cluster "$CLUSTER"
  remember founds ''
fi
remember address "$ADDRESS"
