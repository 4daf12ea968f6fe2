#!/bin/sh
set -e
. scripts/replicas.sh

rabbitmqctl stop_app
rabbitmqctl join_cluster "rabbit@$PLEIAD_LEADER"
rabbitmqctl start_app
replicas grow "rabbit@$PLEIAD_ADDRESS" all
