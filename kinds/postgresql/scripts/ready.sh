#!/bin/sh
. scripts/common.sh
state=$(state)
if [ "$state" = serving ]; then
  standby=$(sql 'SELECT pg_is_in_recovery()')
  [ "$standby" = t ] || as_postgres /usr/local/sbin/update-grants
  exit
fi
[ "$state" != stale ] || recopy # a predecessor's data disk can be too old
echo "PostgreSQL does not serve yet; its state is '$state'" >&2
exit 1
