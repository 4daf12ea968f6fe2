#!/bin/sh
# Prints the nodes that are down, and "-endpoint" if the endpoint is. It takes the endpoint as
# ADDRESS/PORT, or an empty word, and the command that lists the nodes.
endpoint=$1
shift
look() {
  [ -z "$endpoint" ] || timeout 1 bash -c ": </dev/tcp/$endpoint" 2>/dev/null || echo -endpoint
  timeout 6.5 "$@"
}

# The nodes may be electing a leader, and a node is up a moment after it has joined.
found=$(look "$@" 2>/dev/null) && [ -z "$found" ] && exit 0
sleep 4
look "$@"
