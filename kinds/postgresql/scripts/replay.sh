#!/bin/bash
# These functions run a PostgreSQL of its own on the folder $new, which only its superuser can reach.
# shellcheck disable=SC2154 # the scripts that include this one set the variables

query() { as_postgres "$bin/psql" --host "$work" --no-psqlrc --quiet --no-align --tuples-only --command "$1"; }
stop_replay() { as_postgres "$bin/pg_ctl" stop --silent --pgdata "$new" --timeout 3600 --mode "$1"; }
control() { "$bin/pg_controldata" "$new" | sed -n "s/^$1: *//p"; }
shared() { jq -r ".postgresql.parameters.$1" /etc/patroni/shared.json; }
fetched() { sed -nE 's/.*restored log file "([0-9A-F]{24})".*/\1/p' "$work/log"; }

fail_replay() {
  tail -n 20 "$work/log" >&2
  echo "PostgreSQL cannot recover: $(grep -m 1 -oP '(^error|FATAL|PANIC): +\K.*' "$work/log")" >&2
  exit 1
}

# replay [SETTING...] starts the server, and waits until it takes writes. It gets the cluster's number
# of connections, because Patroni never starts with fewer than the last run had. The data
# can have prepared transactions that the cluster no longer allows.
replay() {
  prepared=$({ control 'max_prepared_xacts setting' && shared max_prepared_transactions; } | sort -n | tail -n 1)
  echo 'local all postgres peer' | as_postgres tee "$work/hba" >/dev/null
  as_postgres touch "$new/recovery.signal"
  as_postgres "$bin/postgres" -D "$new" --config_file=/dev/null --hba_file="$work/hba" --listen_addresses= --unix_socket_directories="$work" \
    --max_connections="$PLEIAD_SETTING_MAX_CONNECTIONS" --max_replication_slots=64 --wal_level=logical --min_wal_size=32MB --max_wal_size=64MB \
    --max_prepared_transactions="$prepared" --max_locks_per_transaction="$(shared max_locks_per_transaction)" \
    --track_commit_timestamp="$(shared track_commit_timestamp)" \
    --dynamic_shared_memory_type=sysv --hot_standby=off --autovacuum=off --max_logical_replication_workers=0 --restart_after_crash=off \
    --recovery_target_action=promote --restore_command=false "$@" >"$work/log" 2>&1 &
  until grep -qs ^ready "$new/postmaster.pid"; do
    kill -0 $! 2>/dev/null || return 1
    sleep 0.1
  done
}

# replay_log POSITION [SETTING...] also replays the change log, along the timeline of a mark. The log can have a
# newer one that never became the database's history.
replay_log() {
  timeline=$((16#${1:0:8}))
  own=$({ control "Latest checkpoint's TimeLineID" && control "Min recovery ending loc's timeline"; } | sort -n | tail -n 1)
  ((timeline > own)) || timeline=current
  replay --restore_command="/usr/local/sbin/fetch-log $(lineage_of "$new")-%f %p" --recovery_target_timeline=$timeline "${@:2}"
}

# end_replay stops the server, and gives its database a new lineage.
end_replay() {
  stop_replay fast
  echo "$PLEIAD_RESTORE_ID" | as_postgres tee "$new/pleiad.lineage.new" >/dev/null
  sync "$new/pleiad.lineage.new"
  mv "$new/pleiad.lineage.new" "$new/pleiad.lineage"
}

# replay_changes [TARGET...] replays the change log for a restore. PostgreSQL cannot tell a gap from the end
# of the log, and fails if no commit follows the target. Pleiad's last mark tells these cases apart.
replay_changes() {
  marked=$(pleiad-agent changes await)
  included=$(find "$new/pg_wal" -maxdepth 1 -regextype egrep -regex '.*/[0-9A-F]{24}' -printf '%f\n')
  if replay_log "${marked:-00000000}" "$@"; then
    [ $# != 0 ] || check_complete
    return
  fi
  grep -q 'recovery ended before configured recovery target' "$work/log" || fail_replay
  check_complete
  replay || fail_replay
}

check_complete() {
  reached=$({ echo "$included" && fetched; } | sort | tail -n 1)
  [[ $reached < $marked ]] || return 0
  commit=$(sed -n 's/.*last completed transaction was at log time //p' "$work/log")
  echo "the saved changes have a gap after ${commit:-the backup}; choose an earlier time, or a later backup" >&2
  exit 1
}

# A replay stops at the first commit after its target, but DROP DATABASE deletes the files before it
# commits. start_of_drop prints where such a statement began, if the replay has run into one.
start_of_drop() {
  transaction=$(query 'SELECT xmax FROM pg_catalog.pg_database WHERE datconnlimit = -2 ORDER BY age(xmax) LIMIT 1')
  [ "${transaction:-0}" != 0 ] || return 0
  for name in $(fetched | sort -u | tail -n 8); do
    fetch-log "$(lineage_of "$new")-$name" "$work/$name"
    record=$("$bin/pg_waldump" --xid "$transaction" --limit 1 "$work/$name" 2>/dev/null) || true
    rm "$work/$name"
    ! grep -oP 'lsn: \K[0-9A-F/]+' <<<"$record" || return 0
  done
}
