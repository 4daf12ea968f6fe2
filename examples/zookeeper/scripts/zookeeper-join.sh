#!/bin/sh
# A new server first follows the leader without a vote, and gets one when it has the data.
. scripts/zookeeper-enrol.sh
others=$(ask "$PLEIAD_LEADER" conf | grep '^server\.') || { echo "ZooKeeper on $PLEIAD_LEADER does not serve" >&2; exit 1; }
case $others in *"server.$id=$PLEIAD_ADDRESS:"*) ;; *)
  # An earlier attempt may have stored the leader's list, and a server that is not on its own list does not start.
  systemctl stop zookeeper.service
  rm -rf /var/lib/zookeeper/myid /var/lib/zookeeper/version-2 /var/lib/zookeeper/zoo.cfg.dynamic*
  sed -i 's/\(zoo\.cfg\.dynamic\)\..*/\1/' /var/lib/zookeeper/zoo.cfg
  ;;
esac
enrol "$others" "$self"
systemctl start zookeeper.service
until serves 127.0.0.1 2>/dev/null && zk add-server "$id" "$PLEIAD_ADDRESS" "$self"; do sleep 1; done
