#!/bin/sh
# Prints those of the given nodes that are not Ready, or that the swarm does not have. A node that
# left and joined again appears twice in the swarm's list.
nodes=$(timeout 6 docker node ls --format '{{.Hostname}} {{.Status}}') || exit
echo "$nodes" | awk -v expected="$*" '
  { ready[$1] += $2 == "Ready" }
  END {
    count = split(expected, names, " ")
    for (i = 1; i <= count; i++) {
      name = names[i]
      if (!(name in ready)) print name, "missing"
      else if (!ready[name]) print name
    }
  }'
