#!/bin/sh
. scripts/common.sh
. scripts/claim.sh

# Asking for the state would take CPU from the start of Patroni, and from the copy.
if [ ! -e /data/postgresql/global/pg_control ]; then
  release_abandoned_claim
  echo "PostgreSQL does not serve yet; it has no complete database" >&2
  exit 1
fi

if ! has-current-data; then
  systemctl restart patroni.service
  echo "PostgreSQL does not serve yet; a restore or a recovery has replaced its data" >&2
  exit 1
fi

state=$(state)
if [ "$state" = serving ]; then
  standby=$(sql 'SELECT pg_is_in_recovery()')
  [ "$standby" = t ] || as_postgres /usr/local/sbin/update-grants
  exit
fi
[ "$state" != stale ] || recopy # a predecessor's data disk can be too old
echo "PostgreSQL does not serve yet; its state is '$state'" >&2
exit 1
