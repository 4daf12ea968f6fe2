#!/bin/bash
# These functions bring a copy of the database in $work/old to the newest major version, in $work/converted. A rehearsal
# and a conversion differ only in how they get that copy, so pg_upgrade never touches the node's own data.
# shellcheck disable=SC2154 # the scripts that include this one set the variables
. scripts/parameters.sh
. scripts/replay.sh
set -o pipefail

is_converted() { [ "/usr/lib/postgresql/$(<"$data/PG_VERSION")/bin" = "$newest_bin" ]; }

# decline CAUSE ADVICE ends the upgrade.
decline() {
  echo "$(tr ';\n' ', ' <<<"$1" | sed 's/  */ /g; s/[ .]*$//'); $2"
  exit 75
}

# start FOLDER PROGRAMS runs a server that only the superuser can reach.
start() {
  new=$1 bin=$2
  replay --shared_preload_libraries="$(libraries)" || fail_replay
}
libraries() { jq -r '["pg_stat_statements", .shared_preload_libraries // empty | select(. != "")] | join(",")' /etc/patroni/parameters.json; }

# in_databases runs the statements on its input in each database, whose owner's defaults must not apply.
in_databases() (
  statements=$(cat)
  export PGDATABASE=postgres PGOPTIONS='-c search_path=pg_catalog -c role=none -c default_transaction_read_only=off -c statement_timeout=0
    -c lock_timeout=0 -c transaction_timeout=0 -c client_min_messages=error'
  for id in $(query 'SELECT oid FROM pg_database WHERE datallowconn AND datconnlimit <> -2'); do
    name=$(query "SELECT datname FROM pg_database WHERE oid = $id")
    PGDATABASE=$name as_postgres "$bin/psql" --host "$work" --no-psqlrc --quiet --no-align --tuples-only --set ON_ERROR_STOP=1 <<<"$statements" || exit
  done
)

# orders RECORDED prints a query for the rules by which each index is sorted: those with which it was built, or the present ones.
# Since version 18, text search follows the database's collation provider, and no longer the C library.
orders() {
  cat <<SQL
SELECT d.oid || '/' || indexrelid || '/' || md5(concat(
  (SELECT array_agg(CASE WHEN c.collprovider = 'd' AND $1 THEN d.datcollversion WHEN c.collprovider = 'd' THEN pg_database_collation_actual_version(d.oid)
    WHEN $1 THEN c.collversion ELSE pg_collation_actual_version(c.oid) END ORDER BY place)
    FROM unnest(indcollation) WITH ORDINALITY AS used (id, place) JOIN pg_collation c ON c.oid = used.id),
  current_setting('server_version_num')::int >= 180000 AND d.datlocprovider <> 'c'
    AND EXISTS (SELECT FROM pg_opclass WHERE oid = ANY (indclass) AND opcname ~ 'tsvector|trgm'))) AS rule, indexrelid
FROM pg_index JOIN pg_class i ON i.oid = indexrelid, pg_database d
WHERE d.datname = current_database() AND indexrelid >= 16384 AND i.relkind = 'i' AND indisvalid AND i.relnamespace <> 'pg_toast'::regnamespace
SQL
}

# pg_upgrade OPTION explains a failure with the first sentence of its complaint, and the first objects in its lists.
pg_upgrade() {
  options="-c config_file=$work/settings"
  as_postgres "$newest_bin/pg_upgrade" "$1" --no-sync --jobs "$(nproc)" --socketdir "$work" --old-options "$options" --new-options "$options" \
    --old-bindir "$old_bin" --old-datadir "$work/old" --new-datadir "$work/converted" >"$work/report" 2>&1 && return

  cat "$work/report" >&2
  cd "$work"/converted/pg_upgrade_output.d/*/ || true
  errors=$(cat log/pg_upgrade_dump*.log log/pg_upgrade_utility.log 2>/dev/null | grep -m 1 -oP '(ERROR|FATAL): +\K.*') || true
  complaint=$(awk '/^Failure, exiting/ { exit } /(fatal|failure\*|  ok)$/ { text = ""; next } { text = text " " $0 }
    END { sub(/.*Your installation/, "Your installation", text); sub(/\. .*/, "", text); print text }' "$work/report")
  objects=$(cat ./*.txt 2>/dev/null | head -n 3) || true

  advice="change or drop these objects"
  ! grep -q 'could not load library' <<<"$objects" || advice="drop that extension, or ask an operator for an image that has it for both versions"
  ! grep -q 'has not consumed the WAL' <<<"$objects" || advice="stop the writes until the slot's subscriber has caught up"
  ! grep -q 'subscription' <<<"$complaint" || advice="wait until each subscription has copied its tables"
  decline "pg_upgrade refuses: ${errors:-$complaint}${objects:+: $objects}" "$advice"
}

# drop_column_marks deletes an option that 17.12 gives each column, if the new version is from before that release. These
# changes must not count against a replication slot, so the check of the slots comes first.
drop_column_marks() {
  grep -q pg_attver "$old_bin/postgres" && ! grep -q pg_attver "$newest_bin/postgres" || return 0
  pg_upgrade --check
  start "$work/old" "$old_bin"
  in_databases >/dev/null <<'SQL'
UPDATE pg_attribute SET attoptions = nullif(ARRAY(SELECT one FROM unnest(attoptions) one WHERE one !~ '^pg_attver='), '{}') WHERE attoptions::text ~ 'pg_attver=';
SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) FROM pg_replication_slots WHERE database = current_database();
SQL
  stop_replay fast
}

# rebuild_indexes mends those that another C library or ICU sorts differently.
rebuild_indexes() {
  in_databases >/dev/null 2>"$work/refusal" <<SQL || decline "an index cannot be rebuilt: $(grep -m 2 -oP '(ERROR|DETAIL): +\K.*' "$work/refusal")" "correct its rows"
SELECT 'REINDEX INDEX ' || indexrelid::regclass FROM ($(orders false)) present
  WHERE rule NOT IN (SELECT string_to_table(pg_read_file('$work/orders'), E'\n')) \gexec
SELECT format('ALTER COLLATION %s REFRESH VERSION', oid::regcollation) FROM pg_collation
  WHERE oid >= 16384 AND collversion <> pg_collation_actual_version(oid) \gexec
SELECT format('ALTER DATABASE %I REFRESH COLLATION VERSION', datname) FROM pg_database
  WHERE datname = current_database() AND datcollversion <> pg_database_collation_actual_version(oid) \gexec
SQL
}

upgrade_copy() {
  cd "$work" || exit
  old_bin=/usr/lib/postgresql/$(<old/PG_VERSION)/bin
  rm -f old/standby.signal old/postmaster.pid old/backup_manifest
  problem=$(bin=$newest_bin check_parameters 2>&1) || decline "$problem" "change it with 'pleiad cluster update $PLEIAD_CLUSTER --set NAME=VALUE'"

  start "$work/old" "$old_bin"
  echo "SELECT rule FROM ($(orders true)) recorded" | in_databases | as_postgres tee orders >/dev/null
  stop_replay fast

  as_postgres tee settings >/dev/null <<SETTINGS
hba_file = '$work/hba'
wal_level = logical
max_replication_slots = 64
max_prepared_transactions = $prepared
max_locks_per_transaction = $(shared max_locks_per_transaction)
shared_preload_libraries = '$(libraries)'
dynamic_shared_memory_type = sysv
SETTINGS
  as_postgres "$newest_bin/initdb" --data-checksums --encoding UTF8 --locale C.UTF-8 --locale-provider builtin --auth peer --no-sync converted >/dev/null
  drop_column_marks
  pg_upgrade --link

  start "$work/converted" "$newest_bin"
  rebuild_indexes
  as_postgres "$bin/vacuumdb" --host "$work" --all --analyze-only --missing-stats-only --quiet # pg_upgrade has kept the others
  end_replay
  cd /
}
