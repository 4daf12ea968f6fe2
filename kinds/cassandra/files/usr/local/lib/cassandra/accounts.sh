#!/bin/sh
# Makes the database's roles those of /etc/cassandra/accounts. It needs node.sh.

# account_statements prints what creates all accounts, or sets their passwords.
account_statements() {
  cat <<'CQL'
CREATE ROLE IF NOT EXISTS 'pleiad-admin';
CREATE ROLE IF NOT EXISTS 'pleiad-reader';
CREATE ROLE IF NOT EXISTS 'pleiad-writer';
GRANT SELECT ON ALL KEYSPACES TO 'pleiad-reader';
GRANT CREATE, ALTER, DROP, SELECT, MODIFY ON ALL KEYSPACES TO 'pleiad-writer';
CQL

  while read -r user group password; do
    superuser=$([ "$group" = admin ] && echo true || echo false)
    echo "CREATE ROLE IF NOT EXISTS '$user' WITH LOGIN = true AND SUPERUSER = $superuser AND PASSWORD = '$password';"
  done </etc/cassandra/accounts
}

# account_changes reads the roles that exist, and prints what is left to do. Every role that can log in is Pleiad's.
account_changes() {
  jq --raw-output --slurp --rawfile file /etc/cassandra/accounts "
    (\$file | split(\"\\n\") | map(select(. != \"\") | split(\" \") | {key: .[0], value: {group: \"pleiad-\\(.[1])\", password: .[2]}}) | from_entries) as \$wanted
    | .[] | select(.can_login) | .role as \$role | \$wanted[\$role] as \$want | (.member_of // []) as \$groups
    | if \$want == null then \"DROP ROLE IF EXISTS '\\(\$role)';\" else
        (\$groups[] | select(. != \$want.group) | \"REVOKE '\\(.)' FROM '\\(\$role)';\"),
        (select(\$groups | index(\$want.group) | not) | \"GRANT '\\(\$want.group)' TO '\\(\$role)';\"),
        (select(\$role | startswith(\"pleiad-\") | not) | \"ALTER ROLE '\\(\$role)' WITH PASSWORD = '\\(\$want.password)';\")
      end"
}

accounts_checksum() { sha256sum </etc/cassandra/accounts; }

# apply_accounts does nothing if this node has applied the same file before. Its errors would quote passwords, so it hides them.
apply_accounts() {
  checksum=$(accounts_checksum)
  [ "$(recall accounts)" != "$checksum" ] || return 0

  account_statements | cql >/dev/null 2>&1 || return
  roles=$(echo 'CONSISTENCY QUORUM; SELECT JSON role, can_login, member_of FROM system_auth.roles;' | rows) || return
  echo "$roles" | account_changes | cql >/dev/null 2>&1 || return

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
