#!/bin/sh
set -e
. scripts/lib.sh

names=$(echo "$PLEIAD_ROSTER" | absent ALIVE)
[ -z "$names" ] || { echo "these workers have not registered: $names"; exit 1; }
