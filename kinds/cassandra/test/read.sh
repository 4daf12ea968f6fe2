#!/bin/sh
. /test/client.sh
cql "SELECT JSON value FROM trial.kv WHERE key = '$1'" | sed -n 's/^ *{/{/p' | jq --raw-output .value
