#!/bin/sh
# Switches over if the subject is the primary. This node stays, so it takes over unless only another has all slots.
. scripts/common.sh
. scripts/handover.sh

find_heir() {
  if [ "$PLEIAD_FORCE" = true ] || keeps_slots 2>/dev/null; then echo "$PLEIAD_NAME"; else heirs 2>/dev/null | grep -m 1 .; fi
}
handed_over() {
  present=$(primary name) || return
  [ "$present" != "$PLEIAD_SUBJECT_NAME" ] || switched_to "$1"
}

[ "$PLEIAD_SUBJECT_NAME" != "$PLEIAD_NAME" ] || exit 0
await primary name
[ "$output" = "$PLEIAD_SUBJECT_NAME" ] || exit 0

await find_heir 2>/dev/null || refuse ", or resume the cluster with --force"
await handed_over "$output"
