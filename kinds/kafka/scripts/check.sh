#!/bin/sh
. scripts/state.sh

case $state in
  serving) ! grep -qsx 'full\|critical' /run/kafka-space || echo full ;;
  catching-up) echo "$state $detail" ;;
  behind | no-quorum) echo "$state" ;;
  *)
    if [ -e /run/kafka/answered ]; then
      echo "its Kafka does not answer"
    else
      echo "starting $(journalctl --unit kafka --lines 1 --output cat --quiet | cksum)" # it logs its progress
    fi
    ;;
esac
