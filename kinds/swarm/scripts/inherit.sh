#!/bin/sh
# Gives the named node the labels on standard input.
labels=$(cat)
. scripts/ids.sh
for id in $(ids "$1" .); do
  printf '%s\n' "$labels" | while IFS= read -r label; do
    [ -z "$label" ] || docker node update --label-add "$label" "$id" </dev/null >/dev/null
  done
done
