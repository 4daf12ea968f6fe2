#!/bin/sh
# Prints those of the given nodes that are not Ready, or that the swarm does not have. A node that
# left and joined again appears twice in the swarm's list.
look() {
  nodes=$(timeout 6 docker node ls --format '{{.Hostname}} {{.Status}}') || return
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
}

# The managers may be electing a leader, and a node becomes Ready a moment after it has joined.
found=$(look "$@" 2>/dev/null) && [ -z "$found" ] && exit 0
sleep 4
look "$@"
