#!/bin/sh
. scripts/common.sh
. scripts/parameters.sh
written() { grep -qxF "$1 = '$2'" /data/postgresql/postgresql.conf; }
has_tried() { state | grep -E 'serving|running|stale|creating replica' || recent_log | grep -o 'postmaster is not running'; }
fail() {
  echo "PostgreSQL does not start: $(recent_log | sed -n 's/.*\] FATAL:  //p' | tail -n 1)" >&2
  exit 1
}

# A standby cannot allow fewer connections, locks or workers than its primary, so after a decrease it must restart once more.
standbys_settled() {
  standbys=$(patroni /cluster | jq -ec '[.members[] | select(.role != "leader")]') || return
  address=$(echo "$standbys" | jq -r 'first(.[] | select(.pending_restart) | .host)')
  [ -n "$address" ] || return 0
  echo "$standbys" | jq -e 'all(.state == "streaming")' || return
  patroni_on "$address" /restart --max-time 60 --data '{"restart_pending": true}'
  return 1
}

check_parameters
as_postgres /usr/local/sbin/share-configuration
if ! accepts_clients; then # the last values may keep it from starting
  systemctl restart patroni.service
  await has_tried
  [ "${output#postmaster}" = "$output" ] || fail
  exit
fi

systemctl reload patroni.service
await written pleiad.configuration "$(sed -n 's/^ *pleiad.configuration: //p' /etc/patroni/patroni.yml)"
[ "$1" = restart ] || exit 0

for name in max_connections max_locks_per_transaction max_prepared_transactions max_worker_processes track_commit_timestamp; do
  await written $name "$(jq -r ".postgresql.parameters.$name" /etc/patroni/shared.json)"
done
current=$(sql 'SELECT count(error) = 0 FROM pg_file_settings') # all values are valid, so an error is one that needs a restart
[ "$current" = t ] || patroni /restart --max-time 500 --data '{}' || fail
[ "$(sql 'SELECT pg_is_in_recovery()')" = t ] || await standbys_settled
