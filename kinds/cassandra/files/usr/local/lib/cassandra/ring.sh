#!/bin/sh
# Changes of the cluster's members. It needs node.sh.

logins=org.apache.cassandra.auth:type=AuthProperties

# await_start waits until the node serves, and fails if Cassandra has given up.
await_start() {
  restarts=$(systemctl show --property NRestarts --value cassandra)

  until is_serving 2>/dev/null; do
    [ "$(systemctl show --property NRestarts --value cassandra)" = "$restarts" ] || return
    [ "$(ask BootstrapFailed .BootstrapFailed 2>/dev/null)" != true ] || return
    sleep 1
  done
}

# start starts Cassandra. After a failure it stops it, so that the next attempt decides again how the node joins.
start() {
  systemctl start cassandra
  await_start && return

  systemctl stop cassandra
  fail "Cassandra did not start"
}

# set_copies KEYSPACE COPIES
set_copies() { echo "ALTER KEYSPACE $1 WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': $2};" | cql; }

# spread_own_keyspaces COPIES changes the replication of the accounts and of Pleiad's own tables. Each step
# is one copy, so that every quorum includes a node that has the data.
spread_own_keyspaces() {
  for keyspace in system_auth pleiad; do
    while have=$(copies_of $keyspace) && [ "${have:?}" != "$1" ]; do
      repair_everywhere $keyspace
      set_copies $keyspace $((have < $1 ? have + 1 : have - 1))
    done
  done
}

# repair_everywhere KEYSPACE copies each row of a small keyspace to all its replicas. nodetool would only repair this node's
# ranges, but a read from all replicas repairs any.
repair_everywhere() {
  case $1 in
    system_auth) tables='roles role_members role_permissions resource_role_permissons_index' ;;
    pleiad) tables='marks repairs' ;;
  esac

  {
    echo "CONSISTENCY ${REPAIR_CONSISTENCY:-ALL}; PAGING OFF;"
    for table in $tables; do echo "SELECT COUNT(*) FROM $1.$table;"; done
  } | cql >/dev/null
}

# remove_member ADDRESS removes a member that is down, and has the others copy its share.
remove_member() {
  id=$(ask EndpointToHostId ".EndpointToHostId[\"$1\"] // empty")
  if [ -n "$id" ]; then
    down_members | grep -qxF "$1" || fail "$1 is not down yet"
    remember removing "$1"
    call "$storage" removeNode "$id"
  fi

  # Cassandra changes no replication while it has a member that was shut down.
  remaining=$(members)
  [ -n "$(recall removing)" ] || [ "$(copies_of system_auth)" -gt "$remaining" ] || return 0

  # The survivor of two is no quorum, but each of its accounts was written to both.
  consistency=QUORUM
  [ "$remaining" -gt 1 ] || consistency=ONE

  assign $logins ReadConsistencyLevel LOCAL_$consistency
  REPAIR_CONSISTENCY=$consistency spread_own_keyspaces "$(copies_for "$remaining")"
  assign $logins ReadConsistencyLevel LOCAL_QUORUM

  # Each range came from one of its copies, which may have missed a write. This makes a repair due on all nodes.
  echo 'TRUNCATE pleiad.repairs;' | cql
  remember removing ''
}

# fewest prints a line "NODES CAUSE; ADVICE" for each reason why the cluster needs so many nodes.
fewest() {
  for keyspace in $(keyspaces); do
    copies=$(copies_of "$keyspace")
    echo "${copies:-0} keyspace $keyspace has ${copies:-0} copies; keep the nodes, or lower its replication with ALTER KEYSPACE and repair it"
  done

  # Compactions need the rest of the disk.
  ask LoadMap "[.LoadMap[] | split(\" \") | (.[0] | tonumber) * ({KiB: 1e-3, MiB: 1, GiB: 1024, TiB: 1048576}[.[1]] // 0)] | add // 0
    | \"\\(. / ($DISK_MB * 0.7) | ceil) fewer disks would be over 70% full; keep the nodes, or enlarge the disks with 'pleiad cluster update NAME --data-disk-size GB'\""
}
