#!/bin/sh
set -e
. scripts/lib.sh

echo "$PLEIAD_ROSTER" | absent 'ALIVE|DECOMMISSIONED'
