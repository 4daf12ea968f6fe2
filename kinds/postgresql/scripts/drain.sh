#!/bin/sh
# Switches over to this node, which stays, if the subject is the primary.
. scripts/common.sh
handed_over() {
  primary=$(patroni /cluster | jq -er '.members[] | select(.role == "leader") | .name') || return
  [ "$primary" = "$PLEIAD_SUBJECT_NAME" ] || return 0
  patroni /switchover --max-time 60 --data "{\"leader\": \"$primary\", \"candidate\": \"$PLEIAD_NAME\"}"
  return 1
}
[ "$PLEIAD_SUBJECT_NAME" = "$PLEIAD_NAME" ] || await handed_over
