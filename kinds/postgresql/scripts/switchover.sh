#!/bin/sh
. scripts/common.sh
leads() {
  primary=$(patroni /cluster | jq -er '.members[] | select(.role == "leader") | .name') || return
  [ "$primary" != "$PLEIAD_NAME" ] || return 0
  patroni /switchover --max-time 60 --data "{\"leader\": \"$primary\", \"candidate\": \"$PLEIAD_NAME\"}"
  return 1
}
has_address() { ip -o address show to "$PLEIAD_ENDPOINT" | grep .; }
await leads
await has_address
