#!/bin/sh
# An agent that finds peers.json when it starts replaces its list of voters with it.
. scripts/api.sh

# vote_alone UNIT DIRECTORY PORT
vote_alone() {
  systemctl stop "$1"
  jq --raw-input --arg address "$PLEIAD_ADDRESS:$3" '[{id: ., $address}]' "$2/node-id" >"$2/raft/peers.json"
  chown --reference "$2/raft" "$2/raft/peers.json"
  systemctl start "$1"
}
if has_consul; then vote_alone consul /var/lib/consul 8300; fi
vote_alone nomad-server /var/lib/nomad/server 4647
within 90 request "" GET https://127.0.0.1:4646/v1/agent/health
if has_consul; then within 90 consul GET operator/raft/configuration; fi
