#!/bin/sh
# Takes the names of all nodes, and succeeds when all are Ready.
list=$(docker node ls --format '{{.Hostname}} {{.Status}}') || exit 1
for n; do
  echo "$list" | grep -qxF "$n Ready" || { echo "$n is not Ready" >&2; exit 1; }
done
