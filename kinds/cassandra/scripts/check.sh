#!/bin/sh
. /usr/local/lib/cassandra/node.sh
. scripts/caught-up.sh

systemctl is-active --quiet cassandra || exit 0 # Pleiad reports that itself
[ "$(systemctl show --property NRestarts --value cassandra)" -lt 3 ] || is_serving 2>/dev/null || { echo "Cassandra keeps failing" && exit; }

case $(ask OperationMode,NativeTransportRunning,GossipRunning '"\(.OperationMode) \(.NativeTransportRunning) \(.GossipRunning)"' 2>/dev/null) in
  *' true true')
    files=$(missed)
    [ "${files:-0}" = 0 ] || echo "catching-up $files"
    ;;
  'NORMAL false false') echo stopped ;;
  *) echo "starting $(journalctl --unit cassandra --lines 1 --output cat --quiet | cksum)" ;; # it logs its progress
esac
