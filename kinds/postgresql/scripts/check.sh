#!/bin/sh
. scripts/common.sh

# progress prints a number that changes while PostgreSQL copies or replays data.
progress() {
  for id in $(pgrep --uid postgres --full '^[^ ]*/(pg_basebackup|pg_rewind|postgres --single)|^postgres: main: startup'); do
    cat "/proc/$id/stat"
  done | awk '{ ticks += $14 + $15 } END { if (NR) print int(ticks / 10) }'
}
advances() { before=$(progress) && sleep 1 && [ "$(progress)" != "$before" ]; }

damaged() {
  causes='could not (locate a valid|locate required) checkpoint record|incorrect checksum in control file|invalid page in block'
  causes="$causes|WAL contains references to invalid pages|.* is not a valid data directory|requested timeline [0-9]+ (is not a child|does not contain)"
  causes="$causes|could not (open|read) file \"(global|base)/|relation mapping file .* contains|could not access status of transaction"
  recent_log | grep -qE "\] (FATAL|PANIC):  ($causes)|is not empty, but system ID is invalid"
}

# Patroni keeps its connection, so only a new one shows what a client gets.
try_connection() {
  answer=$(sql "SELECT CASE WHEN pg_is_in_recovery() AND pg_is_wal_replay_paused() THEN 'paused'
    WHEN count(*) > current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
      - current_setting('reserved_connections')::int THEN 'crowded'
    WHEN EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'WalSummarizerError') THEN 'summarizer' ELSE 'fine' END
    FROM pg_stat_activity WHERE backend_type = 'client backend'" 2>&1) || true
  case $answer in
    paused) echo paused ;;
    fine | summarizer) if [ -s /run/postgresql-space.conf ]; then echo full; else [ "$answer" = fine ] || echo summarizer; fi ;;
    crowded | *"too many clients"*) echo crowded ;;
    *) if damaged; then echo damaged; else echo hung; fi ;;
  esac
}

# superseded succeeds if the node was cut off during a restore or a recovery. The file spares most calls.
superseded() { [ -n "$lineage" ] && ! grep -qsxF "$lineage" /data/postgresql/pleiad.lineage && ! has-current-data; }

if ! lineage=$(etcdctl --command-timeout 3s get --prefix --print-value-only /lineage/ 2>/dev/null) && [ "$PLEIAD_ROLE" = server ]; then
  echo no-quorum
  exit
fi
if superseded; then
  echo superseded
  exit
fi
case $(state 2>/dev/null) in
  serving) try_connection ;;
  stale) echo stale ;;
  "creating replica") echo copying "$(progress)" ;;
  running)
    if advances; then
      echo recovering "$(progress)"
    else
      echo it does not follow a primary
    fi
    ;;
  "") [ "$PLEIAD_SERVER_COUNT" != 1 ] && echo its Patroni does not answer ;; # the only server is restarted if this fails
  *)
    if damaged; then
      echo damaged
    elif out_of_room; then
      echo no-room
    elif [ -n "$(progress)" ]; then
      echo recovering "$(progress)"
    else
      echo its PostgreSQL does not run
    fi
    ;;
esac
