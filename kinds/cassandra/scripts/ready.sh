#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh
. scripts/caught-up.sh

is_serving
[ "$(missed)" = 0 ]
