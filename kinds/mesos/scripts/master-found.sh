#!/bin/sh
# The successor of the only master finds the log on its disk, and takes the place in the list.
set -e
zk set "/pleiad/masters/$PLEIAD_ADDRESS"
masters=$(zk list /pleiad/masters)
for master in $masters; do
  [ "$master" = "$PLEIAD_ADDRESS" ] || zk delete "/pleiad/masters/$master"
done
