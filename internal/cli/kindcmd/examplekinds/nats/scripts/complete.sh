#!/bin/sh
# Succeeds once the leader has a route to each other server.
set -e
peers=$(curl -fsS http://127.0.0.1:8222/routez | jq '[.routes[]?.remote_id] | unique | length')
test "$peers" -ge $((PLEIAD_SERVER_COUNT - 1))
