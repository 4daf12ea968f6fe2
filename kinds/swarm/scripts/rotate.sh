#!/bin/sh
# Makes all tokens invalid that were ever sent to a node.
for role in manager worker; do docker swarm join-token --quiet --rotate "$role" >/dev/null || exit 1; done
