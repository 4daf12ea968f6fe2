#!/bin/sh
# A restore and a recovery both end the history of the database, and begin a lineage on this node. All other
# nodes then copy it, even those that are down now; see start-patroni.
# shellcheck disable=SC2154 # postgresql.sh sets the variables

# admit IDENTIFIER makes Patroni stop PostgreSQL, and exit, on every node whose database has another system identifier.
admit() { await etcdctl put /service/main/initialize "$1"; }

# stop_databases admits an identifier that no database has.
stop_databases() {
  admit "$PLEIAD_RESTORE_ID"
  systemctl stop patroni.service
}

# announce_lineage FOLDER says that only the database in a folder is current, and its copies.
announce_lineage() {
  await etcdctl del --prefix /lineage/
  await etcdctl put "/lineage/$(identifier_of "$1")" "$PLEIAD_RESTORE_ID"
  await etcdctl put /restored "$(identifier_of "$1")"
}

no_primary() { [ "$(etcdctl get /service/main/leader --write-out json | jq '.count // 0')" = 0 ]; }
all_stopped() { members=$(etcdctl get --prefix --print-value-only /service/main/members/) && echo "$members" | jq -es 'all(.state == "stopped")'; }

# lead makes this node the primary, once all others have stopped.
lead() {
  await no_primary
  await all_stopped

  # These keys would tell Patroni that another node has newer data.
  for key in sync status history failsafe failover; do await etcdctl del "/service/main/$key"; done
  await etcdctl del --prefix /saved/

  admit "$(identifier_of "$data")"
  systemctl start patroni.service
  await patroni /primary
}
