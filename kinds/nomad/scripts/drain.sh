#!/bin/sh
# Starts a drain, and waits for a part of it. Nomad stops the remaining tasks at the deadline.
. scripts/api.sh
minutes=$PLEIAD_SETTING_DRAIN_MINUTES
nanoseconds=$((minutes * 60000000000))
[ "$PLEIAD_FORCE" = false ] || nanoseconds=-1

drained() {
  running=$(query nomad "node/$1/allocations" 'map(select(.ClientStatus | IN("pending", "running")).Name) | join(" ")') || return
  [ -z "$running" ] || { echo "still running: $running" >&2; return 1; }
}

ids=$(client_ids "$PLEIAD_SUBJECT_NAME")
for id in $ids; do
  # A second request would move the deadline.
  draining=$(query nomad "node/$id" '.DrainStrategy != null')
  if [ "$draining" = false ] || [ "$PLEIAD_FORCE" = true ]; then
    nomad POST "node/$id/drain" --data "{\"DrainSpec\": {\"Deadline\": $nanoseconds}}" >/dev/null
  fi
  [ "$PLEIAD_FORCE" = true ] || within 60 drained "$id"
done
