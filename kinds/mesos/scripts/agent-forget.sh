#!/bin/sh
# Tells the frameworks that the agent and its tasks will not come back.
. scripts/mesos.sh
until ids=$(agent_ids "$PLEIAD_SUBJECT_ADDRESS"); do sleep 1; done
noted=/pleiad/agents/$PLEIAD_SUBJECT_ADDRESS
for id in ${ids:-$(zk get "$noted" || true)}; do
  status=$(call '{"type": "MARK_AGENT_GONE", "mark_agent_gone": {"agent_id": {"value": "'"$id"'"}}}' --output /dev/null --write-out '%{http_code}') ||
    [ "$status" = 404 ]
done
zk delete "$noted"
