#!/bin/sh
# The start of found and join.
. scripts/zookeeper.sh
id=$((PLEIAD_NUMBER + 1))
# shellcheck disable=SC2034 # for the scripts that include this one
self="server.$id=$PLEIAD_ADDRESS:2888:3888:participant;2181"

# enrol writes the servers with which this one starts. From then on ZooKeeper maintains the list.
enrol() {
  [ ! -s /var/lib/zookeeper/myid ] || return 0
  printf '%s\n' "$@" >/var/lib/zookeeper/zoo.cfg.dynamic
  echo "$id" >/var/lib/zookeeper/myid
  chown -R zookeeper: /var/lib/zookeeper
}
