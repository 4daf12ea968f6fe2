#!/bin/sh
# The start of Mesos' scripts.
set -e

# metric prints a metric of the master or agent at ADDRESS:PORT.
metric() { curl -K /etc/mesos/curlrc --fail --max-time 5 "https://$1/metrics/snapshot?timeout=2secs" | jq --arg name "$2" '.[$name] // empty | floor'; }

# has_log succeeds if the master at an address has recovered its copy of the replicated log.
has_log() { [ "$(metric "$1:5050" registrar/log/recovered)" = 1 ]; }

# call sends a call of the operator API to the leading master. Further arguments are for curl.
call() { curl -K /etc/mesos/curlrc --fail-with-body --max-time 30 https://127.0.0.1:5050/api/v1 --json "$@"; }

# agents prints the agents that the leading master knows, in the form of GET_AGENTS.
agents() { call '{"type": "GET_AGENTS"}'; }

# agent_ids prints the ids of the agents at an address. Those that have not registered since the
# last election count too.
agent_ids() {
  known=$(agents) || return
  echo "$known" | jq -r --arg address "$1" '.get_agents | .agents[]?.agent_info, .recovered_agents[]? | select(.hostname == $address).id.value'
}
