#!/bin/sh
# Prints the writes per second of cqlsh's COPY, with one row in each request. Arguments name the nodes that are set up by hand.
set -e
rows=12000

[ $# = 0 ] || set -- --username cassandra --password cassandra "$1"
run() {
  statements=$1 && shift
  cqlsh --cqlshrc "$CQLSHRC" --request-timeout 60 --execute "$statements" "$@"
}

run "CREATE KEYSPACE IF NOT EXISTS rate WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3};
  CREATE TABLE IF NOT EXISTS rate.rows (id int PRIMARY KEY, value text); CONSISTENCY ALL; SELECT id FROM rate.rows LIMIT 1" "$@" >&2

seq $rows | sed "s/$/,$(printf '%0100d' 0)/" >/tmp/rate.csv
copy="CONSISTENCY QUORUM; COPY rate.rows FROM '/tmp/rate.csv' WITH NUMPROCESSES = 1 AND MINBATCHSIZE = 1 AND MAXBATCHSIZE = 1 AND CHUNKSIZE = 200"

run "$copy" "$@" >/dev/null # lets Java compile its code

began=$(date +%s%3N)
run "$copy" "$@" | grep -q "^$rows rows imported"
echo $((rows * 1000 / ($(date +%s%3N) - began)))
