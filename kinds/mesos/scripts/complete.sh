#!/bin/sh
# Succeeds once a master leads and has all agents. It notes their ids in ZooKeeper, because the
# masters soon forget the address of an agent that is lost.
. scripts/mesos.sh
agents=$(agents)
echo "$PLEIAD_ROSTER" | while read -r name address role; do
  [ "$role" = agent ] || continue
  id=$(echo "$agents" | jq -r --arg address "$address" '.get_agents.agents[]? | select(.active).agent_info | select(.hostname == $address).id.value')
  [ -n "$id" ] || { echo "$name is not active" >&2; exit 1; }
  noted="/run/pleiad-agent-id-$id"
  [ -e "$noted" ] || { zk set "/pleiad/agents/$address" "$id"; touch "$noted"; }
done
