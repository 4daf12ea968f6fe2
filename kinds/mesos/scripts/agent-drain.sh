#!/bin/sh
# The agent kills its tasks, each with its grace period, and their frameworks start them elsewhere.
. scripts/mesos.sh
state() { agents | jq -r --arg id "$1" '.get_agents.agents[]? | select(.agent_info.id.value == $id).drain_info.state'; }
ids=$(agent_ids "$PLEIAD_SUBJECT_ADDRESS")
for id in $ids; do
  call '{"type": "DRAIN_AGENT", "drain_agent": {"agent_id": {"value": "'"$id"'"}}}'
  [ "$PLEIAD_FORCE" = false ] || continue
  tries=60
  until [ "$(state "$id")" = DRAINED ]; do
    [ $((tries -= 1)) -gt 0 ] || { echo "$PLEIAD_SUBJECT_NAME still has tasks, or their frameworks have not acknowledged their end" >&2; exit 1; }
    sleep 1
  done
done
