#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh

grep -qsx 0 "$run/missed"
is_serving
