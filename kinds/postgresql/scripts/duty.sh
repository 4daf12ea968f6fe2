#!/bin/sh
. scripts/common.sh
case $PLEIAD_ROLE$(patroni /patroni) in
  replica*) echo replica ;;
  *'"role": "primary"'*) echo primary ;;
  *'"role": "replica"'*) echo standby ;;
esac
