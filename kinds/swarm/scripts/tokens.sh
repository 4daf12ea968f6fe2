#!/bin/sh
# Prints either both tokens or none, because the output of a failed step is shown.
set -e
manager=$(docker swarm join-token --quiet manager)
worker=$(docker swarm join-token --quiet worker)
printf '%s\n' "$manager" "$worker"
