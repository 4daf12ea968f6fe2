#!/bin/sh
# Takes a node's name, an availability and the number of seconds to wait. A node that left and joined
# again appears twice until the swarm notices that it had left.
. scripts/ids.sh
for _ in $(seq "$3"); do
  if [ -n "$(ids "$1" Ready)" ]; then
    for id in $(ids "$1" Down); do docker node rm --force "$id" >/dev/null; done
    look
    [ "$(ids "$1" . | wc -l)" -gt 1 ] || break
  fi
  sleep 1
  look
done
for id in $(ids "$1" .); do docker node update --availability "$2" "$id" >/dev/null; done
