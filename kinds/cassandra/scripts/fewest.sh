#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/ring.sh

fewest
