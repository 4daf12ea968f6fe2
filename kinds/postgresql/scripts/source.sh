#!/bin/bash
# These functions reach the source of an import, and the database that gets its data. Dumps and other servers are not
# trusted, so all programs run as nobody, and all statements as writer.
# shellcheck disable=SC2154 # the scripts that include this one set the variables
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
set -o pipefail
cd /

# The subscription, and on the source the publication and the slot. A copy of the cluster has another name.
feed=pleiad_import_${PLEIAD_CLUSTER_ID: -12}
psql=("$bin/psql" --no-psqlrc --no-password --quiet --no-align --tuples-only --set ON_ERROR_STOP=1)

fail() { echo "$1" >&2 && exit 1; }
as_nobody() { HOME=/nonexistent setpriv --reuid nobody --regid nogroup --clear-groups "$@"; }

# on_source PROGRAM [ARGUMENT...] runs a client, which finds the password in its environment.
on_source() { program=$1 && shift && PGPASSWORD=$password PGCONNECT_TIMEOUT=15 as_nobody "$bin/$program" --dbname "$address" "$@"; }
ask_source() { on_source psql "${psql[@]:1}" --command "$1"; }

# A subscription has the password in its statement, which must not reach the log.
on_target() {
  PGHOST=/run/postgresql PGUSER=writer PGDATABASE=$database PGOPTIONS='-c statement_timeout=0 -c transaction_timeout=0
    -c idle_in_transaction_session_timeout=0 -c log_statement=none -c log_min_duration_statement=-1 -c log_min_error_statement=panic' \
    as_nobody "${psql[@]}" "$@"
}

# restricted makes psql refuse its own commands in what follows, such as one that starts a shell.
restricted() { printf '\\restrict %s\n' "$(head -c 16 /dev/urandom | md5sum | cut -c 1-32)"; }

# find_feed sets database, address and password for an import that follows its source.
find_feed() {
  database=$(sql "SELECT datname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE subname = '$feed'")
  [ -n "$database" ] || fail "the cluster follows no source"

  connection=$(sql "SELECT subconninfo FROM pg_subscription WHERE subname = '$feed'")
  address=${connection%&password=*} password=${connection##*&password=}
  password=$(printf %b "${password//%/\\x}")
}

# leave_source removes all that an import has created there.
leave_source() {
  ask_source "SELECT pg_terminate_backend(active_pid, 5000) FROM pg_replication_slots WHERE slot_name = '$feed' AND active" >/dev/null &&
    ask_source "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '$feed'" >/dev/null &&
    ask_source "SET client_min_messages = error; DROP PUBLICATION IF EXISTS $feed"
}

# end_feed also works without the source, but then fails with what is left to do there.
end_feed() {
  on_target --command "DROP SUBSCRIPTION $feed" ||
    on_target --command "ALTER SUBSCRIPTION $feed DISABLE" --command "ALTER SUBSCRIPTION $feed SET (slot_name = NONE)" --command "DROP SUBSCRIPTION $feed"
  leave_source || fail "the cluster no longer follows the source, but cannot reach it: drop the publication and the slot $feed there, or its disk will fill"
}
