#!/bin/sh
# The start of the scripts that take the name of a node. There may be no node with this name, or
# additional ones that have left. Failing to ask the swarm is an error.
set -e
look() { list=$(docker node ls --format '{{.ID}} {{.Hostname}} {{.Status}}'); }
ids() { echo "$list" | awk -v name="$1" -v status="$2" '$2 == name && $3 ~ status { print $1 }'; }
look
