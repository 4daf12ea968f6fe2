#!/bin/sh
. scripts/common.sh
[ "$PLEIAD_ROLE" = server ] || exec echo replica
if [ -e /data/postgresql/standby.signal ] && accepts_clients; then exec echo standby; fi # spares a request
case $(patroni /patroni) in
  *'"role": "primary"'*) echo primary ;;
  *'"role": "replica"'*) echo standby ;;
esac
