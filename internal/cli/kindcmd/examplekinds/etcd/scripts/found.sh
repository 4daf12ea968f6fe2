#!/bin/sh
# Makes this node the only member. It keeps the data on its disk, which may come from a node with another address.
. scripts/common.sh

start_with ETCD_FORCE_NEW_CLUSTER=true
own=$(retry 30 etcdctl member list)
retry 30 etcdctl member update "${own%%,*}" --peer-urls "https://$PLEIAD_ADDRESS:2380"
