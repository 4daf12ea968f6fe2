#!/bin/sh
# A sentinel counts every node that it has ever seen. After a reset it asks the primary for the
# others, so the primary must work, and only one sentinel is reset at a time.
. scripts/common.sh
gone=$PLEIAD_SUBJECT_ADDRESS
settled() { address=$(primary "$1") && [ "$address" != "$gone" ] && reports "$address" role:master; }
for server in $PLEIAD_SERVER_MEMBERS; do
  knows "$server" replicas "$gone" || knows "$server" sentinels "$gone" || continue
  await settled "$server"
  sentinel "$server" debug info-period 1000
  sentinel "$server" reset main
  sleep 3
done
