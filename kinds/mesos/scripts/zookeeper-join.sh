#!/bin/sh
# A new server first follows the leader without a vote, and gets one when it has the data.
. scripts/zookeeper-enrol.sh
others=$(ask "$PLEIAD_LEADER" conf | grep '^server\.') || { echo "ZooKeeper on $PLEIAD_LEADER does not serve" >&2; exit 1; }
enrol "$others" "$self"
systemctl start zookeeper.service
until serves 127.0.0.1 2>/dev/null && zk add-server "$id" "$PLEIAD_ADDRESS" "$self"; do sleep 1; done
