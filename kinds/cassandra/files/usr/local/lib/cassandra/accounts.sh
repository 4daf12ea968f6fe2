#!/bin/sh
# Makes the database's roles those of /etc/cassandra/accounts. It needs node.sh.

# first_accounts prints what creates the groups with their rights, and the accounts.
first_accounts() {
  cat <<'CQL'
CREATE ROLE IF NOT EXISTS 'pleiad-admin';
CREATE ROLE IF NOT EXISTS 'pleiad-reader';
CREATE ROLE IF NOT EXISTS 'pleiad-writer';
GRANT SELECT ON ALL KEYSPACES TO 'pleiad-reader';
GRANT CREATE, ALTER, DROP, SELECT, MODIFY ON ALL KEYSPACES TO 'pleiad-writer';
CQL

  account_changes </dev/null | grep ^CREATE
}

# account_changes reads the roles that exist, and prints what is left to do.
account_changes() {
  jq --raw-output --slurp --rawfile accounts /etc/cassandra/accounts --from-file /usr/local/lib/cassandra/accounts.jq
}

accounts_checksum() { sha256sum </etc/cassandra/accounts; }

# apply_accounts does nothing if this node has applied the same file before. Its errors would quote passwords, so it hides them.
apply_accounts() {
  checksum=$(accounts_checksum)
  [ "$(recall accounts)" != "$checksum" ] || return 0

  roles=$(echo 'CONSISTENCY QUORUM; SELECT JSON role, can_login, member_of FROM system_auth.roles;' | rows) || return
  changes=$(echo "$roles" | account_changes) || return
  [ -z "$changes" ] || echo "$changes" | cql >/dev/null 2>&1 || return

  remember accounts "$checksum"
}

# own_tables prints what creates the tables for health checks, restore tests and the times of repairs.
own_tables() {
  cat <<CQL
CREATE KEYSPACE IF NOT EXISTS pleiad WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': $(copies_for "$(members)")};
CREATE TABLE IF NOT EXISTS pleiad.health (node text PRIMARY KEY) WITH default_time_to_live = 600 AND gc_grace_seconds = 0;
CREATE TABLE IF NOT EXISTS pleiad.marks (node text PRIMARY KEY, mark text) WITH default_time_to_live = 2592000;
CREATE TABLE IF NOT EXISTS pleiad.repairs (host text PRIMARY KEY, succeeded bigint, failed boolean);
CQL
}
