#!/bin/sh
# A failover needs sentinels that know each other and the replicas.
. scripts/common.sh
for server in $PLEIAD_SERVER_NODES; do
  sentinel "$server" debug info-period 1000 # look for replicas every second instead of every ten
  for other in $PLEIAD_SERVER_NODES; do
    [ "$other" = "$server" ] || knows "$server" sentinels "$other"
    [ "$other" = "$(primary "$server")" ] || knows "$server" replicas "$other"
  done
done
for server in $PLEIAD_SERVER_NODES; do require_replicas "$server"; done
