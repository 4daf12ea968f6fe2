#!/bin/sh
# Takes a node's name and the number of seconds to wait. It ignores the tasks of nodes that are down,
# because these tasks run elsewhere.
. scripts/ids.sh
for id in $(ids "$1" .); do docker node update --availability drain "$id" >/dev/null; done
for id in $(ids "$1" Ready); do
  left=
  for _ in $(seq "$2"); do
    tasks=$(docker node ps "$id" --format '{{.CurrentState}} {{.Name}}')
    left=$(echo "$tasks" | awk '$1 == "Running" || $1 == "Starting" { print $NF }')
    [ -n "$left" ] || break
    sleep 1
  done
  [ -z "$left" ] || { echo "still running: $(echo "$left" | xargs)" >&2; exit 1; }
done
