#!/bin/sh
# A backup holds the primary's write-ahead log with a replication slot. Patroni does not notice such a
# slot, so these functions must drop it.
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
backup_slot=pleiad_backup
PGPASSWORD=$(cat /etc/patroni/replicator)
export PGPASSWORD PGHOST="$PLEIAD_ENDPOINT" PGUSER=replicator PGSSLMODE=verify-full PGSSLROOTCERT=/etc/patroni/tls/ca.pem PGCONNECT_TIMEOUT=10

# on_primary STATEMENT uses a replication connection, which is available even if clients have taken all others.
on_primary() {
  timeout 30 "$bin/psql" --no-psqlrc --no-password --dbname 'dbname=postgres replication=database' --command "$1" >/dev/null
}

# drop_backup_slot first ends a receiver that still has the slot, such as that of a node without power.
drop_backup_slot() {
  on_primary "SELECT pg_terminate_backend(active_pid, 10000) FROM pg_replication_slots WHERE slot_name = '$backup_slot' AND active" &&
    on_primary "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '$backup_slot'"
}

# drop_leaked_slots drops those that the backups of v0.6.0 have left behind.
drop_leaked_slots() {
  on_primary "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
    WHERE slot_name ~ '^backup_[0-9]{1,5}\$' AND slot_type = 'physical' AND NOT active"
}
