#!/bin/sh
# Mends a node that is superseded or stale, has paused or hangs.
. scripts/common.sh
has-current-data || exec systemctl restart patroni.service
state=$(state)
if [ "$state" = stale ]; then
  recopy
  exit
fi
[ "$(sql 'SELECT pg_is_in_recovery() AND pg_is_wal_replay_paused()')" != t ] || exec systemctl restart patroni.service
[ "$state" = serving ] && ! sql 'SELECT 1' || exit 0

# A postmaster that hangs ignores a request to stop.
trap 'systemctl start patroni.service' EXIT
systemctl stop --no-block patroni.service
systemctl kill --signal KILL patroni.service || true
systemctl stop patroni.service
replaced() { etcdctl get --print-value-only /service/main/leader | grep -qvxF "$PLEIAD_NAME"; }
[ "$PLEIAD_SERVER_COUNT" = 1 ] || await replaced || true
