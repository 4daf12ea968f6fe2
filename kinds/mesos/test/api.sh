#!/bin/sh
# call sends a call of the operator API. Further arguments are for curl.
call() { curl -K "$MESOS_CURLRC" --silent --show-error --fail-with-body --max-time 20 "$MESOS_URL/api/v1" --json "$@"; }
