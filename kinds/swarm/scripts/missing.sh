#!/bin/sh
# Prints those of the given workers that have joined again, and whose labels are still on their former entry.
# Only the leader gets names.
[ $# != 0 ] || exit 0
nodes=$(timeout 6 docker node ls --filter role=worker --format '{{.Hostname}} {{.Status}}') || exit
echo "$nodes" | awk -v expected="$*" '
  { is[$1, $2] = 1 }
  END {
    count = split(expected, names, " ")
    for (i = 1; i <= count; i++) if (is[names[i], "Ready"] && is[names[i], "Down"]) print "the former labels of", names[i]
  }'
