#!/bin/sh
# An agent that is being drained is inactive, but not down.
. scripts/mesos.sh
agents=$(agents)
up=$(echo "$agents" | jq -r '.get_agents.agents[]? | select(.active or .deactivated).agent_info.hostname')
listens() { timeout 3 bash -c ": </dev/tcp/$1/$2"; }
echo "$PLEIAD_ROSTER" | {
  while read -r name address role; do
    case $role in
      agent) echo "$up" | grep -qxF "$address" || echo "$name" ;;
      master) listens "$address" 5050 || echo "$name" & ;;
      marathon | chronos) listens "$address" 8443 || echo "$name" & ;;
    esac
  done
  wait
} | sort
