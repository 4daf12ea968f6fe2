#!/bin/sh
set -e
. /test/client.sh

value=$(mktemp)
trap 'rm "$value"' EXIT
echo "$2" >"$value"

web "/trial/$1" 'op=CREATE&overwrite=true' --upload-file "$value"
