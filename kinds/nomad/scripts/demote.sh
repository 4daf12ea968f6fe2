#!/bin/sh
# Removes a server from the voters. While it runs, a leader may add it again; leave.sh ends that.
. scripts/api.sh

# A client learns of new servers with its next heartbeat, and sends one after any request. Without
# this, it might know only the server that leaves.
query nomad nodes '.[] | select(.Status == "ready") | "url = https://\(.Address):4646/v1/status/leader"' |
  curl --config - --parallel --silent --noproxy '*' --max-time 3 --cacert /etc/nomad.d/tls/ca.pem >/dev/null 2>&1 || true

# If the subject was the leader, the others must first elect a new one.
within 30 remove_peer nomad "$PLEIAD_SUBJECT_ADDRESS:4647"
if has_consul; then within 30 remove_peer consul "$PLEIAD_SUBJECT_ADDRESS:8300"; fi
