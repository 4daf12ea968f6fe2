#!/bin/sh
# All nodes are members, and nobody gets in without TLS, with the default password, or beyond their rights.
. /test/client.sh

expect() {
  want=$1 && shift
  got=$("$@" 2>&1)
  echo "$got" | grep -q "$want" || { echo "$*: got $got, want $want" >&2; exit 1; }
}

expect "($(($1 - 1)) rows)" cql 'SELECT peer FROM system.peers_v2'
expect 'Unable to connect' cqlsh --connect-timeout 5 --credentials "$CASSANDRA_CREDENTIALS" --execute 'DESCRIBE CLUSTER' "$CASSANDRA_HOST"
expect 'Bad credentials' cqlsh --cqlshrc "$CQLSHRC" --username cassandra --password cassandra --execute 'DESCRIBE CLUSTER'
expect Unauthorized cql "CREATE ROLE intruder WITH SUPERUSER = true"
expect Unauthorized cql "UPDATE system_auth.roles SET is_superuser = true WHERE role = 'pleiad-writer'"
