#!/bin/sh
# Prints the records per second that Kafka's own load generator writes, with 1,000 bytes in each.
set -e
[ $# = 0 ] || KAFKA_BOOTSTRAP=$1:9093
. /test/client.sh

produce() {
  tool producer-perf-test --topic rate --num-records "$1" --record-size 1000 --throughput -1 --command-property acks=all |
    sed -n "s/^$1 records sent, \([0-9]*\).*/\1/p" | grep .
}

tool topics --create --if-not-exists --topic rate --partitions 6 >&2
produce 100000 >/dev/null # lets Java compile the brokers' code
produce 100000
