#!/bin/bash
# Loads the backup into a small Cassandra of its own, batch by batch. That reads every row.
set -eo pipefail
export CASSANDRA_RUN=$PLEIAD_SCRATCH/run
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/files.sh
. /usr/local/lib/cassandra/accounts.sh
. /usr/local/lib/cassandra/backups.sh

ip link set lo up
install -d -m 700 "$run" "$PLEIAD_SCRATCH/data"

cat /etc/cassandra/common.yaml - >"$run/cassandra.yaml" <<YAML
seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: 127.0.0.1}]}]
endpoint_snitch: GossipingPropertyFileSnitch
listen_address: 127.0.0.1
rpc_address: 127.0.0.1
stream_entire_sstables: false
file_cache_enabled: false
networking_cache_size: 16MiB
YAML
printf 'dc=dc1\nrack=rack1\n' >"$run/rackdc.properties"

heap=$((MEMORY_MB / 8))
server_options "$PLEIAD_SCRATCH/data" >"$run/jvm.options"
chown -R cassandra: "$run" "$PLEIAD_SCRATCH/data"

setpriv --reuid cassandra --regid cassandra --clear-groups cassandra-java "@$run/jvm.options" -Xmx${heap}m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
  -Dcassandra-rackdc.properties="file://$run/rackdc.properties" -Dcassandra.ring_delay_ms=1000 -Dcassandra.skip_wait_for_gossip_to_settle=0 \
  org.apache.cassandra.service.CassandraDaemon >"$PLEIAD_SCRATCH/log" 2>&1 &
server=$!

until is_serving 2>/dev/null; do
  if ! kill -0 $server 2>/dev/null; then
    echo "a second Cassandra does not start on the node, which may have too little memory: $(tail -n 1 "$PLEIAD_SCRATCH/log")"
    exit 75
  fi
  sleep 1
done

scratch_cql() {
  cat >"$run/statements"
  HOME=$run cqlsh --request-timeout 600 --file "$run/statements" 127.0.0.1
}

schema=$(read_schema "$PLEIAD_BACKUP_ID")
{ own_tables && echo "$schema"; } | scratch_cql >/dev/null
DISCARD=true load_data "$PLEIAD_BACKUP_ID" "$PLEIAD_SCRATCH/staged"

marks=$(echo 'SELECT mark FROM pleiad.marks;' | scratch_cql)
grep -qF -- "$PLEIAD_MARK" <<<"$marks" || fail "the backup does not have what was written just before it"
