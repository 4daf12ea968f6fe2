#!/bin/sh
# Prints the nodes of the roster that are down, or that Nomad does not know.
. scripts/api.sh
servers=$(query nomad agent/members '.Members[] | "\(.Name | rtrimstr(".global")) \(.Status)"')
clients=$(query nomad nodes '.[] | "\(.Name) \(.Status)"')
absent=$(printf '%s\n' "$servers" "$clients" "$PLEIAD_ROSTER" | awk '
  NF == 2 { up[$1] += $2 == "alive" || $2 == "ready" }
  NF == 3 { if (!($1 in up)) print $1, "missing"; else if (!up[$1]) print $1 }')
[ -z "$absent" ] || echo "$absent"
