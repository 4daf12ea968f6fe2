#!/bin/sh
# Removes a server from the voters. While it runs, a leader may add it again; leave.sh ends that.
. scripts/api.sh

# A client learns of new servers with its next heartbeat, and sends one after any request. Without
# this, it might know only the server that leaves.
query nomad nodes '.[] | select(.Status == "ready") | "url = https://\(.Address):4646/v1/status/leader"' |
  curl --config - --parallel --silent --noproxy '*' --max-time 3 --cacert /etc/nomad.d/tls/ca.pem >/dev/null 2>&1 || true

# If the subject was the leader, the others must first elect a new one.
remove_peer() {
  id=$(query "$1" operator/raft/configuration --arg peer "$PLEIAD_SUBJECT_ADDRESS:$2" '.Servers[] | select(.Address == $peer).ID') &&
    { [ -z "$id" ] || "$1" DELETE "operator/raft/peer?id=$id"; }
}
within 30 remove_peer nomad 4647
if has_consul; then within 30 remove_peer consul 8300; fi
