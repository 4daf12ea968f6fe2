#!/bin/sh
# Makes this node the primary of the restored database. That database gets a new system identifier,
# so that the other nodes discard their data, even those that are down now.
. scripts/common.sh
new=/data/restored
run() { program=$1 && shift && runuser -u postgres -- "/usr/lib/postgresql/17/bin/$program" "$@"; }
# Patroni never starts with fewer connections than the last run had. A restored subscription would
# miss changes, or take them from the original cluster.
recover() {
  echo 'UPDATE pg_catalog.pg_subscription SET subenabled = false' |
    run postgres --single -D $new -c shared_buffers=128MB -c synchronous_standby_names= -c default_transaction_read_only=off \
      -c max_connections="$PLEIAD_SETTING_MAX_CONNECTIONS" template1
}
no_primary() { [ "$(etcdctl get /service/main/leader --write-out json | jq '.count // 0')" = 0 ]; }

cd /
rm -rf $new
install -d -o postgres -g postgres -m 700 $new
# A backup has its log either in pg_wal, or at the top of a second archive.
runuser -u postgres -- tar -xzC $new --ignore-zeros --transform 's,^([0-9A-F]{8}|archive_status),pg_wal/&,x' <"$PLEIAD_BACKUP_FILE"
rm -f $new/patroni.dynamic.json
recover
# The identifier is the first field of the control file. pg_resetwal writes it into a new log, and
# corrects the file's checksum.
python3 -c 'import sys, time; sys.stdout.buffer.write(time.time_ns().to_bytes(8, sys.byteorder))' |
  dd of=$new/global/pg_control conv=notrunc status=none
run pg_resetwal --force $new
recover
id=$(run pg_controldata $new | awk '/system identifier/ { print $NF }')

systemctl stop patroni.service
rm -rf /data/postgresql
mv $new /data/postgresql
await etcdctl put /restored "$id"
await etcdctl put /service/main/initialize "$id"
await no_primary
for key in sync status history failsafe; do await etcdctl del "/service/main/$key"; done
systemctl start patroni.service
await patroni /primary
