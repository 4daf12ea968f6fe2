#!/bin/sh
# Makes this node the primary of the database that unpack.sh has built. The other nodes discard their
# data, even those that are down now; see has-current-data.
. scripts/common.sh
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
new=/data/restored
no_primary() { [ "$(etcdctl get /service/main/leader --write-out json | jq '.count // 0')" = 0 ]; }
all_stopped() { members=$(etcdctl get --prefix --print-value-only /service/main/members/) && echo "$members" | jq -es 'all(.state == "stopped")'; }
# Patroni exits on every node whose database has another system identifier than this one.
require() { await etcdctl put /restored "$1" && await etcdctl put /service/main/initialize "$1"; }

cd /
await pleiad-agent changes close
systemctl stop patroni.service
if [ -d $new ]; then
  await etcdctl del --prefix /lineage/
  await etcdctl put "/lineage/$(identifier_of $new)" "$PLEIAD_RESTORE_ID"
  rm -rf $data
  mv $new $data
fi
[ "$(lineage_of $data)" = "$PLEIAD_RESTORE_ID" ] || { echo "the unpacked database is gone; restore the backup again" >&2 && exit 1; }

require "$PLEIAD_RESTORE_ID" # no database has this one
await no_primary
await all_stopped
for key in sync status history failsafe; do await etcdctl del "/service/main/$key"; done
require "$(identifier_of $data)"
systemctl start patroni.service
await patroni /primary
