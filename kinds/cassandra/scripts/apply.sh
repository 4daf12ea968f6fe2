#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/ring.sh

[ "$1" = restart ] || exit 0

systemctl restart cassandra
await_start || fail "Cassandra does not start with these parameters"
