#!/bin/sh
# The request also makes the client send its first heartbeat now, and not within ten seconds.
. scripts/api.sh
problems=$(query nomad "node/$(cat /var/lib/nomad/client/client-id)" '
  (select(.Status != "ready") | "the client is \(.Status)"),
  (.Drivers | to_entries[] | select(.value.Healthy | not) | "the driver \(.key) does not work: \(.value.HealthDescription)")')
[ -z "$problems" ] || { echo "$problems" >&2; exit 1; }
