#!/bin/sh
# Makes this server the only one in the list that ZooKeeper maintains.
. scripts/zookeeper-enrol.sh
systemctl stop zookeeper.service
rm -f /var/lib/zookeeper/zoo.cfg.dynamic.next
echo "$self" >"$(sed -n 's/^dynamicConfigFile=//p' /var/lib/zookeeper/zoo.cfg)"
systemctl start zookeeper.service
until serves 127.0.0.1 2>/dev/null; do sleep 1; done
