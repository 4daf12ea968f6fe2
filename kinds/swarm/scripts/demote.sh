#!/bin/sh
# Makes the named manager a worker.
. scripts/ids.sh
for id in $(ids "$1" .); do docker node demote "$id" >/dev/null; done
