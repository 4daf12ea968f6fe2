#!/bin/sh
. scripts/common.sh
connections=$PLEIAD_SETTING_MAX_CONNECTIONS cache=${PLEIAD_SETTING_SHARED_BUFFERS_MB}MB
written() { grep -qxF "$1 = '$2'" /data/postgresql/postgresql.conf; }
has_tried() { state | grep -E 'serving|running|stale|creating replica' || recent_log | grep -o 'postmaster is not running'; }
fail() {
  echo "PostgreSQL does not start: $(recent_log | sed -n 's/.*\] FATAL:  //p' | tail -n 1)" >&2
  exit 1
}

# A standby cannot allow fewer connections than its primary, so after a decrease it must restart once more.
standbys_settled() {
  standbys=$(patroni /cluster | jq -ec '[.members[] | select(.role != "leader")]') || return
  address=$(echo "$standbys" | jq -r 'first(.[] | select(.pending_restart) | .host)')
  [ -n "$address" ] || return 0
  echo "$standbys" | jq -e 'all(.state == "streaming")' || return
  patroni_on "$address" /restart --max-time 60 --data '{"restart_pending": true}'
  return 1
}

as_postgres /usr/local/sbin/share-configuration
if ! accepts_clients; then # the last values may keep it from starting
  systemctl restart patroni.service
  await has_tried
  [ "${output#postmaster}" = "$output" ] || fail
  exit
fi

systemctl reload patroni.service
await written work_mem "${PLEIAD_SETTING_WORK_MEM_MB}MB"
[ "$1" = restart ] || exit 0
await written max_connections "$connections"
await written shared_buffers "$cache"
current=$(sql "SELECT current_setting('max_connections') = '$connections' AND pg_size_bytes(current_setting('shared_buffers')) = pg_size_bytes('$cache')")
[ "$current" = t ] || patroni /restart --max-time 500 --data '{}' || fail
[ "$(sql 'SELECT pg_is_in_recovery()')" = t ] || await standbys_settled
