#!/bin/sh
# A successor continues as the same member. Any other node that has not sent its data away is removed without it.
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/ring.sh
. scripts/pleiad/retry.sh

[ "$PLEIAD_SUBJECT_REPLACED" = false ] || exit 0

retry 120 holds LiveNodes "all(.LiveNodes[]; . != \"$PLEIAD_SUBJECT_ADDRESS\")"
remove_member "$PLEIAD_SUBJECT_ADDRESS"
