#!/bin/sh
# Decommissions a worker: it gets no new tasks, and its executors exit once they have handed over their data.
set -e
. scripts/lib.sh

alive=$(workers ALIVE)
if echo "$alive" | grep -qxF "$PLEIAD_SUBJECT_ADDRESS"; then
	curl -fsS --noproxy '*' --max-time 10 -d "host=$PLEIAD_SUBJECT_ADDRESS" "http://$PLEIAD_LEADER:8080/workers/kill/"
fi
[ "$PLEIAD_FORCE" = false ] || exit 0

# The master stops tracking these executors, so ask the worker. One that does not answer has none.
worker=$(status "$PLEIAD_SUBJECT_ADDRESS:8081") || exit 0
executors=$(echo "$worker" | jq '.executors | length')
[ "$executors" = 0 ] || { echo "$executors executors still run"; exit 1; }
