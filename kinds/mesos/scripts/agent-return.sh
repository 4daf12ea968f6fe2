#!/bin/sh
# Mesos cannot cancel a drain, and refuses this call until the drain is complete.
. scripts/mesos.sh
agents=$(agents)
for id in $(echo "$agents" | jq -r --arg address "$PLEIAD_SUBJECT_ADDRESS" '.get_agents.agents[]? | select(.deactivated).agent_info | select(.hostname == $address).id.value'); do
  until call '{"type": "REACTIVATE_AGENT", "reactivate_agent": {"agent_id": {"value": "'"$id"'"}}}'; do sleep 1; done
done
