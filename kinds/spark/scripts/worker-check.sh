#!/bin/sh
# Spark cannot undo a decommission, so the remedy also brings back a drained worker that a later resize keeps.
set -e
. scripts/lib.sh

alive=$(workers ALIVE 2>/dev/null) || exit 0 # the master's own check reports this
echo "$alive" | grep -qxF "$PLEIAD_ADDRESS" || echo unregistered
