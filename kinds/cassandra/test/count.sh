#!/bin/sh
# The folder of the data may grow by design, but not its snapshots.
set -e
. /test/client.sh

cql 'CONSISTENCY ONE; SELECT name FROM system_views.snapshots' >/tmp/snapshots
sed -n 's/^(\([0-9]*\) rows)$/snapshots \1/p' /tmp/snapshots | grep .
