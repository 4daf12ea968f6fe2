#!/bin/sh
. scripts/common.sh
case $PLEIAD_ROLE$(valkey 127.0.0.1 info replication) in
  replica*) echo replica ;;
  *role:master*) echo primary ;;
  *role:slave*) echo standby ;;
esac
