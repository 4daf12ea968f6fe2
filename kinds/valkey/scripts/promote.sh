#!/bin/sh
# Makes this node the primary. A coordinated failover pauses writes, so that none is lost.
. scripts/common.sh
# A request that arrives just after a failover has ended would start another one, away from this node.
promoted() {
  state=$(sentinel 127.0.0.1 primary main) || return
  [ "$(primary 127.0.0.1)" != "$PLEIAD_ADDRESS" ] || return 0
  sleep 1
  echo "$state" | grep -q failover_in_progress || sentinel 127.0.0.1 failover main coordinated
  return 1
}
trap 'valkey 127.0.0.1 config set replica-priority 100; valkey 127.0.0.1 config rewrite' EXIT
sentinel 127.0.0.1 debug info-period 1000
valkey 127.0.0.1 config set replica-priority 1
await promoted
await reports 127.0.0.1 role:master
