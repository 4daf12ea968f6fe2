#!/bin/sh
# missed prints how many files of hints the other nodes still have for this one. It asks until that is 0 once after each start.
missed() {
  [ ! -e "$run/caught-up" ] || { echo 0 && return; }

  host=$(ask LocalHostId .LocalHostId) || return
  total=0
  for peer in $(ask LiveNodes ".LiveNodes - [\"$ADDRESS\"] | .[]"); do
    # Without a quorum of the accounts, nobody can ask. Cassandra still delivers the hints.
    files=$(echo "SELECT JSON files FROM system_views.pending_hints WHERE host_id = $host;" | CQL_SECONDS=5 rows "$peer" 2>/dev/null | jq .files)
    total=$((total + ${files:-0}))
  done

  [ $total != 0 ] || touch "$run/caught-up"
  echo $total
}
