#!/bin/sh
# Pleiad restarts a node whose check takes seven seconds, so this asks once, and does not wait long.
. /usr/local/lib/cassandra/node.sh
export JMX_SECONDS=4

systemctl is-active --quiet cassandra || exit 0 # Pleiad reports that itself

case $(ask OperationMode,NativeTransportRunning,GossipRunning '"\(.OperationMode) \(.NativeTransportRunning) \(.GossipRunning)"' 2>/dev/null) in
  *' true true')
    missed=$(cat "$run/missed" 2>/dev/null)
    [ "$missed" = 0 ] || echo "catching-up $missed"
    ;;
  'NORMAL false false') echo stopped ;;
  *) echo "starting $(journalctl --unit cassandra --lines 1 --output cat --quiet | cksum)" ;; # it logs its progress
esac
