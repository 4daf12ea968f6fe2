#!/bin/sh
# Removes the named node from the swarm.
. scripts/ids.sh
for id in $(ids "$1" .); do
  docker node demote "$id" >/dev/null # an owner may have promoted a worker
  docker node rm --force "$id" >/dev/null
done
