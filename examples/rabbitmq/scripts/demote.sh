#!/bin/sh
# The subject leaves the cluster before it stops. Otherwise the other of two nodes would lose the majority of its queues.
set -e
. scripts/replicas.sh

subject=rabbit@$PLEIAD_SUBJECT_ADDRESS
members=$(rabbitmqctl eval 'rabbit_nodes:all().')
echo "$members" | grep -qF "'$subject'" || exit 0

replicas shrink "$subject"
[ "$PLEIAD_SUBJECT_GONE" = true ] || rabbitmqctl --node "$subject" stop_app
rabbitmqctl forget_cluster_node "$subject"
