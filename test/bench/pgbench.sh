#!/bin/bash
# Takes a number of rounds, and prints two rates of transactions for each: that of the cluster whose nodes
# are LXD's only instances, and that of a PostgreSQL set up by hand on those nodes. The second has the same
# cache, checksums, TLS and quorum commit. While one is measured, no program of the other runs.
set -euo pipefail
mapfile -t nodes < <(lxc list --columns n --format csv)
bin=/usr/lib/postgresql/17/bin data=/data/by-hand
units=(pleiad-agent pleiad-disk-guard keepalived haproxy pgbouncer patroni mark-log etcd)
user="CREATE ROLE bench LOGIN PASSWORD 'bench'" database='CREATE DATABASE bench OWNER bench'

on() { lxc exec "$1" --cwd / -- runuser -u postgres -- "${@:2}" </dev/null; }
pgbench() { on "$primary" $bin/pgbench "$@" 'host=127.0.0.1 user=bench password=bench sslmode=require'; }
by_hand() { for node in "${nodes[@]}"; do on "$node" $bin/pg_ctl --pgdata $data --log $data.log "$1"; done; } >&2
pleiad() {
  for node in "${nodes[@]}"; do lxc exec "$node" -- systemctl "$1" "${units[@]}" </dev/null & done
  wait
} >&2

# await_quorum sets primary to the node whose commits wait for one of two standbys.
await_quorum() {
  while sleep 1; do
    for primary in "${nodes[@]}"; do
      [ "$(on "$primary" psql -h "$1" -Atc "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'")" != 2 ] || return 0
    done
  done
}

measure() {
  pgbench --initialize --quiet --scale 10 >&2
  pgbench --client 8 --time 30 | awk '$1 == "tps" { print $3 }'
}

set_up_by_hand() {
  local first=${nodes[0]} address
  address=$(on "$first" ip -o -4 address show scope global | awk 'NR == 1 { sub("/.*", "", $4); print $4 }')
  on "$first" $bin/initdb --pgdata $data --data-checksums --auth-host scram-sha-256 --locale C.UTF-8 --set 'listen_addresses=*' \
    --set shared_buffers=256MB --set wal_keep_size=512MB --set unix_socket_directories=/tmp \
    --set ssl=on --set ssl_cert_file=/etc/patroni/tls/cert.pem --set ssl_key_file=/etc/patroni/tls/key.pem
  on "$first" sh -c "echo hostssl replication postgres samenet trust >>$data/pg_hba.conf"
  on "$first" $bin/pg_ctl --pgdata $data --log $data.log start
  on "$first" psql -h /tmp -c "$user" -c "$database" -c "ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'"
  for node in "${nodes[@]:1}"; do on "$node" pg_basebackup --host "$address" --pgdata $data --checkpoint fast --write-recovery-conf; done
  on "$first" $bin/pg_ctl --pgdata $data stop
} >&2

for round in $(seq "$1"); do
  pleiad start
  await_quorum /run/postgresql
  [ "$round" != 1 ] || on "$primary" psql -c "$user" -c "$database" >&2
  ours=$(measure)
  pleiad stop
  [ "$round" != 1 ] || set_up_by_hand
  by_hand start
  await_quorum /tmp
  echo "$ours $(measure)"
  by_hand stop
done
